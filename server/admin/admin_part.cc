#include "server/admin/admin_part.h"

#include <fmt/format.h>

#include "common/reasons.h"
#include "server/admin/admin_api.h"

namespace gabion::serve {

void AdminParts::add(AdminRoutes routes) {
  if (routes.empty()) return;
  const std::string_view first = routes.front().operation.path;
  const std::lock_guard lock(mutex_);
  routes_.emplace(first, std::move(routes));
}

void AdminParts::add(AdminPart& part) {
  add(part.routes());
  const std::lock_guard lock(mutex_);
  parts_.push_back(&part);
}

std::vector<AdminPart*> AdminParts::all() const {
  const std::lock_guard lock(mutex_);
  return parts_;
}

Result<AdminParts::Found> AdminParts::find(Context ctx, const AdminRequest& request, Callers caller) const {
  const std::lock_guard lock(mutex_);
  bool has_other_method = false;
  for (const auto& [first, routes] : routes_) {
    for (const AdminRoute& route : routes) {
      const auto names = match_route(route.operation.path, request.path);
      if (!names || (route.rules.callers != Callers::all && route.rules.callers != caller)) continue;
      has_other_method = route.operation.method != request.method;
      if (has_other_method) continue;
      boost::system::error_code code;
      const auto body = request.body.empty() ? boost::json::object() : boost::json::parse(request.body, code);
      if (code || !body.is_object()) return Error(Errc::invalid, "the body is not a JSON object");
      return Found{&route, {ctx, request, names->empty() ? std::string() : names->front(), *names, body.get_object()}};
    }
  }
  if (has_other_method) return Error(Errc::invalid, fmt::format("method {} is not allowed for {}", request.method, request.path));
  return Error(Errc::not_found, fmt::format("there is no {}", request.path), {.reason = std::string(kUnknownRoute)});
}

std::vector<AdminOperation> AdminParts::operations() const {
  const std::lock_guard lock(mutex_);
  std::vector<AdminOperation> out;
  for (const auto& [first, routes] : routes_) {
    for (const AdminRoute& route : routes) out.push_back(route.operation);
  }
  return out;
}

task<void> AdminParts::report(Context ctx, ClusterView& view) const {
  for (AdminPart* part : all()) {
    const auto reported = co_await part->report(ctx, view);
    if (reported) continue;
    view.reported.push_back({Health::warn, "STATUS_INCOMPLETE",
                             "a part of the status cannot be read: " + reported.error().message, "", "", Ends::by_itself});
  }
}

task<Result<boost::json::object>> AdminParts::receipt_members(Context ctx, const gateway::data::Destruction& what) const {
  boost::json::object members;
  for (AdminPart* part : all()) CO_CHECK(co_await part->add_to_receipt(ctx, what, members));
  co_return members;
}

task<Result<bool>> AdminParts::acknowledge(Context ctx, std::string code) const {
  bool any = false;
  for (AdminPart* part : all()) {
    CO_TRY(const bool ended, co_await part->acknowledge(ctx, code));
    any = any || ended;
  }
  co_return any;
}

task<Result<void>> AdminParts::reseal(Context ctx) const {
  for (AdminPart* part : all()) CO_CHECK(co_await part->reseal(ctx));
  co_return Result<void>();
}

}  // namespace gabion::serve
