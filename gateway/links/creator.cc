#include "gateway/links/creator.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "common/text.h"
#include "gateway/iam/directory.h"
#include "gateway/links/rules.h"
#include "gateway/links/subtree.h"
#include "gateway/links/tenure.h"

namespace gabion::gateway::links {
namespace {

Verdict dead_link(Cause cause, std::string reason = {}) {
  Verdict out;
  out.death = Death(cause, std::move(reason));
  return out;
}

const objects::Members& members_of(const objects::Call& call) {
  return call.bucket.members ? *call.bucket.members : objects::Members::default_instance();
}

// The role that the caller has had as a member of Call::bucket from `since` on.
objects::Role role_since(const objects::Call& call, const iam::TenantView& tenant, const objects::Moment& since) {
  const iam::Identity& who = *call.identity;
  if (who.kind == iam::Identity::Kind::root || who.id == call.bucket.record.home_of()) return objects::ROLE_MANAGER;
  const iam::IdentityPtr owner = tenant.identity(who.id);
  const iam::User* const user = owner ? tenant.user(who.id) : nullptr;
  return user ? lasting_role(members_of(call), *user, owner->groups, since) : objects::ROLE_NONE;
}

// Policies can give a role too, which counts if the membership is not enough.
Outcome<> check_role(const objects::Layer& layer, const objects::Call& call, objects::Role as_member) {
  const objects::LinkRules rules = rules_of(call.bucket.members.get());
  return check_creator_role(rules, as_member) ? Outcome<>() : check_creator_role(rules, layer.disks.role(call));
}

// Sets the identity and the access key of `call`, or says why the creator has none.
std::optional<Cause> take_identity(const iam::Directory& directory, const iam::TenantView* tenant, const Creator& creator,
                                   objects::Call& call) {
  iam::IdentityPtr who = tenant ? tenant->identity(creator.id()) : nullptr;
  if (!who) return tenant && tenant->user(creator.id()) ? Cause::creator_disabled : Cause::creator_deleted;
  call.access_key = creator.access_key();
  if (!creator.access_key().empty()) {
    const auto key = directory.find(creator.access_key(), {});
    if (!key || key->identity->id != creator.id()) return Cause::key_revoked;
    who = key->identity;
  } else if (!creator.session_access_key().empty()) {
    who = as_session(*who, creator, call);
  }
  call.identity = std::move(who);
  return std::nullopt;
}

// From now on the call has only this role as a member.
void limit_membership(objects::Call& call, objects::Role role) {
  auto limited = std::make_shared<objects::Members>();
  *limited->mutable_link_rules() = rules_of(call.bucket.members.get());
  objects::Member& member = *limited->add_members();
  member.set_id(call.identity->id);
  member.set_role(role);
  call.bucket.members = std::move(limited);
  // The object layer would restore the disk's members when it renews the rights of a slow call. Visits renew theirs themselves.
  call.state.rights_read = TimePoint::max();
}

}  // namespace

task<Outcome<Verdict>> judge_in_disk(const objects::Layer& layer, objects::Call& call, const iam::TenantView& tenant,
                                     const Record& link) {
  const objects::Role needed = link.right() == Record::UPLOAD ? objects::ROLE_EDITOR : objects::ROLE_READER;
  const int at_creation = link.has_membership() ? static_cast<int>(link.membership().role()) : needed;
  objects::Moment made;
  made.set_groups(link.membership().groups());
  made.set_members(link.membership().members());
  objects::Role role = role_since(call, tenant, made);
  // What the creator has lost since then does not come back to the link.
  if (role < std::max<int>(at_creation, needed)) {
    limit_membership(call, role);
  } else {
    role = role_since(call, tenant, present_moment(members_of(call), tenant.data().tenant));
  }

  const objects::NodeRef ref = objects::NodeRef::by_id(link.node());
  auto top = co_await layer.trees.find(call, ref);
  if (!top && top.error().code->status >= 500) co_return top.error();
  if (!top && top.error().code == &s3::kNoSuchKey) co_return dead_link(Cause::target_deleted);
  if (!top || !may_share(layer, call, *top, link.right())) {
    co_return dead_link(role < needed && at_creation >= needed ? Cause::creator_removed : Cause::denied);
  }
  Outcome<> allowed = check_role(layer, call, role);
  if (allowed) allowed = check_link_limits(rules_of(call.bucket.members.get()), link);
  if (!allowed) co_return dead_link(Cause::disk_rules, allowed.error().message);
  // A stored link's folder may not be kept yet. After a failure, the next visit tries again.
  if (!link.id().empty()) std::ignore = co_await layer.trees.keep_folder(call, *top);
  Verdict out;
  out.top = *std::move(top);
  co_return out;
}

iam::IdentityPtr as_session(const iam::Identity& user, const Creator& creator, objects::Call& call) {
  auto session = std::make_shared<iam::Identity>(user);
  session->issued_us = creator.session_issued_us();
  call.access_key = creator.session_access_key();
  return session;
}

task<Outcome<>> set_creator(const Service& service, const objects::Call& call, Record& link) {
  // The link's moment must follow the changes that other gateways have made.
  const auto current = co_await service.layer.credentials().catch_up(call.context);
  if (!current) co_return objects::failure(call, current.error());
  const iam::TenantPtr tenant = call.identity ? service.directory.tenant(call.identity->tenant) : nullptr;
  if (!tenant || !objects::is_own(call, call.bucket.record)) {
    co_return Failure(s3::kAccessDenied, "Only the disk's own tenant can share its files.");
  }
  const iam::Identity& who = *call.identity;
  const bool is_root = who.kind == iam::Identity::Kind::root;
  const bool is_user = who.kind == iam::Identity::Kind::user || who.kind == iam::Identity::Kind::service;
  if ((!is_root && !is_user) || (!who.session.empty() && (who.issued_us || call.access_key.empty()))) {
    co_return Failure(s3::kAccessDenied,
                      "A link needs a user as its creator. Roles and sessions with a policy cannot create one.");
  }
  Creator& creator = *link.mutable_creator();
  creator.set_tenant(who.tenant);
  creator.set_id(is_root ? tenant->data().tenant.id() : who.id);
  creator.set_name(is_root ? "root" : who.arn.substr(who.arn.rfind('/') + 1));
  if (!who.session.empty()) creator.set_access_key(call.access_key);
  if (who.issued_us) {
    creator.set_session_access_key(call.access_key);
    creator.set_session_issued_us(*who.issued_us);
  }
  const objects::Moment now = present_moment(members_of(call), tenant->data().tenant);
  Membership& membership = *link.mutable_membership();
  membership.set_role(static_cast<std::uint32_t>(role_since(call, *tenant, now)));
  membership.set_groups(now.groups());
  membership.set_members(now.members());
  co_return Outcome<>();
}

bool may_share(const objects::Layer& layer, const objects::Call& call, const objects::Entry& node, Record::Right right) {
  const std::string_view action = right == Record::UPLOAD ? "s3:PutObject" : "s3:GetObject";
  if (!is_folder(node)) return layer.objects.allows(call, action, node.path(), &node.version());
  // Any name stands for the files of a folder here. Each of them is authorized when it is used.
  return layer.objects.allows(call, action, node.path() + "_");
}

Outcome<> check_creator(const Service& service, const objects::Call& call) {
  const iam::TenantPtr tenant = service.directory.tenant(call.identity->tenant);
  const objects::Role role =
      tenant ? role_since(call, *tenant, present_moment(members_of(call), tenant->data().tenant)) : objects::ROLE_NONE;
  return check_role(service.layer, call, role);
}

task<Outcome<Verdict>> act_as_creator(const Service& service, objects::Call& call, const Record& link) {
  const objects::Layer& layer = service.layer;
  const Creator& creator = link.creator();
  if (!service.settings.enabled) co_return dead_link(Cause::links_off);
  CO_CHECK(co_await layer.catch_up(call.context));
  iam::TenantPtr tenant = service.directory.tenant(creator.tenant());
  // The link was made at a gateway that knew of more changes.
  if (tenant && tenant->data().tenant.group_changes() < link.membership().groups()) {
    const auto current = co_await layer.credentials().catch_up(call.context);
    if (!current) co_return objects::failure(call, current.error());
    tenant = service.directory.tenant(creator.tenant());
  }
  if (const auto cause = take_identity(service.directory, tenant.get(), creator, call)) co_return dead_link(*cause);
  const objects::BucketRef disk(creator.tenant(), std::string(objects::name_in_tenant(link.disk())));
  call.scope = disk;
  const auto opened = co_await layer.disks.open(call, disk);
  if (!opened && opened.error().code->status >= 500) co_return opened.error();
  if (!opened || call.bucket.record.id() != link.bucket()) co_return dead_link(Cause::target_deleted);
  if (call.bucket.block.ignore_public_acls || call.bucket.block.restrict_public_buckets) {
    co_return dead_link(Cause::public_access_block);
  }
  co_return co_await judge_in_disk(layer, call, *tenant, link);
}

policy::Values find_visit_fact(std::string_view key) {
  return key == "s3:authtype" ? objects::fact_value("REST-QUERY-STRING") : policy::Values();
}

TrialVisit::TrialVisit(const objects::Call& member, const Settings& settings) : TrialVisit(member) {
  arrival_.referer = nullptr;
  if (!settings.url.empty()) arrival_.encrypted = equals_ignoring_case(settings.url.substr(0, settings.url.find(':')), "https");
  if (!arrival_.encrypted) arrival_.tls_version = {};
}

}  // namespace gabion::gateway::links
