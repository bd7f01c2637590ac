#include "gateway/webdav/methods.h"

#include <algorithm>
#include <string>

namespace gabion::gateway::webdav {
namespace {

using usage::RequestKind;

// Listings cost what writes do, as in S3.
constexpr Method kMethods[] = {
    {"OPTIONS", RequestKind::free, false, &options},
    {"GET", RequestKind::read, false, &get},
    {"HEAD", RequestKind::read, false, &get},
    {"PROPFIND", RequestKind::write, false, &propfind},
    {"PROPPATCH", RequestKind::write, true, &proppatch},
    {"PUT", RequestKind::write, true, &put},
    {"MKCOL", RequestKind::write, true, &make_collection},
    {"DELETE", RequestKind::erase, true, &delete_resource},
    {"COPY", RequestKind::write, true, &copy_or_move},
    {"MOVE", RequestKind::write, true, &copy_or_move},
    {"LOCK", RequestKind::write, true, &lock_resource},
    {"UNLOCK", RequestKind::write, true, &unlock_resource},
};

std::string method_names(std::string_view except) {
  std::string names;
  for (const Method& method : kMethods) {
    if (method.name != except) names.append(names.empty() ? "" : ", ").append(method.name);
  }
  return names;
}

}  // namespace

std::span<const Method> methods() { return kMethods; }

const Method* find_method(std::string_view name) {
  const Method* found = std::ranges::find(kMethods, name, &Method::name);
  return found == std::end(kMethods) ? nullptr : found;
}

Failure not_allowed(Request& request, std::string_view message) {
  request.exchange.set_header("Allow", method_names(request.head.method));
  return {s3::kMethodNotAllowed, std::string(message)};
}

// The same everywhere: clients decide by the answer for the top of a mount whether they can write anywhere below it.
task<Outcome<>> options(const Service& /*service*/, Request& request) {
  request.exchange.set_header("Allow", method_names({}));
  request.exchange.set_header("DAV", "1, 2");
  request.exchange.set_header("MS-Author-Via", "DAV");
  return request.respond_empty(200);
}

task<Outcome<>> preflight(const Service& service, Request& request) {
  request.exchange.set_header("Access-Control-Allow-Methods", method_names({}));
  if (const std::string* names = request.head.find("access-control-request-headers")) {
    request.exchange.set_header("Access-Control-Allow-Headers", http::sanitize_header_value(*names));
  }
  request.exchange.set_header("Access-Control-Max-Age", "3600");
  return options(service, request);
}

}  // namespace gabion::gateway::webdav
