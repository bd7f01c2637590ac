#include "server/admin/admin_api.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <optional>

#include "common/encoding.h"
#include "common/older_peers.h"
#include "common/text.h"
#include "server/admin/accounts/accounts_api.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/admin_part.h"
#include "server/admin/cluster/cluster_api.h"
#include "server/admin/disks/disks_api.h"
#include "server/admin/json_texts.h"
#include "server/admin/keys/keys_api.h"
#include "server/admin/openapi.h"
#include "server/admin/traffic/traffic_api.h"
#include "server/admin/cluster/upgrade_api.h"
#include "server/admin/accounts/usage_api.h"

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

Result<object> body_of(const AdminRequest& request) {
  if (request.body.empty()) return object();
  boost::system::error_code code;
  const auto parsed = boost::json::parse(request.body, code);
  if (code || !parsed.is_object()) return Error(Errc::invalid, "the body is not a JSON object");
  return parsed.get_object();
}

// Of the accounts, their keys or their usage. `by`: who asks, where the answer depends on it.
template <class Api, class... By>
task<Result<object>> answer_at_this_node(Api& api, Context ctx, AdminRequest request, By... by) {
  CO_TRY(object body, body_of(request));
  co_return co_await api.answer(ctx, std::move(request.method), std::move(request.path), std::move(body), std::move(by)...);
}

struct Routed {
  const ClusterRoute* route = nullptr;
  ClusterCall call;
};

Result<Routed> route(const AdminRequest& request) {
  TRY(const auto found, find_route(cluster_routes(), request.method, request.path));
  Routed routed;
  routed.route = found.route;
  if (!found.names.empty()) routed.call.argument = found.names.front();
  TRY(routed.call.body, body_of(request));
  return routed;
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
  const doc::ErrorDetail detail{std::string(name.code), error.message, doc::text_if_set(error.cause().reason)};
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
  if (const auto body = body_of(request)) {
    if (const auto checked = check_dry_run(request.path, *body); !checked) co_return admin_error(checked.error());
  }
  if (parts_ != nullptr && parts_->serving(request.path) != nullptr) co_return co_await answer_here(ctx, std::move(request));
  if (request.path == kOpenApiPath) {
    if (request.method == "GET") co_return answer_with(describe_admin_api());
    co_return admin_error(Error(Errc::invalid, fmt::format("method {} is not allowed for {}", request.method, request.path)));
  }
  if (traffic_ != nullptr && TrafficApi::serves(request.path)) {
    auto done = co_await answer_at_this_node(*traffic_, ctx, std::move(request));
    co_return done ? answer_with(*std::move(done)) : admin_error(done.error());
  }
  if (usage_ != nullptr && UsageApi::tenant_of(request.path)) {
    auto done = co_await answer_at_this_node(*usage_, ctx, std::move(request));
    co_return done ? answer_with(*std::move(done)) : admin_error(done.error());
  }
  if (disks_ != nullptr && DisksApi::serves(request.path)) {
    auto done = co_await answer_at_this_node(*disks_, ctx, request, &request);
    co_return done ? answer_with(*std::move(done)) : admin_error(done.error());
  }
  if (accounts_ != nullptr && AccountsApi::serves(request.path)) {
    auto done = co_await answer_at_this_node(*accounts_, ctx, request, request.by);
    co_return done ? answer_with(*std::move(done)) : admin_error(done.error());
  }
  if (keys_ != nullptr && KeysApi::serves(request.path)) {
    auto done = co_await answer_at_this_node(*keys_, ctx, std::move(request));
    co_return done ? answer_with(*std::move(done)) : admin_error(done.error());
  }
  if (upgrade_ != nullptr && UpgradeApi::serves(request.path)) {
    auto done = co_await answer_at_this_node(*upgrade_, ctx, std::move(request));
    co_return done ? answer_with(*std::move(done)) : admin_error(done.error());
  }
  auto routed = route(request);
  if (!routed) co_return admin_error(routed.error());
  const bool between_nodes = routed->route->operation.response == nullptr;
  if (between_nodes) co_return admin_error(unknown_route(request.path));
  const NodeId node = control_.leader();
  if (node == control_.self()) co_return co_await answer_here(ctx, std::move(request));
  if (node == NodeId{}) {
    std::string why = co_await control_.why_no_leader(ctx);
    co_return admin_error(Error(Errc::unavailable, std::move(why)));
  }
  auto answered = co_await ask_(ctx, node, std::move(request));
  // An error is written again, which adds the reason that an older leader gives only in words.
  if (answered && answered->status >= 400) {
    if (const auto body = answered_body(*answered); !body) co_return admin_error(body.error());
  }
  if (answered) co_return std::move(*answered);
  if (answered.error().code != Errc::unavailable) co_return admin_error(answered.error());
  // A standby never notices that its leader is gone.
  const std::string why = co_await control_.why_no_leader(ctx);
  co_return admin_error(answered.error().with_message(fmt::format("{} ({})", why, answered.error().message)));
}

task<AdminAnswer> AdminApi::answer_here(Context ctx, AdminRequest request) {
  if (AdminPart* const part = parts_ == nullptr ? nullptr : parts_->serving(request.path)) {
    auto done = co_await answer_at_this_node(*part, ctx, std::move(request));
    co_return done ? answer_with(*std::move(done)) : admin_error(done.error());
  }
  if (traffic_ != nullptr && request.path == TrafficApi::kOwnPath) {
    const auto body = body_of(request);
    auto rates = body ? traffic_->answer_node(*body) : body;
    co_return rates ? answer_with(*std::move(rates)) : admin_error(rates.error());
  }
  auto routed = route(request);
  if (!routed) co_return admin_error(routed.error());
  auto done = co_await routed->route->run(control_, ctx, std::move(routed->call));
  if (!done) co_return admin_error(done.error());
  co_return answer_with(std::move(*done));
}

}  // namespace gabion::serve
