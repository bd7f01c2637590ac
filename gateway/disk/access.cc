// The routes that tell who can open a file or folder and why, and that record why an administrator opens a disk.
#include <algorithm>
#include <map>
#include <set>

#include "common/text.h"
#include "gateway/disk/person.h"
#include "gateway/disk/policy_readers.h"
#include "gateway/disk/routes.h"
#include "gateway/iam/directory.h"
#include "gateway/iam/people.h"
#include "gateway/links/creator.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::size_t kNamedPeopleMax = 50;  // of one group, and of those whom policies admit

// Collects the grants of one node. A manager learns all of them, an editor the members, and a reader only its own. Through a
// share, nobody learns the members of the folders above it.
class Audience {
 public:
  Audience(const Service& service, const Request& request, const iam::TenantView& tenant, const objects::Entry& entry)
      : layer_(service.layer),
        request_(request),
        tenant_(tenant),
        entry_(entry),
        trial_(request),
        readers_(layer_, request),
        role_(layer_.disks.role(request)) {
    trial_.bucket = request.bucket;
    trial_.bucket.share = nullptr;
    trial_.bucket.members = nullptr;
    objects::KnownBucket owned = trial_.bucket;
    owned.record.set_home_of(request.identity->id);
    if (!layer_.objects.allows_in(request, owned, "s3:GetBucketAcl", {}, {})) role_ = std::min(role_, objects::ROLE_READER);
  }

  void add_owner() {
    const std::string& owner = request_.bucket.record.home_of();
    if (!owner.empty()) add_grant(owner, objects::ROLE_MANAGER, "owner");
  }

  // `path`: of the folder that has these members, as the caller sees it. Absent if it is outside the caller's share.
  template <class Shared>
  void add_members(const Shared& shared, std::string_view via, const std::optional<std::string>& path) {
    for (const objects::Member& member : shared.members()) {
      if (!objects::applies_to(member, *request_.identity) && (!path || role_ < objects::ROLE_EDITOR)) {
        const auto person = iam::find_person(tenant_, member.id());
        if (person && !person->departed) unnamed_.insert(member.id());
        continue;
      }
      json::object& grant = add_grant(member.id(), member.role(), via);
      if (path && via == "folder") grant["path"] = *path;
      name_person(grant, "added_by", &tenant_, member.added_by());
      if (role_ == objects::ROLE_MANAGER && grant["kind"] == "group") add_group_people(member, grant);
    }
  }

  void add_policies() {
    // What an anonymous caller may read is no reason to list everybody.
    const bool is_public = is_admitted(nullptr), is_listed = may_list(nullptr);
    const auto has_more = [&](const iam::IdentityPtr& who) {
      return is_public ? may_change(who) : is_admitted(who) || (!is_listed && may_list(who));
    };
    std::size_t count = 0;
    for (const auto& [key, user] : tenant_.data().users.all()) {
      const iam::IdentityPtr who = tenant_.identity(user->id());
      if (!who || who->id == request_.bucket.record.home_of() || !has_more(who)) continue;
      if (who->id != request_.identity->id && (role_ != objects::ROLE_MANAGER || ++count > kNamedPeopleMax)) {
        unnamed_.insert(who->id);
      } else {
        const objects::Role writer = allows(who, "s3:PutBucketAcl", {}) ? objects::ROLE_MANAGER : objects::ROLE_EDITOR;
        add_grant(who->id, may_change(who) ? writer : objects::ROLE_READER, "policy");
      }
    }
  }

  json::object finish() {
    for (const json::value& grant : grants_) unnamed_.erase(std::string(grant.at("id").get_string()));
    json::object out;
    out["grants"] = std::move(grants_);
    add_outsiders(out);
    out["unnamed"] = unnamed_.size();
    return out;
  }

 private:
  bool is_admitted(const iam::IdentityPtr& who) { return readers_.admits(who, entry_.path(), entry_.version()); }

