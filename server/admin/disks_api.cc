#include "server/admin/disks_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <unordered_map>

#include "gateway/disk/sharing.h"
#include "gateway/files/trash.h"
#include "gateway/iam/accounts.h"
#include "gateway/links/links.h"
#include "metadata/level.h"
#include "server/admin/admin_json.h"
#include "server/admin/disk_call.h"
#include "server/admin/disks_json.h"
#include "server/admin/json_texts.h"
#include "server/admin/paths.h"

namespace gabion::serve {
namespace {

namespace iam = gateway::iam;
namespace objects = gateway::objects;
using boost::json::object;

constexpr std::size_t kDisksSizedAtOnce = 1000;

Error disk_error(const objects::Failure& failure) {
  switch (failure.code->status) {
    case 400: return {Errc::invalid, failure.message};
    case 403: return {Errc::denied, failure.message};
    case 404: return {Errc::not_found, failure.message};
    case 500: return {Errc::internal, failure.message};
    default: return {failure.code->status < 500 ? Errc::conflict : Errc::unavailable, failure.message};
  }
}

template <class T>
Result<T> for_admin(objects::Outcome<T> outcome) {
  if (!outcome) return disk_error(outcome.error());
  if constexpr (std::is_void_v<T>)
    return {};
  else
    return *std::move(outcome);
}

struct DisksRequest {
  const DisksApi::Parts& parts;
  const objects::Layer& layer;
  iam::TenantPtr tenant;
  std::vector<std::string> names;  // the parts of the path that the route leaves open: the tenant, the disk or device, and more
  object body;
  objects::Call& call;

