#include "gateway/swift/routes.h"

namespace gabion::gateway::swift {
namespace {

using usage::RequestKind;

// Listings cost what writes do, as in S3.
constexpr Route kRoutes[] = {
    {"GetInfo", Resource::info, "GET", RequestKind::free, &get_info},
    {"HeadInfo", Resource::info, "HEAD", RequestKind::free, &get_info},
    {"OptionsInfo", Resource::info, "OPTIONS", RequestKind::free, &get_info},
    {"ListContainers", Resource::account, "GET", RequestKind::write, &get_account},
    {"HeadAccount", Resource::account, "HEAD", RequestKind::read, &get_account},
    {"PostAccount", Resource::account, "POST", RequestKind::write, &post_account},
    {"PutAccount", Resource::account, "PUT", RequestKind::write, &put_account},
    {"DeleteAccount", Resource::account, "DELETE", RequestKind::erase, &delete_account},
    {"ListObjects", Resource::container, "GET", RequestKind::write, &get_container},
    {"HeadContainer", Resource::container, "HEAD", RequestKind::read, &get_container},
    {"PutContainer", Resource::container, "PUT", RequestKind::write, &put_container},
    {"PostContainer", Resource::container, "POST", RequestKind::write, &post_container},
    {"DeleteContainer", Resource::container, "DELETE", RequestKind::erase, &delete_container},
    {"GetObject", Resource::object, "GET", RequestKind::read, &get_object},
    {"HeadObject", Resource::object, "HEAD", RequestKind::read, &get_object},
    {"PutObject", Resource::object, "PUT", RequestKind::write, &put_object},
    {"CopyObject", Resource::object, "COPY", RequestKind::write, &copy_object},
    {"PostObject", Resource::object, "POST", RequestKind::write, &post_object},
    {"DeleteObject", Resource::object, "DELETE", RequestKind::erase, &delete_object},
};

Resource resource_of(const Target& target) {
  if (!target.object.empty()) return Resource::object;
  if (!target.container.empty()) return Resource::container;
  return target.account.empty() ? Resource::info : Resource::account;
}

}  // namespace

std::span<const Route> routes() { return kRoutes; }

Outcome<const Route*> find_route(Request& request) {
  const Resource resource = resource_of(request.target);
  std::string_view method = request.head.method;
  if (resource == Resource::object && method == "PUT" && !request.head.get("x-copy-from").empty()) method = "COPY";
  for (const Route& route : kRoutes) {
    if (route.resource == resource && route.method == method) return &route;
  }
  std::string allowed;
  for (const Route& route : kRoutes) {
    if (route.resource == resource && route.method != "OPTIONS") allowed.append(route.method).append(", ");
  }
  request.exchange.set_header("Allow", allowed.append("OPTIONS"));
  return Failure(kNotAllowed);
}

}  // namespace gabion::gateway::swift
