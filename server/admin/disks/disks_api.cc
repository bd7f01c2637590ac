#include "server/admin/disks/disks_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <unordered_map>

#include "gateway/disk/sharing.h"
#include "gateway/files/buried.h"
#include "gateway/files/trash.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/user_lookup.h"
#include "gateway/iam_api/directory_people.h"
#include "gateway/links/links.h"
#include "gateway/usage/stock.h"
#include "server/admin/admin_api.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/disks/disk_call.h"
#include "server/admin/disks/disks_json.h"
#include "server/admin/disks/handover.h"
#include "server/admin/disks/handover_documents.h"
#include "server/admin/json_texts.h"
#include "server/admin/paths.h"

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;
namespace objects = gateway::objects;
using boost::json::object;

constexpr std::size_t kDisksSizedAtOnce = 1000;

struct DisksRequest {
  const DisksApi::Parts& parts;
  const objects::Layer& layer;
  iam::TenantPtr tenant;
  std::vector<std::string> names;  // the parts of the path that the route leaves open: the tenant, the disk or device, and more
  object body;
  objects::Call& call;

  gateway::disk::Sharing sharing() const { return gateway::disk::Sharing(parts.links->service()); }
  objects::PageQuery page() const { return objects::PageQuery(names.size() > 2 ? names[2] : std::string()); }
};

template <class List, class Items, class Write>
List disk_page(const Items& items, const std::string& next, Write write) {
  List out;
  out.items.reserve(items.size());
  for (const auto& item : items) out.items.push_back(write(item));
  out.next = doc::text_if_set(next);
  return out;
}

// --- Disks ---

task<Result<void>> open_disk(const objects::Layer& layer, objects::Call& call, std::string name) {
  const objects::BucketRef disk(call.identity->tenant, name);
  objects::Outcome<> opened = objects::Failure(objects::kNoSuchDisk);
  if (objects::is_valid_bucket_name(name)) opened = co_await layer.disks.open(call, disk);
  if (!opened && opened.error().code->status == 404) {
    co_return Error(Errc::not_found, fmt::format("tenant {} has no disk named '{}'", disk.tenant, name));
  }
  co_return for_admin(std::move(opened));
}

doc::Disk disk_json(const std::string& name, const iam::TenantView& tenant, const objects::Retention& retention) {
  doc::Disk out;
  out.name = name;
  out.tenant = tenant.name();
  out.history_days = retention.history_days;
  out.min_history_days = retention.min_history_days;
  return out;
}

// Empty if the disk was deleted meanwhile, or its policy keeps the root from reading the rules.
task<Result<objects::Retention>> listed_retention(DisksRequest& request, std::string name) {
  objects::InnerCall call(request.layer, request.call, objects::Step("GetSettings", "GET", name));
  const auto opened = co_await open_disk(request.layer, call, std::move(name));
  Result<objects::Retention> days = objects::Retention();
  if (opened)
    days = for_admin(co_await request.layer.disks.retention(call));
  else
    days = opened.error();
  if (days || (days.error().code != Errc::not_found && days.error().code != Errc::denied)) co_return days;
  co_return objects::Retention();
}

task<Result<doc::DiskList>> list_tenant_disks(DisksRequest& request) {
  CO_TRY(const auto disks, for_admin(co_await request.layer.disks.list(request.call)));
  // Not known while a metadata group is being split.
  const auto stock = co_await gateway::usage::take_stock(*request.parts.metadata, request.call.context, 0);
  std::unordered_map<metadata::BucketId, std::uint64_t> stored, unfinished;
  for (int i = 0; stock && i < stock->buckets_size(); ++i) {
    for (const auto& of_class : stock->buckets(i).classes()) {
      stored[stock->buckets(i).bucket()] += of_class.bytes();
      unfinished[stock->buckets(i).bucket()] += of_class.upload_bytes();
    }
  }
  doc::DiskList out;
  for (std::size_t first = 0; first < disks.size(); first += kDisksSizedAtOnce) {
    const auto batch = std::span(disks).subspan(first, std::min(kDisksSizedAtOnce, disks.size() - first));
    std::vector<metadata::Bucket> records;
    for (const objects::VisibleDisk& disk : batch) records.push_back(disk.record);
    CO_TRY(const auto sizes, for_admin(co_await request.layer.buckets.sizes(request.call, records)));
    for (std::size_t i = 0; i < batch.size(); ++i) {
      CO_TRY(const auto retention, co_await listed_retention(request, batch[i].name));
      const std::string& home_of = records[i].home_of();
      doc::ListedDisk& item = out.items.emplace_back();
      item.name = batch[i].name;
      item.title = doc::text_if_set(batch[i].title);
      item.bytes = sizes[i].bytes;
      item.objects = sizes[i].objects;
      if (stock) item.stored_bytes = stored[records[i].id()];
      if (stock) item.upload_bytes = unfinished[records[i].id()];
      if (!home_of.empty()) item.home_of_id = home_of;
      if (const iam::User* const user = request.tenant->user(home_of)) item.home_of = user->name();
      item.history_days = retention.history_days;
      item.min_history_days = retention.min_history_days;
      item.created = doc::Time{records[i].created_us()};
    }
  }
  co_return out;
}