  bool may_list(const iam::IdentityPtr& who) {
    const objects::StatedFact prefix(trial_, "s3:prefix", request_.bucket.full_key(entry_.path()));
    return entry_.state().is_folder() && allows(who, "s3:ListBucket", {});
  }

  bool may_change(const iam::IdentityPtr& who) {
    constexpr std::string_view kActions[] = {"s3:PutObject", "s3:DeleteObject", "s3:DeleteObjectVersion"};
    return std::ranges::any_of(kActions, [&](std::string_view action) { return allows(who, action, probe()); });
  }

  void add_outsiders(json::object& out) {
    const bool is_public = is_admitted(nullptr);
    out["public"] = is_public || may_list(nullptr);
    const auto has_more = [&](const iam::IdentityPtr& who) { return is_public ? may_change(who) : is_admitted(who); };
    std::set<std::string> outsiders;
    for (const auto& [key, role] : tenant_.data().roles.all()) {
      if (const iam::IdentityPtr who = tenant_.identity(role->id()); who && has_more(who)) outsiders.insert(who->arn);
    }
    const bool has_conditions = !is_public && request_.bucket.policy && !request_.bucket.policy->condition_keys().empty();
    for (const iam::IdentityPtr& who : readers_.candidates()) {
      if (!who || !has_more(who)) {
        if (has_conditions) out["conditional"] = true;
      } else if (who->tenant != tenant_.name()) {
        outsiders.insert(who->arn);
      }
    }
    if (role_ != objects::ROLE_MANAGER) {
      unnamed_.merge(outsiders);
    } else if (!outsiders.empty()) {
      out["outsiders"] = json::array(outsiders.begin(), outsiders.end());
    }
  }

  // Any name stands for the files of a folder.
  std::string probe() const { return request_.bucket.full_key(entry_.path()) + (entry_.state().is_folder() ? "_" : ""); }

  // By policies alone.
  bool allows(iam::IdentityPtr who, std::string_view action, const std::string& key) {
    trial_.identity = std::move(who);
    return layer_.objects.allows(trial_, action, key, &entry_.version());
  }

  // Whether no policy takes the action away from a member.
  bool allows_owner(const iam::IdentityPtr& who, std::string_view action, const std::string& key) {
    trial_.bucket.record.set_home_of(who->id);
    const bool is_allowed = allows(who, action, key);
    trial_.bucket.record.set_home_of(request_.bucket.record.home_of());
    return is_allowed;
  }

  json::object& add_grant(const std::string& id, objects::Role role, std::string_view via) {
    json::object& grant = grants_.emplace_back(member_json(tenant_, id, role)).get_object();
    grant["via"] = via;
    const iam::IdentityPtr who = role_ == objects::ROLE_MANAGER && id != request_.identity->id ? tenant_.identity(id) : nullptr;
    if (who && !allows_owner(who, "s3:GetObject", probe())) grant["restricted"] = true;
    return grant;
  }

  void add_group_people(const objects::Member& group, json::object& grant) {
    if (people_of_groups_.empty()) {
      for (const auto& [key, user] : tenant_.data().users.all()) {
        const iam::IdentityPtr who = tenant_.identity(user->id());
        const auto is_left = [&](std::string_view action) { return allows_owner(who, action, probe()); };
        if (!who) continue;
        const bool reads = is_left("s3:GetObject") || is_left("s3:GetObjectVersion");
        if (!reads && !is_left("s3:PutObject") && !is_left("s3:DeleteObject") && !is_left("s3:DeleteObjectVersion")) continue;
        if (!reads) non_readers_.insert(user.get());
        for (const std::string& id : who->groups) people_of_groups_[id].push_back(user.get());
      }
    }
    auto users = people_of_groups_[group.id()];
    if (group.role() < objects::ROLE_EDITOR)
      std::erase_if(users, [this](const iam::User* user) { return non_readers_.contains(user); });
    const auto& mapped = tenant_.data().tenant.ldap().groups();
    if (std::ranges::count(mapped, group.id(), &iam::LdapSettings::Mapping::group) != 0) grant["from_directory"] = true;
    grant["people_count"] = users.size();
    json::array& names = grant["people"].emplace_array();
    for (const iam::User* user : std::span(users).first(std::min(users.size(), kNamedPeopleMax))) {
      names.emplace_back(user->display_name().empty() ? user->name() : user->display_name());
    }
  }

