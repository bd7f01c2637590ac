#include "server/admin/admin_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/encoding.h"
#include "common/reasons.h"
#include "common/text.h"
#include "server/admin/admin_part.h"
#include "server/admin/json_texts.h"
#include "server/config/permission_advice.h"

namespace gabion::serve {
namespace {

using boost::json::object;

AdminAnswer answer_with(object body) {
  AdminAnswer answer;
  answer.body = boost::json::serialize(body);
  // Paths of requests and of drives need not be UTF-8, which JSON must be.
  if (!is_valid_utf8(answer.body)) {
    std::replace_if(answer.body.begin(), answer.body.end(), [](char c) { return static_cast<unsigned char>(c) >= 0x80; }, '?');
  }
  return answer;
}

Result<void> check_dry_run(const AdminOperation& operation, const object& body) {
  if (operation.body_members != nullptr && std::ranges::count(operation.body_members(), "dryRun") != 0) return {};
  for (const auto& member : body) {
    const bool is_off = member.value().is_bool() && !member.value().get_bool();
    if (is_off || !to_lower(member.key()).starts_with("dry")) continue;
    return Error(Errc::invalid, "this request has no dry run, so nothing was done");
  }
  return {};
}

boost::json::array ignored_members(const AdminOperation& operation, const object& body) {
  boost::json::array ignored;
  if (operation.response == nullptr || body.empty()) return ignored;
  const auto known = operation.body_members == nullptr ? std::vector<std::string>() : operation.body_members();
  for (const auto& member : body) {
    if (std::ranges::count(known, std::string_view(member.key())) == 0) ignored.emplace_back(member.key());
  }
  return ignored;
}

// An error in the first piece still gets its status.
task<AdminAnswer> begin_stream(std::shared_ptr<StreamedBody> body) {
  auto first = co_await body->next();
  if (!first) co_return admin_error(first.error());
  AdminAnswer answer;
  answer.body = *std::move(first);
  if (!body->ended()) answer.rest = std::move(body);
  co_return answer;
}

task<AdminAnswer> run_route(AdminParts::Found found, Executor reports) {
  if (found.route->rules.is_strict) {
    const auto checked = check_body(found.route->operation, found.call.body);
    if (!checked) co_return admin_error(checked.error());
  }
  boost::json::array ignored = ignored_members(found.route->operation, found.call.body);
  std::unique_ptr<ItemStream> items;
  found.call.items = &items;
  auto done = co_await found.route->run(std::move(found.call));
  if (!done) co_return admin_error(done.error());
  if (!ignored.empty()) (*done)["ignoredFields"] = std::move(ignored);
  if (!items) co_return answer_with(*std::move(done));
  co_return co_await begin_stream(std::make_shared<StreamedBody>(*std::move(done), std::move(items), std::move(reports)));
}

struct Named {
  std::string_view code;
  int status;
};

Named named(Errc code) {
  switch (code) {
    case Errc::invalid:
    case Errc::too_large: return {"invalid", 400};
    case Errc::not_found: return {"not_found", 404};
    case Errc::denied: return {"refused", 409};
    case Errc::conflict:
    case Errc::already_exists: return {"conflict", 409};
    case Errc::deadline:
    case Errc::unknown_outcome: return {"unknown_outcome", 504};
    case Errc::internal:
    case Errc::corrupt: return {"internal", 500};
    default: return {"unavailable", 503};
  }
}

}  // namespace

AdminAnswer admin_error(const Error& error) {
  const Named name = named(error.code);
  const doc::ErrorDetail detail{std::string(name.code), with_permission_advice(error), doc::text_if_set(error.cause().reason)};
  AdminAnswer answer = answer_with(doc::write(doc::Error{detail}));
  answer.status = name.status;
  return answer;
}

Result<object> answered_body(const AdminAnswer& answer) {
  boost::system::error_code code;
  auto parsed = boost::json::parse(answer.body, code);
  if (code || !parsed.is_object()) return Error(Errc::unavailable, "another node sent an invalid response");
  object& body = parsed.get_object();
  const auto* error = body.if_contains("error");
  if (error == nullptr || !error->is_object()) return std::move(body);
  const object& detail = error->get_object();
  const Error sent = error_of_peer(Errc::unavailable, text_or_none(detail, "message"), text_or_none(detail, "reason"));
  for (const Errc known : {Errc::invalid, Errc::not_found, Errc::denied, Errc::conflict, Errc::unknown_outcome, Errc::internal}) {
    if (named(known).code == text_or_none(detail, "code")) return sent.as(known);
  }
  return sent;
}

task<AdminAnswer> AdminApi::answer(Context ctx, AdminRequest request) {
  auto found = parts_.find(ctx, request, Callers::clients);
  if (!found) co_return admin_error(found.error());
  const auto checked = check_dry_run(found->route->operation, found->call.body);
  if (!checked) co_return admin_error(checked.error());
  const NodeId node = control_.leader();
  if (!found->route->rules.at_leader || node == control_.self()) co_return co_await run_route(*std::move(found), reports_);
  if (node == NodeId{}) {
    std::string why = co_await control_.why_no_leader(ctx);
    co_return admin_error(Error(Errc::unavailable, std::move(why)));
  }
  auto answered = co_await ask_(ctx, node, std::move(request));
  if (answered) co_return std::move(*answered);
  if (answered.error().code != Errc::unavailable) co_return admin_error(answered.error());
  // A standby never notices that its leader is gone.
  const std::string why = co_await control_.why_no_leader(ctx);
  co_return admin_error(answered.error().with_message(fmt::format("{} ({})", why, answered.error().message)));
}

task<AdminAnswer> AdminApi::answer_here(Context ctx, AdminRequest request) {
  auto found = parts_.find(ctx, request, Callers::nodes);
  if (!found) co_return admin_error(found.error());
  co_return co_await run_route(*std::move(found), reports_);
}

}  // namespace gabion::serve
