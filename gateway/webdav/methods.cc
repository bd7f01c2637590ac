#include "gateway/webdav/methods.h"

#include <algorithm>
#include <string>

namespace gabion::gateway::webdav {
namespace {

using usage::RequestKind;

// Clients send PROPFIND where S3 clients send HEAD, so it costs what reads do.
constexpr Method kMethods[] = {
    {"OPTIONS", RequestKind::free, false, &options},
    {"GET", RequestKind::read, false, &get},
    {"HEAD", RequestKind::read, false, &get},
    {"PROPFIND", RequestKind::read, false, &propfind},
    {"PROPPATCH", RequestKind::write, true, &proppatch},
    {"PUT", RequestKind::write, true, &put},
    {"MKCOL", RequestKind::write, true, &make_collection},
    {"DELETE", RequestKind::erase, true, &delete_resource},
    {"COPY", RequestKind::write, true, &copy_or_move},
    {"MOVE", RequestKind::write, true, &copy_or_move},
    {"LOCK", RequestKind::write, true, &lock_resource},
    {"UNLOCK", RequestKind::write, true, &unlock_resource},
};

void set_allow(Request& request, std::string_view except) {
  std::string names;
  for (const Method& method : kMethods) {
    if (method.name != except) names.append(names.empty() ? "" : ", ").append(method.name);
  }
  request.exchange.set_header("Allow", names);
}

}  // namespace

std::span<const Method> methods() { return kMethods; }

const Method* find_method(std::string_view name) {
  const Method* found = std::ranges::find(kMethods, name, &Method::name);
  return found == std::end(kMethods) ? nullptr : found;
}

Failure not_allowed(Request& request, std::string_view message) {
  set_allow(request, request.head.method);
  return {s3::kMethodNotAllowed, std::string(message)};
}

// The same everywhere: clients decide by the answer for the top of a mount whether they can write anywhere below it.
task<Outcome<>> options(const Service& /*service*/, Request& request) {
  set_allow(request, {});
  request.exchange.set_header("DAV", "1, 2");
  request.exchange.set_header("MS-Author-Via", "DAV");
  return request.respond_empty(200);
}

}  // namespace gabion::gateway::webdav
