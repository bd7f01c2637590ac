// One operation of the admin API. The routing tables are made of them, and openapi.h describes the same tables. Pure.
#pragma once

#include <fmt/format.h>

#include <string>
#include <string_view>
#include <vector>

#include "common/older_peers.h"
#include "common/result.h"
#include "server/admin/json_texts.h"
#include "server/admin/paths.h"
#include "server/admin/schema.h"

namespace gabion::serve {

struct AdminOperation {
  using Schema = boost::json::object (*)(boost::json::object& components);

  std::string_view method;
  std::string_view path;  // after kAdminPrefix; "{name}" stands for one segment
  std::string_view id = {};
  std::string_view summary = {};
  Schema response = nullptr;  // nullptr: only nodes call it, and it is not described
  Schema body = nullptr;
  std::vector<std::string> (*body_members)() = nullptr;
};

// For routes at which an ignored member would widen the request.
inline Result<void> check_body(const AdminOperation& operation, const boost::json::object& body) {
  return check_member_names(body, operation.body_members == nullptr ? std::vector<std::string>() : operation.body_members());
}

template <class Response>
constexpr AdminOperation http_get(std::string_view path, std::string_view id, std::string_view summary) {
  return {"GET", path, id, summary, doc::response_schema<Response>};
}

template <class Response, class Body = void>
constexpr AdminOperation http_post(std::string_view path, std::string_view id, std::string_view summary) {
  if constexpr (std::is_void_v<Body>) {
    return {"POST", path, id, summary, doc::response_schema<Response>};
  } else {
    return {"POST", path, id, summary, doc::response_schema<Response>, doc::schema_of<Body>, doc::member_names<Body>};
  }
}

inline Error unknown_route(std::string_view path) {
  return {Errc::not_found, fmt::format("there is no {}", path), {.reason = std::string(kUnknownRoute)}};
}

template <class Route>
struct FoundRoute {
  const Route* route = nullptr;
  std::vector<std::string> names;  // the segments that the path leaves open, decoded
};

// Among routes with a member `operation`. not_found: no such path; invalid: the path has other methods.
template <class Routes, class Route = typename Routes::value_type>
Result<FoundRoute<Route>> find_route(const Routes& routes, std::string_view method, std::string_view path) {
  bool other_method = false;
  for (const Route& route : routes) {
    if (!path.starts_with(kAdminPrefix)) break;
    auto names = match_path(route.operation.path, path.substr(kAdminPrefix.size()));
    if (!names) continue;
    if (route.operation.method == method) return FoundRoute<Route>{&route, *std::move(names)};
    other_method = true;
  }
  if (other_method) return Error(Errc::invalid, fmt::format("method {} is not allowed for {}", method, path));
  return unknown_route(path);
}

template <class Routes>
std::vector<AdminOperation> operations_of(const Routes& routes) {
  std::vector<AdminOperation> out;
  out.reserve(routes.size());
  for (const auto& route : routes) out.push_back(route.operation);
  return out;
}

}  // namespace gabion::serve
