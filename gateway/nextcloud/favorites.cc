// PROPPATCH, which marks a favorite. That is the user's own, so it needs no right to write the file.
#include <algorithm>
#include <utility>

#include "common/text.h"
#include "gateway/favorites/own_favorites.h"
#include "gateway/nextcloud/multistatus.h"
#include "gateway/nextcloud/routes.h"

namespace gabion::gateway::nextcloud {

task<Outcome<>> patch_path(const Service& service, Request& request) {
  CO_TRY(const std::string body, co_await request.read_xml());
  CO_TRY(const auto updates, webdav::parse_proppatch(body));
  const webdav::XmlName favorite{std::string(kOwnCloudSpace), "favorite"};
  if (std::ranges::count(updates, favorite, &webdav::PropertyUpdate::name) == 0) {
    co_return co_await webdav::apply_proppatch(service.webdav, request, updates);
  }
  if (updates.size() != 1) co_return webdav::bad_request("Change oc:favorite in a request of its own.");
  const auto ref = objects::NodeRef::by_path(request.location.path);
  CO_TRY(const objects::Entry entry, co_await service.layer.trees.find(request, ref));
  const std::string& node = entry.state().node();
  if (node.empty()) co_return Failure(webdav::kForbidden, "A whole disk or shared folder cannot be a favorite.");
  const favorites::OwnFavorites own(service.layer, service.favorites, request);
  const std::string_view value = trim(updates.front().text);
  auto changing = value == "1" || value == "true" ? own.add(node) : own.remove(node);
  CO_CHECK(co_await std::move(changing));
  const webdav::PropertyQuery all;
  Multistatus response(request, all);
  const std::string href = webdav::href_below(webdav::requested_href(request.head), "", entry.state().is_folder());
  const Properties changed{{"oc:favorite", ""}};
  CO_CHECK(co_await response.add(href, changed));
  co_return co_await response.finish();
}

}  // namespace gabion::gateway::nextcloud