task<Result<doc::Disk>> create_tenant_disk(DisksRequest& request, doc::DiskRequest given) {
  objects::NewDisk wanted;
  wanted.name = trim(given.name);
  wanted.title = given.title.value_or("");
  CO_TRY(wanted.history_days, read_history_days(given.history_days));
  CO_CHECK(for_admin(co_await request.layer.disks.create(request.call, wanted)));
  CO_TRY(objects::Retention retention, co_await listed_retention(request, wanted.name));
  retention.history_days = wanted.history_days.value_or(request.layer.options().disk_history_days);
  co_return disk_json(wanted.name, *request.tenant, retention);
}

task<Result<doc::Disk>> change_disk(DisksRequest& request, doc::DiskChange given) {
  if (given.title) {
    if (request.body.size() > 1) CO_CHECK(read_retention_change(given));
    CO_CHECK(for_admin(co_await request.layer.disks.set_title(request.call, *given.title)));
    CO_TRY(const objects::Retention retention, co_await listed_retention(request, request.names[1]));
    if (request.body.size() == 1) co_return disk_json(request.names[1], *request.tenant, retention);
  }
  CO_TRY(const objects::RetentionChange change, read_retention_change(given));
  CO_TRY(const objects::Retention retention, for_admin(co_await request.layer.disks.change_retention(request.call, change)));
  co_return disk_json(request.names[1], *request.tenant, retention);
}

// --- Members ---

// The admin API spells its fields in camel case.
void rename_display_names(boost::json::value& members) {
  for (boost::json::value& each : members.as_array()) {
    object& member = each.as_object();
    if (!member.contains("display_name")) continue;
    boost::json::value name = member.at("display_name");
    member.erase("display_name");
    member["displayName"] = std::move(name);
  }
}

object member_list(object members) {
  rename_display_names(members["members"]);
  if (boost::json::value* const shares = members.if_contains("shares")) {
    for (boost::json::value& share : shares->as_array()) rename_display_names(share.at("members"));
  }
  object out = doc::write(doc::MemberList());  // the disk API writes the items
  out["items"] = std::move(members["members"]);
  if (members.contains("shares")) out["shares"] = std::move(members["shares"]);
  return out;
}

task<Result<object>> list_disk_members(DisksRequest& request) {
  const gateway::disk::Sharing sharing = request.sharing();
  CO_TRY(auto members, for_admin(co_await sharing.list(request.call)));
  co_return member_list(std::move(members));
}

task<Result<object>> change_disk_member(DisksRequest& request, doc::MemberName given, objects::Role role) {
  gateway::disk::MemberRef member;
  member.user = given.user.value_or("");
  if (role != objects::ROLE_NONE) {
    CO_TRY(member.user,
           co_await iam::api::enroll_user(*request.parts.people, request.call.context, request.tenant->name(), member.user));
  }
  member.group = given.group.value_or("");
  member.id = given.id.value_or("");
  if (given.path) member.of.emplace().path = read_disk_path(*given.path);
  if (given.node) {
    const auto node = objects::parse_node(trim(*given.node));
    if (!node || member.of) co_return Error(Errc::invalid, R"("node" must be 32 hexadecimal digits, and excludes "path")");
    member.of = objects::NodeRef::by_id(*node);
  }
  const gateway::disk::Sharing sharing = request.sharing();
  CO_TRY(auto members, for_admin(co_await sharing.set(request.call, std::move(member), role)));
  co_return member_list(std::move(members));
}

// The role may be in any case, unlike an enumerator.
task<Result<object>> set_disk_member(DisksRequest& request) {
  CO_TRY(const std::string text, text_in(request.body, "role"));
  CO_TRY(const objects::Role role, for_admin(gateway::disk::parse_role(text)));
  CO_TRY(doc::MemberName given, read_request<doc::MemberName>(request.body));
  co_return co_await change_disk_member(request, std::move(given), role);
}

task<Result<object>> remove_disk_member(DisksRequest& request, doc::MemberName given) {
  return change_disk_member(request, std::move(given), objects::ROLE_NONE);
}

// --- Trash ---

Error trash_error(const objects::Failure& failure, const std::string& path) {
  if (failure.code != &gateway::s3::kNoSuchKey) return admin_error_of(failure);
  return {Errc::not_found, fmt::format("'{}' is not in the trash", path)};
}

