// The routes that count the links and shares that an action would end, so that a client can ask its user first.
#include <algorithm>
#include <functional>
#include <memory>
#include <set>
#include <string>

#include "common/text.h"
#include "gateway/disk/routes.h"
#include "gateway/disk/sharing.h"
#include "gateway/links/creator.h"
#include "gateway/links/store.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::size_t kLossItemsMax = 10'000;

// Selects links. With `members` or `tenant`, only those that would not work with these in place of the present ones.
struct LinkLoss {
  std::function<bool(const links::LinkSummary&)> concerns = [](const links::LinkSummary&) { return true; };
  std::string access_key;  // empty: made with any key
  std::shared_ptr<const objects::Members> members;
  iam::TenantPtr tenant;
};

task<Outcome<links::LinkSummaries>> links_of_disk(const Service& service, const Request& request, std::uint64_t disk) {
  auto all = co_await service.links.service().store.summaries(request.context, disk);
  if (!all) co_return objects::failure(request, all.error());
  co_return *std::move(all);
}

task<Outcome<bool>> would_end(const Service& service, const Request& request, const links::Record& link, const LinkLoss& loss) {
  const links::Service& all = service.links.service();
  links::TrialVisit before(request, all.settings);
  CO_TRY(const links::Verdict now, co_await links::act_as_creator(all, before, link));
  // A link that is denied to the caller's address may work from another.
  if (now.death && (now.death->cause != links::Cause::denied || !before.used_address())) co_return false;
  if (!loss.members && !loss.tenant) co_return true;

  const iam::TenantPtr tenant = loss.tenant ? loss.tenant : all.directory.tenant(link.creator().tenant());
  links::TrialVisit after(request, all.settings);
  after.identity = loss.tenant ? tenant->identity(link.creator().id()) : before.identity;
  if (!tenant || !after.identity) co_return true;
  after.bucket = before.bucket;
  CO_CHECK(co_await service.layer.buckets.admit(after));
  if (loss.members) after.bucket.members = loss.members;
  after.state.rights_read = TimePoint::max();  // or the object layer would restore the disk's members
  CO_TRY(const links::Verdict then, co_await links::judge_in_disk(service.layer, after, *tenant, link));
  co_return then.death && (!now.death || now.death->cause != then.death->cause);
}

task<Outcome<std::uint64_t>> count_lost_links(const Service& service, const Request& request, std::uint64_t disk,
                                              const LinkLoss& loss) {
  CO_TRY(const links::LinkSummaries all, co_await links_of_disk(service, request, disk));
  std::uint64_t count = 0;
  for (const links::LinkSummary& summary : *all) {
    if (summary.ends <= service.layer.clock().wall() || !loss.concerns(summary)) continue;
    const auto link = co_await service.links.service().store.read(request.context, summary.id);
    if (!link && link.error().code != Errc::not_found) co_return objects::failure(request, link.error());
    if (!link || (!loss.access_key.empty() && link->creator().access_key() != loss.access_key)) continue;
    CO_TRY(const bool ends, co_await would_end(service, request, *link, loss));
    if (ends) ++count;
  }
  co_return count;
}

// The ids of the body's `nodes` and `paths`. A path that leads nowhere is left out.
task<Outcome<std::set<std::string>>> read_removed_items(const Service& service, const Request& request,
                                                        const json::object& body) {
  std::set<std::string> out;
  for (const auto& [field, list] : body) {
    const json::array* const items = list.if_array();
    if (items == nullptr || items->size() > kLossItemsMax || !std::ranges::all_of(*items, &json::value::is_string)) {
      co_return invalid("'nodes' and 'paths' must be arrays of at most 10,000 strings.");
    }
    for (const json::value& item : *items) {
      const std::string text(item.get_string());
      if (field == "nodes") {
        CO_TRY(std::string node, read_node_id("nodes", text));
        out.insert(std::move(node));
        continue;
      }
      const auto ref = objects::NodeRef::by_path(text);
      const auto found = co_await service.layer.trees.find(request, ref);
      if (!found && found.error().code->status >= 500) co_return found.error();
      if (found) out.insert(found->state().node());
    }
  }
  co_return out;
}

// Whether the node is one of the items or lies below one, and the caller may see that item.
task<Outcome<bool>> is_among(const Service& service, const Request& request, const std::set<std::string>& items,
                             std::string node) {
  if (items.contains("") && !request.bucket.share) co_return service.layer.disks.role(request) != objects::ROLE_NONE;
  if (node.empty()) co_return false;
  CO_TRY(const auto lineage, co_await service.layer.disks.lineage(request, std::move(node)));
  for (const objects::Entry& entry : lineage) {
    if (!items.contains(entry.state().node())) continue;
    const auto ref = objects::NodeRef::by_id(entry.state().node());
    const auto found = co_await service.layer.trees.find(request, ref);
    if (!found && found.error().code->status >= 500) co_return found.error();
    co_return found.has_value();
  }
  co_return false;
}

