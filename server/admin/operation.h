// One operation of the admin API, and the route that serves it. AdminParts has the table of all routes, from which requests are
// answered and the OpenAPI description is made.
#pragma once

#include <array>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/context.h"
#include "common/result.h"
#include "common/task.h"
#include "server/admin/item_stream.h"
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
  Schema response = nullptr;  // nullptr: it is not described
  Schema body = nullptr;
  std::vector<std::string> (*body_members)() = nullptr;
};

inline Result<void> check_body(const AdminOperation& operation, const boost::json::object& body) {
  return check_member_names(body, operation.body_members == nullptr ? std::vector<std::string>() : operation.body_members());
}

// match_path() for the whole path of a request.
inline std::optional<std::vector<std::string>> match_route(std::string_view pattern, std::string_view path) {
  return path.starts_with(kAdminPrefix) ? match_path(pattern, path.substr(kAdminPrefix.size())) : std::nullopt;
}

struct AdminRequest;

// What a handler gets. A subject derives from it to add what its handlers need.
struct AdminCall {
  Context ctx;
  const AdminRequest& sent;                      // outlives the handler
  std::string name;                              // the first of `names`, or empty
  std::vector<std::string> names;                // the segments that the path leaves open, decoded
  boost::json::object body;                      // empty where there was none
  std::unique_ptr<ItemStream>* items = nullptr;  // a handler may set it, in place of the "items" of its response
};

using AdminResult = task<Result<boost::json::object>>;

// Clients come through AdminFront, which decides on their rights. Other nodes come through the cluster port.
enum class Callers { all, clients, nodes };

struct RouteRules {
  Callers callers = Callers::all;
  bool at_leader = false;  // a client's request goes on to the leader
  bool is_strict = false;  // rejects unknown members, because ignoring one would widen the request
};

struct AdminRoute {
  AdminOperation operation;
  std::function<AdminResult(AdminCall)> run;
  RouteRules rules = {};
};
using AdminRoutes = std::vector<AdminRoute>;

// For static rows with a member `operation`. A request is answered by `run(row, call)`.
template <class Rows, class Run>
AdminRoutes bind_routes(const Rows& rows, RouteRules rules, Run run) {
  AdminRoutes out;
  out.reserve(rows.size());
  for (const auto& row : rows) {
    out.push_back({row.operation, [&row, run](AdminCall call) { return run(row, std::move(call)); }, rules});
  }
  return out;
}

template <class Call>
struct RouteTo {
  AdminOperation operation;
  AdminResult (*run)(Call&);

  AdminResult answer(Call call) const { co_return co_await run(call); }
};

template <class Request>
Result<Request> read_request(const boost::json::object& body) {
  Request request;
  doc::Reader reader(doc::Reading::request);
  if (!reader.read_members(body, request)) return Error(Errc::invalid, '"' + reader.member + "\" must be " + reader.wanted);
  return request;
}

template <auto kHandler, class Response, class Request, class Call>
AdminResult run_typed(Call& call) {
  if constexpr (std::is_same_v<Request, doc::NoBody>) {
    CO_TRY(const Response response, co_await kHandler(call));
    co_return doc::write(response);
  } else {
    CO_TRY(Request request, read_request<Request>(call.body));
    if constexpr (std::is_same_v<decltype(kHandler(call, request)), AdminResult>) {
      co_return co_await kHandler(call, std::move(request));
    } else {
      CO_TRY(const Response response, co_await kHandler(call, std::move(request)));
      co_return doc::write(response);
    }
  }
}

template <class Response, class Request>
constexpr AdminOperation operation_of(const doc::Operation<Response, Request>& typed) {
  AdminOperation operation{typed.method, typed.path, typed.id, typed.summary, doc::response_schema<Response>};
  if constexpr (!std::is_same_v<Request, doc::NoBody>) {
    operation.body = doc::schema_of<Request>;
    operation.body_members = doc::member_names<Request>;
  }
  return operation;
}

// The handler takes the call, and the request if the operation has one. It returns the response, or JSON if that may
// be another node's answer.
template <class Call, auto kHandler, class Response, class Request>
constexpr RouteTo<Call> route_to(const doc::Operation<Response, Request>& typed) {
  return {operation_of(typed), run_typed<kHandler, Response, Request, Call>};
}

// A handler gets `Call{call, needs...}`. The needs must outlive the routes.
template <class Call, std::size_t kCount, class... Needs>
AdminRoutes routes_with(const std::array<RouteTo<Call>, kCount>& rows, RouteRules rules, Needs&... needs) {
  return bind_routes(rows, rules,
                     [&needs...](const RouteTo<Call>& row, AdminCall call) { return row.answer({std::move(call), needs...}); });
}

}  // namespace gabion::serve