task<Result<doc::TrashList>> list_disk_trash(DisksRequest& request) {
  const objects::PageQuery query = request.page();
  CO_TRY(const objects::EntryPage page, for_admin(co_await request.layer.trees.trash(request.call, query)));
  co_return disk_page<doc::TrashList>(page.entries, page.next, trash_item_json);
}

task<Result<doc::Restored>> restore_from_trash(DisksRequest& request, doc::RestoreRequest given) {
  const std::string path = read_disk_path(given.path);
  if (path.empty()) co_return Error(Errc::invalid, "\"path\" must name a file or folder");
  const std::string hex = given.deletion.value_or("");
  const std::optional<std::string> deletion = hex.empty() ? std::nullopt : hex_decode(trim(hex));
  if (!hex.empty() && !deletion) co_return Error(Errc::invalid, "\"deletion\" must be the hexadecimal id of a deletion");
  auto entry = co_await gateway::files::restore(request.layer, request.call, path, deletion);
  // A buried file that S3 has deleted has no id that the operator could give.
  if (!entry && !deletion && entry.error().code == &objects::kNameTaken) {
    CO_TRY(const auto buried, for_admin(co_await gateway::files::find_buried(request.layer, request.call, path)));
    if (!buried.empty()) entry = co_await gateway::files::restore_buried(request.layer, request.call, buried.front().entry);
    if (buried.empty()) {
      objects::Failure advised = entry.error();
      advised.message += " 'disk trash ls --json' shows the ids for --deletion.";
      entry = std::move(advised);
    }
  }
  if (!entry) co_return trash_error(entry.error(), path);
  co_return doc::Restored{std::string(entry->path())};
}

task<Result<doc::Erased>> empty_disk_trash(DisksRequest& request, doc::EraseRequest given) {
  const std::string path = read_disk_path(given.path.value_or(""));
  if (path.empty() != given.all.value_or(false))
    co_return Error(Errc::invalid, R"(specify the "path" of a file or folder, or "all": true)");
  const auto erased = co_await gateway::files::purge(request.layer, request.call, path);
  if (!erased) co_return trash_error(erased.error(), path);
  co_return doc::Erased{*erased};
}

// --- Links ---

task<Result<doc::LinkList>> list_disk_links(DisksRequest& request) {
  const objects::PageQuery query = request.page();
  CO_TRY(const auto page, for_admin(co_await request.parts.links->list(request.call, query)));
  co_return disk_page<doc::LinkList>(page.links, page.next, share_link_json);
}

task<Result<doc::NewLink>> create_disk_link(DisksRequest& request, doc::LinkRequest given) {
  CO_TRY(const auto wanted, read_new_link(given));
  const auto created = co_await request.parts.links->create(request.call, wanted);
  if (!created && created.error().code == &gateway::s3::kNoSuchKey) {
    co_return Error(Errc::not_found, fmt::format("there is no file or folder '{}'", wanted.node.path));
  }
  if (!created) co_return admin_error_of(created.error());
  co_return doc::NewLink{share_link_json(created->link), created->url};
}

task<Result<doc::Deleted>> revoke_disk_link(DisksRequest& request) {
  CO_CHECK(for_admin(co_await request.parts.links->revoke(request.call, request.names[2])));
  co_return doc::Deleted{request.names[2]};
}

task<Result<doc::LinkRules>> show_link_rules(DisksRequest& request) {
  CO_TRY(const auto disk, for_admin(request.parts.links->rules(request.call)));
  co_return link_rules_json(disk.rules);
}

task<Result<object>> change_link_rules(DisksRequest& request) {
  CO_TRY(const auto change, read_rule_change(request.body));
  CO_TRY(const auto disk, for_admin(co_await request.parts.links->change_rules(request.call, change)));
  co_return doc::write(link_rules_json(disk.rules));
}

task<Result<doc::Handover>> hand_over_user(DisksRequest& request, doc::HandoverRequest given) {
  const Context ctx = request.call.context;
  CO_CHECK(co_await check_handover_names(*request.parts.people, request.tenant, request.names[1], given.to));
  if (request.tenant->user(given.to) == nullptr) {
    CO_TRY(given.to, co_await iam::api::enroll_user(*request.parts.people, ctx, request.tenant->name(), given.to));
  }
  CO_TRY(request.tenant, co_await request.parts.accounts->tenant(ctx, request.tenant->name()));
  co_return co_await hand_over(request.parts, request.call, *request.tenant, request.names[1], given);
}

// --- Devices ---