  const objects::Layer& layer_;
  const Request& request_;
  const iam::TenantView& tenant_;
  const objects::Entry& entry_;
  links::TrialVisit trial_;
  PolicyReaders readers_;
  objects::Role role_;
  json::array grants_;
  std::set<std::string> unnamed_;
  std::map<std::string, std::vector<const iam::User*>> people_of_groups_;
  std::set<const iam::User*> non_readers_;  // among them
};

}  // namespace

task<Outcome<>> get_access(const Service& service, Request& request) {
  CO_TRY(auto ref, request.node_ref());
  const auto share = request.bucket.share;
  if (share && share->is_file && ref.node.value_or(ref.path).empty()) ref = objects::NodeRef::by_id(share->node);
  CO_TRY(const objects::Entry entry, co_await service.layer.trees.find(request, ref));
  request.subject = entry.path();
  const iam::TenantPtr tenant = service.links.service().directory.tenant(request.identity->tenant);
  if (!tenant || !objects::is_own(request, request.bucket.record)) co_return Failure(s3::kAccessDenied);
  CO_TRY(const auto lineage, co_await service.layer.disks.lineage(request, entry.state().node()));
  if (lineage.empty() && (share || !entry.path().empty())) co_return Failure(s3::kNoSuchKey, "It was deleted meanwhile.");

  const objects::Members& members = request.bucket.members ? *request.bucket.members : objects::Members::default_instance();
  Audience audience(service, request, *tenant, entry);
  audience.add_owner();
  std::vector<std::string> nodes;
  const std::string root = request.bucket.full_key({});
  bool is_inside = true;
  for (const objects::Entry& each : lineage) {
    const auto path = is_inside && each.path().starts_with(root) ? std::optional(each.path().substr(root.size())) : std::nullopt;
    const auto found = std::ranges::find(members.shares(), each.state().node(), &objects::Share::node);
    if (found != members.shares().end()) audience.add_members(*found, nodes.empty() ? "item" : "folder", path);
    nodes.push_back(each.state().node());
    if (share && share->node == nodes.back()) is_inside = false;
  }
  audience.add_members(members, nodes.empty() ? "item" : "disk", share ? std::nullopt : std::optional(std::string()));
  audience.add_policies();
  json::object body = audience.finish();

  nodes.emplace_back();
  CO_TRY(const links::ReachingLinks reaching, co_await service.links.reaching(request, std::move(nodes)));
  body["other_links"] = reaching.others;
  json::array& listed = body["links"].emplace_array();
  for (const links::Link& link : reaching.managed) listed.push_back(links::to_json(link));
  co_return co_await request.respond(std::move(body));
}

// Its effect is the audit record.
task<Outcome<>> inspect_disk(const Service& service, Request& request) {
  constexpr std::size_t kReasonBytesMax = 500;
  CO_TRY(const json::object body, co_await request.read_json());
  const Fields fields(body);
  CO_CHECK(fields.allow_only({"reason"}));
  CO_TRY(const std::string reason, fields.required_text("reason"));
  if (trim(reason).empty() || reason.size() > kReasonBytesMax) co_return invalid("'reason' must have 1 to 500 bytes.");
  request.detail = trim(reason);
  if (service.layer.disks.role(request) == objects::ROLE_NONE) co_return Failure(s3::kAccessDenied);
  co_return co_await request.respond(json::object());
}

}  // namespace gabion::gateway::disk
