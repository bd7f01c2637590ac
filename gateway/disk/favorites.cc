// The routes of a user's favorites. Only node ids are stored, and each is looked up with the caller's rights of the moment.
#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "gateway/disk/marks.h"
#include "gateway/disk/routes.h"
#include "gateway/favorites/store.h"
#include "gateway/links/links.h"
#include "gateway/links/service.h"

namespace gabion::gateway::disk {
namespace {

constexpr int kFavoritesMax = 500;
constexpr s3::ErrorCode kTooManyFavorites{"TooManyFavorites", 409,
                                          "A user can have at most 500 favorites on a disk. Remove some."};

// The caller's record without nodes.
Outcome<favorites::Record> empty_favorites(const Service& service, const Request& request) {
  const iam::Identity& who = *request.identity;
  if (service.layer.disks.role(request) == objects::ROLE_NONE) return Failure(s3::kAccessDenied);
  if (who.kind == iam::Identity::Kind::role || who.kind == iam::Identity::Kind::federated) {
    return Failure(s3::kAccessDenied, "Favorites belong to a user. Roles and federated users have none.");
  }
  favorites::Record out;
  out.set_bucket(request.bucket.record.id());
  out.set_disk(request.bucket.record.name());
  out.set_opened_as(objects::BucketRef::parse(request.disk).name);
  out.set_tenant(who.tenant);
  out.set_user(who.id);
  return out;
}

// Without those that are deleted or hidden from the caller.
task<Outcome<std::vector<objects::Entry>>> find_favorites(const Service& service, const Request& request,
                                                          const favorites::Record& record) {
  std::vector<objects::Entry> out;
  for (const std::string& node : record.nodes()) {
    const auto ref = objects::NodeRef::by_id(node);
    auto found = co_await service.layer.trees.find(request, ref);
    if (!found && found.error().code->status >= 500) co_return found.error();
    if (found) out.push_back(*std::move(found));
  }
  co_return out;
}

void drop_favorites(favorites::Record& record, const std::set<std::string>& dropped) {
  auto& nodes = *record.mutable_nodes();
  nodes.erase(std::remove_if(nodes.begin(), nodes.end(), [&](const std::string& node) { return dropped.contains(node); }),
              nodes.end());
}

}  // namespace

task<Outcome<favorites::Record>> read_favorites(const Service& service, const Request& request) {
  CO_TRY(favorites::Record empty, empty_favorites(service, request));
  auto stored = co_await service.favorites.read(request.context, favorites::page_of(empty));
  if (stored) co_return *std::move(stored);
  if (stored.error().code != Errc::not_found) co_return objects::failure(request, stored.error());
  co_return empty;
}

task<Outcome<>> update_favorites(const Service& service, const Request& request, favorites::Store::Edit edit) {
  CO_TRY(favorites::Record empty, empty_favorites(service, request));
  if (!service.links.service().settings.rights_level_reached()) {
    co_return Failure(links::kUpgradeNeeded, "Favorites need a finished upgrade: run \"gabion admin upgrade finish\".");
  }
  const auto updated = co_await service.favorites.update(request.context, std::move(empty), std::move(edit));
  if (!updated) co_return objects::failure(request, updated.error());
  co_return Outcome<>();
}

task<Outcome<>> list_favorites(const Service& service, Request& request) {
  CO_TRY(const favorites::Record record, co_await read_favorites(service, request));
  CO_TRY(const auto found, co_await find_favorites(service, request, record));
  Marks marks(service, request);
  CO_CHECK(co_await marks.load());
  json::object body;
  json::array& entries = body["entries"].emplace_array();
  for (const objects::Entry& entry : found) entries.push_back(co_await marks.describe(entry));
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> add_favorite(const Service& service, Request& request) {
  CO_TRY(const favorites::Record before, co_await read_favorites(service, request));
  CO_TRY(const auto ref, request.node_ref());
  CO_TRY(const objects::Entry entry, co_await service.layer.trees.find(request, ref));
  request.subject = entry.path();
  const std::string& node = entry.state().node();
  if (node.empty()) co_return invalid("'node' or 'path' must name a file or folder below the root.");
  // A favorite in the trash is kept for its restore, until its place is needed.
  std::set<std::string> missing;
  if (before.nodes_size() >= kFavoritesMax) {
    missing.insert(before.nodes().begin(), before.nodes().end());
    CO_TRY(const auto found, co_await find_favorites(service, request, before));
    for (const objects::Entry& live : found) missing.erase(live.state().node());
  }
  bool is_stored = false;
  const favorites::Store::Edit add = [&](favorites::Record& record) {
    is_stored = std::find(record.nodes().begin(), record.nodes().end(), node) != record.nodes().end();
    if (is_stored) return;
    drop_favorites(record, missing);
    is_stored = record.nodes_size() < kFavoritesMax;
    if (is_stored) record.add_nodes(node);
  };
  CO_CHECK(co_await update_favorites(service, request, add));
  if (!is_stored) co_return Failure(kTooManyFavorites);
  co_return co_await request.respond(json::object());
}

task<Outcome<>> delete_favorite(const Service& service, Request& request) {
  CO_TRY(const std::string text, request.required("node"));
  CO_TRY(const std::string node, read_node_id("node", text));
  const favorites::Store::Edit drop = [&](favorites::Record& record) { drop_favorites(record, {node}); };
  CO_CHECK(co_await update_favorites(service, request, drop));
  co_return co_await request.respond(json::object());
}

}  // namespace gabion::gateway::disk