  gateway::disk::Sharing sharing() const { return {layer, *parts.directory}; }
  objects::PageQuery page() const { return objects::PageQuery(names.size() > 2 ? names[2] : std::string()); }
};

iam::IdentityPtr root_of_view(const iam::TenantView& tenant) {
  auto root = std::make_shared<iam::Identity>(*iam::root_of(tenant.name(), tenant.data().tenant.id()));
  root->operates = false;
  return root;
}

template <class Items, class Write>
object disk_page(std::string_view kind, const Items& items, const std::string& next, Write write) {
  object out = document(kind);
  auto& list = out["items"].emplace_array();
  for (const auto& item : items) list.push_back(write(item));
  if (!next.empty()) out["next"] = next;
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

object disk_json(const std::string& name, const iam::TenantView& tenant, std::uint32_t history_days) {
  object out = document("Disk");
  out["name"] = name;
  out["tenant"] = tenant.name();
  out["historyDays"] = history_days;
  return out;
}

// Absent also if the disk was deleted meanwhile, or its policy keeps the root from reading the rules.
task<Result<std::optional<std::uint32_t>>> listed_history_days(DisksRequest& request, std::string name) {
  objects::InnerCall call(request.layer, request.call, objects::Step("GetSettings", "GET", name));
  const auto opened = co_await open_disk(request.layer, call, std::move(name));
  Result<std::optional<std::uint32_t>> days = std::optional<std::uint32_t>();
  if (opened)
    days = for_admin(co_await request.layer.disks.history_days(call));
  else
    days = opened.error();
  if (days || (days.error().code != Errc::not_found && days.error().code != Errc::denied)) co_return days;
  co_return std::optional<std::uint32_t>();
}

task<Result<object>> list_tenant_disks(DisksRequest& request) {
  CO_TRY(const auto disks, for_admin(co_await request.layer.disks.list(request.call)));
  std::unordered_map<std::string_view, std::string_view> users;
  for (const auto& [key, user] : request.tenant->data().users.all()) users.emplace(user->id(), user->name());
  object out = document("DiskList");
  auto& items = out["items"].emplace_array();
  for (std::size_t first = 0; first < disks.size(); first += kDisksSizedAtOnce) {
    const auto batch = std::span(disks).subspan(first, std::min(kDisksSizedAtOnce, disks.size() - first));
    std::vector<metadata::Bucket> records;
    for (const objects::VisibleDisk& disk : batch) records.push_back(disk.record);
    CO_TRY(const auto sizes, for_admin(co_await request.layer.buckets.sizes(request.call, records)));
    for (std::size_t i = 0; i < batch.size(); ++i) {
      CO_TRY(const auto days, co_await listed_history_days(request, batch[i].name));
      const std::string& home_of = records[i].home_of();
      object item;
      item["name"] = batch[i].name;
      item["bytes"] = sizes[i].bytes;
      item["objects"] = sizes[i].objects;
      if (!home_of.empty()) item["homeOfId"] = home_of;
      if (const auto user = users.find(home_of); user != users.end()) item["homeOf"] = user->second;
      if (days) item["historyDays"] = *days;
      item["created"] = iso_date(records[i].created_us());
      items.push_back(std::move(item));
    }
  }
  co_return out;
}

task<Result<object>> create_tenant_disk(DisksRequest& request) {
  objects::NewDisk wanted;
  CO_TRY(const std::string name, text_in(request.body, "name"));
  wanted.name = trim(name);
  CO_TRY(wanted.history_days, read_history_days(request.body));
  CO_CHECK(for_admin(co_await request.layer.disks.create(request.call, wanted)));
  co_return disk_json(wanted.name, *request.tenant, wanted.history_days.value_or(request.layer.options().disk_history_days));
}

task<Result<object>> change_disk(DisksRequest& request) {
  CO_TRY(const auto days, read_history_days(request.body));
  if (!days) co_return Error(Errc::invalid, "\"historyDays\" is missing");
  CO_CHECK(for_admin(co_await request.layer.disks.set_history_days(request.call, *days)));
  co_return disk_json(request.names[1], *request.tenant, *days);
}

// --- Members ---

object member_list(boost::json::array members) {
  object out = document("MemberList");
  out["items"] = std::move(members);
  return out;
}

task<Result<object>> list_disk_members(DisksRequest& request) {
  const gateway::disk::Sharing sharing = request.sharing();
  CO_TRY(auto members, for_admin(co_await sharing.list(request.call)));
  co_return member_list(std::move(members));
}

task<Result<object>> change_disk_member(DisksRequest& request, objects::Role role) {
  gateway::disk::MemberRef member;
  CO_TRY(member.user, text_in(request.body, "user"));
  CO_TRY(member.group, text_in(request.body, "group"));
  CO_TRY(member.id, text_in(request.body, "id"));
  const gateway::disk::Sharing sharing = request.sharing();
  CO_TRY(auto members, for_admin(co_await sharing.set(request.call, std::move(member), role)));
  co_return member_list(std::move(members));
}

task<Result<object>> set_disk_member(DisksRequest& request) {
  CO_TRY(const std::string text, text_in(request.body, "role"));
  CO_TRY(const objects::Role role, for_admin(gateway::disk::parse_role(text)));
  co_return co_await change_disk_member(request, role);
}

task<Result<object>> remove_disk_member(DisksRequest& request) { return change_disk_member(request, objects::ROLE_NONE); }

// --- Trash ---

Error trash_error(const objects::Failure& failure, const std::string& path) {
  if (failure.code != &gateway::s3::kNoSuchKey) return disk_error(failure);
  return {Errc::not_found, fmt::format("'{}' is not in the trash", path)};
}

task<Result<object>> list_disk_trash(DisksRequest& request) {
  const objects::PageQuery query = request.page();
  CO_TRY(const objects::EntryPage page, for_admin(co_await request.layer.trees.trash(request.call, query)));
  co_return disk_page("TrashList", page.entries, page.next, trash_item_json);
}

task<Result<object>> restore_from_trash(DisksRequest& request) {
  CO_TRY(const std::string path, read_disk_path(request.body));
  if (path.empty()) co_return Error(Errc::invalid, "\"path\" must name a file or folder");
  CO_TRY(const std::string hex, text_in(request.body, "deletion"));
  const std::optional<std::string> deletion = hex.empty() ? std::nullopt : hex_decode(trim(hex));
  if (!hex.empty() && !deletion) co_return Error(Errc::invalid, "\"deletion\" must be the hexadecimal id of a deletion");
  const auto entry = co_await gateway::files::restore(request.layer, request.call, path, deletion);
  if (!entry) co_return trash_error(entry.error(), path);
  object out = document("Restored");
  out["path"] = entry->path();
  co_return out;
}

task<Result<object>> empty_disk_trash(DisksRequest& request) {
  CO_TRY(const std::string path, read_disk_path(request.body));
  const auto* const all = request.body.if_contains("all");
  const bool is_all = all != nullptr && all->is_bool() && all->get_bool();
  if (path.empty() != is_all) co_return Error(Errc::invalid, R"(specify the "path" of a file or folder, or "all": true)");
  const auto erased = co_await gateway::files::purge(request.layer, request.call, path);
  if (!erased) co_return trash_error(erased.error(), path);
  object out = document("Erased");
  out["versions"] = *erased;
  co_return out;
}

// --- Links ---

task<Result<object>> list_disk_links(DisksRequest& request) {
  const objects::PageQuery query = request.page();
  CO_TRY(const auto page, for_admin(co_await request.parts.links->list(request.call, query)));
  co_return disk_page("LinkList", page.links, page.next, share_link_json);
}

task<Result<object>> create_disk_link(DisksRequest& request) {
  CO_TRY(const auto wanted, read_new_link(request.body));
  const auto created = co_await request.parts.links->create(request.call, wanted);
  if (!created && created.error().code == &gateway::s3::kNoSuchKey) {
    co_return Error(Errc::not_found, fmt::format("there is no file or folder '{}'", wanted.node.path));
  }
  if (!created) co_return disk_error(created.error());
  object out = document("NewLink");
  out["url"] = created->url;
  for (auto& member : share_link_json(created->link)) out[member.key()] = std::move(member.value());
  co_return out;
}

object revoked_json(const std::string& id) {
  object out = document("Deleted");
  out["name"] = id;
  return out;
}

task<Result<object>> revoke_disk_link(DisksRequest& request) {
  CO_CHECK(for_admin(co_await request.parts.links->revoke(request.call, request.names[2])));
  co_return revoked_json(request.names[2]);
}

// --- Devices ---

task<Result<object>> list_tenant_devices(DisksRequest& request) {
  const auto& users = request.tenant->data().users;
  const iam::User* const only = request.names.size() > 1 ? users.find(request.names[1]) : nullptr;
  if (request.names.size() > 1 && only == nullptr) {
    co_return Error(Errc::not_found, fmt::format("there is no user named '{}'", request.names[1]));
  }
  object out = document("DeviceList");
  auto& items = out["items"].emplace_array();
  for (const auto& [name, user] : users.all()) {
    if (only != nullptr && user.get() != only) continue;
    for (const iam::AccessKey& key : user->keys()) {
      if (key.device()) items.push_back(device_json(key, *user, request.parts.directory->last_use(key.id()).us));
    }
  }
  co_return out;
}

task<Result<object>> revoke_tenant_device(DisksRequest& request) {
  const iam::Actor root(request.call.identity);
  CO_CHECK(co_await request.parts.accounts->delete_device(request.call.context, root, request.names[1], std::nullopt));
  co_return revoked_json(request.names[1]);
}

// --- Which request is which operation ---

struct DisksRoute {
  enum class About { devices, disks, one_disk };

