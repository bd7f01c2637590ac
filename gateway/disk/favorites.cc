// The routes of a user's favorites.
#include <utility>

#include "gateway/disk/marks.h"
#include "gateway/disk/routes.h"
#include "gateway/favorites/own_favorites.h"

namespace gabion::gateway::disk {

task<Outcome<>> list_favorites(const Service& service, Request& request) {
  const favorites::OwnFavorites own(service.layer, service.favorites, request);
  CO_TRY(const auto found, co_await own.list());
  Marks marks(service, request);
  CO_CHECK(co_await marks.load());
  json::object body;
  json::array& entries = body["entries"].emplace_array();
  for (const objects::Entry& entry : found) entries.push_back(co_await marks.describe(entry));
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> add_favorite(const Service& service, Request& request) {
  CO_TRY(const auto ref, request.node_ref());
  CO_TRY(const objects::Entry entry, co_await service.layer.trees.find(request, ref));
  request.subject = entry.path();
  if (entry.state().node().empty()) co_return invalid("'node' or 'path' must name a file or folder below the root.");
  const favorites::OwnFavorites own(service.layer, service.favorites, request);
  CO_CHECK(co_await own.add(entry.state().node()));
  co_return co_await request.respond(json::object());
}

task<Outcome<>> delete_favorite(const Service& service, Request& request) {
  CO_TRY(const std::string text, request.required("node"));
  CO_TRY(const std::string node, read_node_id("node", text));
  const favorites::OwnFavorites own(service.layer, service.favorites, request);
  CO_CHECK(co_await own.remove(node));
  co_return co_await request.respond(json::object());
}

}  // namespace gabion::gateway::disk
