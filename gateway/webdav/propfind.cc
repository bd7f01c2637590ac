// PROPFIND and PROPPATCH.
#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "gateway/files/files.h"
#include "gateway/objects/page_memory.h"
#include "gateway/webdav/conditions.h"
#include "gateway/webdav/long_response.h"
#include "gateway/webdav/properties.h"
#include "gateway/webdav/share_names.h"

namespace gabion::gateway::webdav {
namespace {

constexpr std::size_t kListedPerPage = 500;
constexpr std::size_t kUnsentBytesMax = 128 * KiB;
constexpr std::uint64_t kPatchAttempts = 50;  // while other clients change the file or its properties
constexpr std::uint64_t kPatchPauseStepUs = 5'000;

// The response to a PROPFIND.
class Multistatus {
 public:
  Multistatus(Request& request, PropertyQuery query)
      : query_(std::move(query)), response_(request, std::string(kMultistatusStart), kUnsentBytesMax) {}

  const PropertyQuery& query() const { return query_; }
  bool shows_locks() const {
    return query_.kind == PropertyQuery::Kind::all ||
           std::ranges::any_of(query_.names, [](const XmlName& name) { return name.is_dav("lockdiscovery"); });
  }

  task<Outcome<>> add(const Description& subject) {
    append_description(response_.text(), subject, query_);
    return response_.flush_if_full();
  }

  task<Outcome<>> finish() { return response_.finish(kMultistatusEnd); }