task<Outcome<json::object>> losses_of_removal(const Service& service, const Request& request, const json::object& body) {
  CO_CHECK(Fields(body).allow_only({"nodes", "paths"}));
  CO_TRY(const std::set<std::string> items, co_await read_removed_items(service, request, body));
  const std::uint64_t disk = request.bucket.record.id();
  CO_TRY(const links::LinkSummaries all, co_await links_of_disk(service, request, disk));
  std::set<std::string> linked;
  for (const links::LinkSummary& summary : *all) {
    if (summary.ends <= service.layer.clock().wall() || linked.contains(summary.node)) continue;
    CO_TRY(const bool is_lost, co_await is_among(service, request, items, summary.node));
    if (is_lost) linked.insert(summary.node);
  }
  LinkLoss loss;
  loss.concerns = [&linked](const links::LinkSummary& summary) { return linked.contains(summary.node); };
  json::object out;
  CO_TRY(out["links"], co_await count_lost_links(service, request, disk, loss));
  const auto members = request.bucket.members ? request.bucket.members : std::make_shared<const objects::Members>();
  CO_TRY(const bool is_whole_disk, co_await is_among(service, request, items, {}));
  const auto is_other = [&request](const objects::Member& member) { return member.id() != request.identity->id; };
  std::int64_t shares = is_whole_disk ? std::ranges::count_if(members->members(), is_other) : 0;
  for (const objects::Share& share : members->shares()) {
    CO_TRY(const bool is_lost, co_await is_among(service, request, items, share.node()));
    if (is_lost) shares += share.members_size();
  }
  out["shares"] = shares;
  co_return out;
}

// The disk's members and link rules after the change that the body describes.
task<Outcome<objects::Members>> members_after_change(const Service& service, const Request& request, const json::object& body) {
  const Fields fields(body);
  if (const json::value* const rules = body.if_contains("link_rules")) {
    CO_CHECK(fields.allow_only({"link_rules"}));
    if (!rules->is_object()) co_return invalid("'link_rules' must be an object.");
    CO_TRY(const links::RuleChange change, parse_rule_change(rules->get_object()));
    CO_TRY(objects::Members members, co_await service.layer.disks.members(request));
    links::apply_change(change, members);
    co_return members;
  }
  CO_CHECK(fields.allow_only({"user", "group", "id", "role"}));
  CO_TRY(const std::string role_text, fields.required_text("role"));
  objects::Role role = objects::ROLE_NONE;
  if (role_text != role_name(role)) {
    CO_TRY(role, parse_role(role_text));
  }
  if (body.size() > 2) co_return invalid("Name at most one user or group.");
  CO_TRY(const auto user, fields.text("user"));
  CO_TRY(const auto group, fields.text("group"));
  CO_TRY(const auto id, fields.text("id"));
  MemberRef member;
  member.user = user.value_or("");
  member.group = group.value_or("");
  member.id = id.value_or("");
  const Sharing sharing(service.links.service());
  co_return co_await sharing.preview(request, std::move(member), role);
}

// The tenant after one user, or with an empty id all users, have left the group.
iam::TenantPtr without_group(const iam::Directory& directory, const iam::TenantView& tenant, const iam::Group& group,
                             std::string_view user_id) {
  iam::TenantData data = tenant.data();
  const std::string key = to_lower(group.name());
  for (const auto& [name, user] : tenant.data().users.all()) {
    if ((!user_id.empty() && user->id() != user_id) || std::ranges::count(user->groups(), key) == 0) continue;
    auto& groups = *data.users.edit(name)->mutable_groups();
    groups.erase(std::ranges::find(groups, key));
  }
  return std::make_shared<const iam::TenantView>(std::move(data), directory.secrets(), &tenant);
}

}  // namespace

task<Outcome<>> count_disk_losses(const Service& service, Request& request) {
  CO_TRY(const json::object body, co_await request.read_json(1 * MiB));
  if (!objects::is_own(request, request.bucket.record)) co_return Failure(s3::kAccessDenied);
  request.allow_early_response();
  json::object out;
  if (body.contains("nodes") || body.contains("paths")) {
    CO_TRY(out, co_await losses_of_removal(service, request, body));
  } else {
    CO_TRY(objects::Members members, co_await members_after_change(service, request, body));
    LinkLoss loss;
    loss.members = std::make_shared<const objects::Members>(std::move(members));
    CO_TRY(out["links"], co_await count_lost_links(service, request, request.bucket.record.id(), loss));
    out["shares"] = 0;
  }
  co_return co_await request.respond(std::move(out));
}

task<Outcome<>> count_account_losses(const Service& service, Request& request) {
  CO_TRY(const auto disks, co_await service.layer.disks.list(request));
  const auto given = [&request](std::string_view name) {
    const std::string* const value = request.parameter(name);
    return value != nullptr ? *value : std::string();
  };
  const std::string user = given("user"), group = given("group");
  LinkLoss loss;
  loss.access_key = given("key");
  if (user.empty() && group.empty() && loss.access_key.empty()) co_return invalid("Give 'user', 'group' or 'key'.");
  const iam::Directory& directory = service.links.service().directory;
  const iam::TenantPtr tenant = directory.tenant(request.identity->tenant);
  const iam::Group* const left = tenant && !group.empty() ? tenant->group(group) : nullptr;
  if (left != nullptr) loss.tenant = without_group(directory, *tenant, *left, user);
  request.allow_early_response();
  std::uint64_t count = 0;
  for (const objects::VisibleDisk& disk : disks) {
    if (disk.share || (!group.empty() && left == nullptr)) continue;
    loss.concerns = [&](const links::LinkSummary& summary) {
      const bool is_visible = disk.role == objects::ROLE_MANAGER || summary.creator == request.identity->id;
      return is_visible && (user.empty() || summary.creator == user);
    };
    CO_TRY(const std::uint64_t lost, co_await count_lost_links(service, request, disk.record.id(), loss));
    count += lost;
  }
  json::object out;
  out["links"] = count;
  out["shares"] = 0;
  co_return co_await request.respond(std::move(out));
}

}  // namespace gabion::gateway::disk