  About about;
  std::string_view method;
  std::string_view path;  // after the prefix; '*' stands for one part
  task<Result<object>> (*run)(DisksRequest&);
  std::string_view members = {};  // that its body may have
};

constexpr std::array kDisksRoutes = {
    DisksRoute{DisksRoute::About::disks, "GET", "tenants/*/disks", list_tenant_disks},
    DisksRoute{DisksRoute::About::disks, "POST", "tenants/*/disks", create_tenant_disk, "name historyDays"},
    DisksRoute{DisksRoute::About::one_disk, "POST", "tenants/*/disks/*/change", change_disk, "historyDays"},
    DisksRoute{DisksRoute::About::one_disk, "GET", "tenants/*/disks/*/members", list_disk_members},
    DisksRoute{DisksRoute::About::one_disk, "POST", "tenants/*/disks/*/members", set_disk_member, "user group id role"},
    DisksRoute{DisksRoute::About::one_disk, "POST", "tenants/*/disks/*/members/remove", remove_disk_member, "user group id"},
    DisksRoute{DisksRoute::About::one_disk, "GET", "tenants/*/disks/*/trash", list_disk_trash},
    DisksRoute{DisksRoute::About::one_disk, "GET", "tenants/*/disks/*/trash/pages/*", list_disk_trash},
    DisksRoute{DisksRoute::About::one_disk, "POST", "tenants/*/disks/*/trash/restore", restore_from_trash, "path deletion"},
    DisksRoute{DisksRoute::About::one_disk, "POST", "tenants/*/disks/*/trash/empty", empty_disk_trash, "path all"},
    DisksRoute{DisksRoute::About::one_disk, "GET", "tenants/*/disks/*/links", list_disk_links},
    DisksRoute{DisksRoute::About::one_disk, "GET", "tenants/*/disks/*/links/pages/*", list_disk_links},
    DisksRoute{DisksRoute::About::one_disk, "POST", "tenants/*/disks/*/links", create_disk_link,
               "path access accessCode expires maxDownloads maxFiles maxBytes"},
    DisksRoute{DisksRoute::About::one_disk, "POST", "tenants/*/disks/*/links/*/revoke", revoke_disk_link},
    DisksRoute{DisksRoute::About::devices, "GET", "tenants/*/devices", list_tenant_devices},
    DisksRoute{DisksRoute::About::devices, "GET", "tenants/*/devices/users/*", list_tenant_devices},
    DisksRoute{DisksRoute::About::devices, "POST", "tenants/*/devices/*/revoke", revoke_tenant_device},
};

task<Result<void>> check_disks_level(metadata::Metadata& metadata, Context ctx) {
  const auto current = co_await metadata.cluster_state(ctx);
  if (!current && current.error().code != Errc::not_found) co_return current.error();
  if (current && current->state.level() >= metadata::kLevelDisks) co_return Result<void>();
  co_return Error(Errc::conflict, "disks need a finished upgrade: run `gabion admin upgrade finish`");
}

task<Result<object>> run_disks_route(const DisksApi::Parts& parts, const DisksRoute& route, Context ctx,
                                     std::vector<std::string> names, object body) {
  CO_CHECK(co_await check_disks_level(*parts.metadata, ctx));
  CO_CHECK(check_member_names(body, route.members));
  CO_TRY(const iam::TenantPtr tenant, co_await parts.accounts->tenant(ctx, names[0]));
  if (route.about != DisksRoute::About::devices && tenant->data().tenant.suspended()) {
    co_return Error(Errc::conflict, fmt::format("tenant {0} is suspended: run `gabion admin tenant resume {0}`", names[0]));
  }
  const bool of_disk = route.about == DisksRoute::About::one_disk;
  DiskCall call(*parts.layer, ctx, root_of_view(*tenant),
                objects::Step("AdministerDisks", route.method, of_disk ? names[1] : ""));
  if (of_disk) CO_CHECK(co_await open_disk(*parts.layer, *call, names[1]));
  DisksRequest request{parts, *parts.layer, tenant, std::move(names), std::move(body), *call};
  co_return co_await route.run(request);
}

}  // namespace

bool DisksApi::serves(std::string_view path) {
  if (!path.starts_with(kAdminPrefix)) return false;
  const auto parts = gabion::split(path.substr(kAdminPrefix.size()), '/');
  return parts.size() >= 3 && parts[0] == "tenants" && (parts[2] == "disks" || parts[2] == "devices");
}

task<Result<object>> DisksApi::answer(Context ctx, std::string method, std::string path, object body) {
  bool other_method = false;
  for (const DisksRoute& route : kDisksRoutes) {
    auto names = match_path(route.path, std::string_view(path).substr(kAdminPrefix.size()));
    if (!names) continue;
    other_method = route.method != method;
    if (!other_method) co_return co_await run_disks_route(parts_, route, ctx, *std::move(names), std::move(body));
  }
  if (other_method) co_return Error(Errc::invalid, fmt::format("method {} is not allowed for {}", method, path));
  co_return Error(Errc::not_found, fmt::format("there is no {}", path));
}

}  // namespace gabion::serve