 private:
  const PropertyQuery query_;
  LongResponse response_;
};

Description plain_folder(std::string href, std::string_view name, WallMicros modified) {
  Description out;
  out.href = std::move(href);
  out.name = name;
  out.modified = modified;
  return out;
}

// `entry` is the resource's own or that of a child, and must outlive the result. `base` is the resource's URL.
Description describe(const Resource& resource, std::string_view base, const objects::Entry& entry, bool with_locks,
                     WallMicros now) {
  const std::string& disk = resource.at.disk_in_urls();
  std::string_view path = entry.path();
  if (path.ends_with('/')) path.remove_suffix(1);
  const bool is_folder = path.empty() || entry.state().is_folder();
  Description out;
  out.name = path.empty() ? disk : entry.state().name();
  out.href = href_below(base, path == resource.at.path ? std::string_view() : out.name, is_folder);
  if (!is_folder) out.file = &entry.version();
  out.stored = stored_properties(entry.version());
  out.modified = modification_time(entry.version());
  out.lockable = true;
  if (!with_locks) return out;
  for (const Lock* lock : resource.locks.covering(path)) out.active_locks += active_lock(*lock, disk, now);
  return out;
}

// A listing is of use without the quota properties, so they are left out while the usage cannot be read.
task<std::optional<objects::Space>> find_space(const Service& service, const Request& request, const Multistatus& response) {
  if (!shows_space(response.query())) co_return std::nullopt;
  const auto space = co_await service.layer.disks.space(request);
  co_return space ? *space : std::nullopt;
}

// The root has no row that could note the changes of its children.
task<Outcome<WallMicros>> time_of_root(const Service& service, const Request& request) {
  const auto changed = co_await service.layer.trees.last_change(request);
  if (!changed && changed.error().code != &s3::kAccessDenied) co_return changed.error();
  co_return changed && *changed != 0 ? *changed : WallMicros{request.bucket.record.created_us()};
}

task<Outcome<>> list_above_disks(const Service& service, Request& request, Depth depth, Multistatus& response) {
  if (depth == Depth::infinity) co_return Failure(kInfiniteDepth);
  CO_TRY(const auto disks, co_await service.layer.disks.sign_in(request));
  const WallMicros now = service.layer.clock().wall();
  const std::string base = requested_href(request.head);
  const bool is_top = is_server_root(request.head.path());
  const std::string_view mount = kMountPath.substr(1);
  Description own = plain_folder(href_below(base, "", true), is_top ? "" : mount, now);
  own.space = co_await find_space(service, request, response);
  CO_CHECK(co_await response.add(own));
  if (depth == Depth::zero) co_return Outcome<>();
  if (is_top) co_return co_await response.add(plain_folder(href_below(base, mount, true), mount, now));
  const std::vector<std::string> names = service.share_names.assign(request, disks);
  // Finder shows addresses instead of display names. A program that copies all disks must not see a new title as a new disk.
  const bool is_finder = request.head.get("user-agent").starts_with("WebDAVFS");
  for (std::size_t i = 0; i < disks.size(); ++i) {
    const std::string& segment = disks[i].share || is_finder ? names[i] : disks[i].name;
    Description root = plain_folder(href_below(base, segment, true), names[i], disks[i].record.created_us());
    root.lockable = true;
    CO_CHECK(co_await response.add(root));
  }
  co_return Outcome<>();
}

task<Outcome<>> list_in_disk(const Service& service, Request& request, Depth depth, Multistatus& response) {
  CO_TRY(const Resource resource, co_await look_up(service, request, request.location));
  if (!resource.entry) co_return Failure(kNotFound);
  if (resource.is_folder() && depth == Depth::infinity) co_return Failure(kInfiniteDepth);
  CO_CHECK(co_await check_conditions(service, request, resource));
  const WallMicros now = service.layer.clock().wall();
  const bool with_locks = response.shows_locks();
  const std::string base = requested_href(request.head);
  const std::optional<objects::Space> space = co_await find_space(service, request, response);
  Description own = describe(resource, base, *resource.entry, with_locks, now);
  own.space = space;
  if (resource.at.path.empty()) {
    CO_TRY(own.modified, co_await time_of_root(service, request));
  }
  CO_CHECK(co_await response.add(own));
  if (!resource.is_folder() || depth == Depth::zero) co_return Outcome<>();
  const auto folder = objects::NodeRef::by_path(resource.key());
  objects::PageQuery query("", kListedPerPage);
  do {
    CO_TRY(objects::EntryPage page, co_await service.layer.trees.children(request, folder, query));
    for (const objects::Entry& entry : page.entries) {
      Description child = describe(resource, base, entry, with_locks, now);
      if (entry.state().is_folder()) child.space = space;
      CO_CHECK(co_await response.add(child));
    }
    query.token = std::move(page.next);
  } while (!query.token.empty());
  co_return Outcome<>();
}

// Returns the DAV:response element.
task<Outcome<std::string>> patch_once(const Service& service, const Request& request,
                                      const std::vector<PropertyUpdate>& updates) {
  CO_TRY(Resource resource, co_await look_up(service, request, request.location));
  if (!resource.entry) co_return Failure(kNotFound);
  CO_CHECK(co_await authorize(service, request, "s3:PutObject", resource.key()));
  CO_CHECK(co_await check_conditions(service, request, resource));
  CO_CHECK(check_locks(request, resource, Effect::change));
  StoredProperties properties = stored_properties(resource.entry->version());
  const std::string href = href_below(requested_href(request.head), "", resource.is_folder());
  Patched patched = patch_properties(resource.at.path.empty() ? nullptr : &properties, updates, href);
  if (!patched.applied) co_return std::move(patched.response);
  const std::string key = resource.key();
  if (resource.entry->version().delete_marker()) {
    CO_CHECK(co_await files::make_explicit(service.layer, request, key));
    // Another request may have made it explicit first, and given it properties.
    co_return Failure(objects::kChangedMeanwhile);
  }
  CO_CHECK(co_await save_properties(service, request, key, resource.entry->version(), properties, patched.mtime_ns));
  co_return std::move(patched.response);
}

}  // namespace

task<Outcome<>> propfind(const Service& service, Request& request) {
  CO_TRY(const Depth depth, parse_depth(request.head.get("depth")));
  CO_TRY(const std::string body, co_await request.read_xml());
  CO_TRY(PropertyQuery query, parse_propfind(body));
  Multistatus response(request, std::move(query));
  const auto list = request.location.disk.empty() ? &list_above_disks : &list_in_disk;
  CO_CHECK(co_await list(service, request, depth, response));
  co_return co_await response.finish();
}

task<Outcome<>> proppatch(const Service& service, Request& request) {
  CO_TRY(const std::string body, co_await request.read_xml());
  CO_TRY(const auto updates, parse_proppatch(body));
  co_return co_await apply_proppatch(service, request, updates);
}

task<Outcome<>> apply_proppatch(const Service& service, Request& request, const std::vector<PropertyUpdate>& updates) {
  std::size_t response_bytes = 0;
  for (const PropertyUpdate& update : updates) response_bytes += objects::memory_of(update.name.space + update.name.local);
  http::ResponseHold hold(request.exchange.response_account());
  CO_CHECK(co_await objects::reserve_for_response(request, hold, response_bytes));
  for (std::uint64_t attempt = 1;; ++attempt) {
    const auto response = co_await patch_once(service, request, updates);
    if (response)
      co_return co_await request.respond_xml(207, fmt::format("{}{}{}", kMultistatusStart, *response, kMultistatusEnd));
    const s3::ErrorCode* code = response.error().code;
    const bool is_replaced = code == &objects::kChangedMeanwhile || code == &objects::kStaleRevision;
    if (!is_replaced || attempt == kPatchAttempts) co_return response.error();
    co_await service.layer.clock().sleep(std::chrono::microseconds(service.layer.rng().below(attempt * kPatchPauseStepUs)));
  }
}

}  // namespace gabion::gateway::webdav