task<Result<doc::DeviceList>> list_tenant_devices(DisksRequest& request) {
  const auto& users = request.tenant->data().users;
  const iam::User* only = nullptr;
  if (request.names.size() > 1) {
    CO_TRY(only, iam::find_user(*request.tenant, request.names[1], iam::Among::enabled));
    CO_CHECK(co_await iam::api::check_one_person(*request.parts.people, request.tenant, request.names[1], *only));
  }
  doc::DeviceList out;
  for (const auto& [name, user] : users.all()) {
    if (only != nullptr && user.get() != only) continue;
    for (const iam::AccessKey& key : user->keys()) {
      if (key.device()) out.items.push_back(device_json(key, *user, request.parts.directory->last_use(key.id()).us));
    }
  }
  co_return out;
}

task<Result<doc::Deleted>> revoke_tenant_device(DisksRequest& request) {
  const iam::Actor root(request.call.identity);
  CO_CHECK(co_await request.parts.accounts->delete_device(request.call.context, root, request.names[1], std::nullopt));
  co_return doc::Deleted{request.names[1]};
}

// --- Which request is which operation ---

struct DisksRoute : RouteTo<DisksRequest> {
  enum class About { devices, disks, one_disk };

  About about = About::one_disk;
};

constexpr std::array kDisksRoutes = {
    DisksRoute{route_to<DisksRequest, list_tenant_disks>(doc::kListDisks), DisksRoute::About::disks},
    DisksRoute{route_to<DisksRequest, create_tenant_disk>(doc::kCreateDisk), DisksRoute::About::disks},
    DisksRoute{route_to<DisksRequest, change_disk>(doc::kChangeDisk)},
    DisksRoute{{operation_of(doc::kListMembers), list_disk_members}},
    DisksRoute{{operation_of(doc::kSetMember), set_disk_member}},
    DisksRoute{route_to<DisksRequest, remove_disk_member>(doc::kRemoveMember)},
    DisksRoute{route_to<DisksRequest, list_disk_trash>(doc::kListTrash)},
    DisksRoute{route_to<DisksRequest, list_disk_trash>(doc::kListMoreTrash)},
    DisksRoute{route_to<DisksRequest, restore_from_trash>(doc::kRestoreFromTrash)},
    DisksRoute{route_to<DisksRequest, empty_disk_trash>(doc::kEmptyTrash)},
    DisksRoute{route_to<DisksRequest, list_disk_links>(doc::kListLinks)},
    DisksRoute{route_to<DisksRequest, list_disk_links>(doc::kListMoreLinks)},
    DisksRoute{route_to<DisksRequest, create_disk_link>(doc::kCreateLink)},
    DisksRoute{route_to<DisksRequest, revoke_disk_link>(doc::kRevokeLink)},
    DisksRoute{route_to<DisksRequest, show_link_rules>(doc::kGetLinkRules)},
    DisksRoute{{operation_of(doc::kChangeLinkRules), change_link_rules}},
    DisksRoute{route_to<DisksRequest, hand_over_user>(doc::kHandOver), DisksRoute::About::disks},
    DisksRoute{route_to<DisksRequest, list_tenant_devices>(doc::kListDevices), DisksRoute::About::devices},
    DisksRoute{route_to<DisksRequest, list_tenant_devices>(doc::kListUserDevices), DisksRoute::About::devices},
    DisksRoute{route_to<DisksRequest, revoke_tenant_device>(doc::kRevokeDevice), DisksRoute::About::devices},
};

AdminResult run_disks_route(const DisksApi::Parts& parts, const DisksRoute& route, AdminCall asked) {
  auto& [ctx, sent, tenant_name, names, body, items] = asked;
  CO_CHECK(check_body(route.operation, body));
  CO_TRY(const iam::TenantPtr tenant, co_await parts.accounts->tenant(ctx, tenant_name));
  const bool lists_disks = route.operation.id == doc::kListDisks.id;
  if (route.about != DisksRoute::About::devices && !lists_disks) CO_CHECK(check_not_suspended(*tenant));
  const bool of_disk = route.about == DisksRoute::About::one_disk;
  DiskCall call(*parts.layer, ctx, sent.by ? sent.by : root_of_view(*tenant),
                objects::Step("AdministerDisks", route.operation.method, of_disk ? names[1] : ""), sent.head);
  (*call).access_key = sent.access_key;
  (*call).inspects = lists_disks;
  if (of_disk) CO_CHECK(co_await open_disk(*parts.layer, *call, names[1]));
  DisksRequest request{parts, *parts.layer, tenant, std::move(names), std::move(body), *call};
  co_return co_await route.run(request);
}

}  // namespace

bool DisksApi::is_handover_in(std::string_view tenant, std::string_view path) {
  const auto names = match_route(doc::kHandOver.path, path);
  return names && names->front() == tenant;
}

AdminRoutes DisksApi::routes() {
  return bind_routes(kDisksRoutes, {Callers::clients},
                     [this](const DisksRoute& route, AdminCall call) { return run_disks_route(parts_, route, std::move(call)); });
}

}  // namespace gabion::serve
