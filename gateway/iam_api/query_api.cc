#include "gateway/iam_api/query_api.h"

#include <fmt/format.h>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/log.h"
#include "gateway/aws/claimed_key.h"
#include "gateway/http/parsed_body.h"
#include "gateway/http/response_memory.h"
#include "gateway/iam_api/account_spelling.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::string_view kIamVersion = "2010-05-08";
constexpr std::string_view kStsVersion = "2011-06-15";

s3::XmlWriter::Namespace space_of(const Action* action) {
  const bool sts = action != nullptr && action->service == Service::sts;
  return sts ? s3::XmlWriter::Namespace::sts : s3::XmlWriter::Namespace::iam;
}

task<ApiResult<std::string>> read_form(http::Exchange& exchange) {
  auto form = co_await http::read_parsed_body(exchange, kFormBytesMax);
  if (form) co_return *std::move(form);
  co_return form.error().code == Errc::too_large ? ApiError(kValidationError, "The request is too long.") : to_api(form.error());
}

ApiResult<const Action*> choose(const Parameters& parameters) {
  const std::string name = parameters.get("Action");
  const std::string version = parameters.get("Version");
  if (name.empty()) return ApiError(kMissingAction);
  const Action* const action = find_action(name);
  const std::string_view expected = action && action->service == Service::sts ? kStsVersion : kIamVersion;
  if (action == nullptr || (!version.empty() && version != expected)) {
    return ApiError(kInvalidAction, fmt::format("Could not find operation {} for version {}", name, version));
  }
  return action;
}

// The secret of a console session stays on the server, so it is not lent to anybody.
bool is_console_session(const Sessions& sessions, const http::RequestHead& head, const s3::Authentication& caller) {
  const auto session = sessions.find(caller.access_key, head.get("x-amz-security-token"));
  return session && session->signed_in;
}

ParentKey parent_key_of(const Sessions& sessions, const s3::Authentication& caller) {
  if (caller.session_token.empty()) return {caller.access_key, caller.secret_digest};
  const auto claims = sessions.claims_of(caller.session_token);
  return claims && !claims->parent_digest().empty() ? ParentKey{claims->parent_key(), claims->parent_digest()} : ParentKey();
}

std::string error_document(const Action* action, const ApiError& error, std::string_view request_id) {
  s3::XmlWriter xml("ErrorResponse", space_of(action));
  xml.open("Error");
  xml.text("Type", error.code->status < 500 ? "Sender" : "Receiver");
  xml.text("Code", error.code->name);
  xml.text("Message", error.message);
  xml.close("Error");
  xml.text("RequestId", request_id);
  return std::move(xml).finish();
}

}  // namespace

bool QueryApi::is_query(const http::RequestHead& head) {
  if (head.path() != "/") return false;
  if (head.method == "POST") return head.get("content-type").starts_with("application/x-www-form-urlencoded");
  const std::string_view query = head.query();
  return head.method == "GET" && query.find("Action=") != std::string_view::npos &&
         (query.find(kStsVersion) != std::string_view::npos || query.find(kIamVersion) != std::string_view::npos);
}

task<ApiResult<s3::Authentication>> QueryApi::identify(http::Exchange& exchange, const Action& action, std::string body) {
  if (!backend_.sessions.current() && !co_await backend_.sessions.catch_up(exchange.context())) {
    co_return ApiError(kServiceUnavailable);
  }
  const std::string hash = hex_encode(as_bytes(sha256(as_bytes(body))));
  auto caller = s3::authenticate_for(action.service, hash, exchange.head(), backend_.sessions, auth_,
                                     backend_.clock.wall());
  if (!caller) co_return to_api(caller.error());
  if (caller->anonymous && action.signing == Signing::required) co_return ApiError(kMissingAuthenticationToken);
  if (caller->identity) exchange.set_tenant(caller->identity->tenant);
  co_return *std::move(caller);
}

// On the port of S3 two calls of an SDK may be the same, as with AWS: it refuses only what the admin port has taken.
ApiResult<> QueryApi::take_once(const s3::Authentication& caller) {
  // It may be valid for longer than it is remembered.
  if (port_ == Port::admin && caller.presigned) return ApiError(kAccessDenied,
                                                                "A presigned URL cannot make changes on this port.");
  const auto taken = port_ == Port::admin ? replays_.take(*caller.identity, caller.seed_signature, backend_.clock.now())
                                          : replays_.check(caller.seed_signature);
  if (!taken && taken.error().code == Errc::conflict) return ApiError(kConcurrentModification, taken.error().message);
  return for_api(taken);
}

// As for the admin API, neither a session nor a presigned URL is enough: they are passed around.
task<ApiResult<IdentityPtr>> QueryApi::root_for(http::Exchange& exchange, const Action& action, s3::Authentication caller,
                                                std::string tenant) {
  const bool is_lent = caller.presigned || (caller.access_key.starts_with(kTemporaryKeyPrefix) &&
                                            !is_console_session(backend_.sessions, exchange.head(), caller));
  if (port_ != Port::admin || action.service != Service::iam || !caller.identity || !caller.identity->operates || is_lent) {
    co_return ApiError(kAccessDenied, "Only a cluster operator may specify a tenant, for IAM on the admin port.");
  }
  CO_TRY(const TenantPtr found, for_api(co_await backend_.accounts.tenant(exchange.context(), std::move(tenant))));
  co_return root_of(found->name(), found->data().tenant.id());
}

task<ApiResult<std::string>> QueryApi::run(http::Exchange& exchange, const Action& action, const Parameters& parameters,
                                           s3::Authentication caller) {
  const bool temporary = caller.access_key.starts_with(kTemporaryKeyPrefix);
  const RequestFacts facts(exchange.head(), caller.identity.get(), caller.access_key, backend_.clock.wall());
  s3::XmlWriter xml(fmt::format("{}Response", action.name), space_of(&action));
  Call call{exchange.context(), action.about, parameters, caller.identity, nullptr, caller.access_key, temporary, facts, xml};
  if (action.service == Service::sts && action.signing == Signing::required) {
    call.parent = parent_key_of(backend_.sessions, caller);
  }
  if (caller.identity) {
    if (temporary && action.service == Service::iam && !is_console_session(backend_.sessions, exchange.head(), caller)) {
      CO_CHECK(check_session(*caller.identity));
    }
    CO_TRY(call.tenant, for_api(co_await backend_.accounts.tenant(call.context, caller.identity->tenant)));
  }
  if (action.about != About::itself) CO_CHECK(authorize(action, call));
  const std::string result = fmt::format("{}Result", action.name);
  xml.open(result);
  CO_CHECK(co_await action.run(backend_, call));
  xml.close(result);
  xml.open("ResponseMetadata");
  xml.text("RequestId", exchange.request_id());
  xml.close("ResponseMetadata");
  std::string document = std::move(xml).finish();
  co_return wants_account_numbers(exchange.head().get("user-agent")) ? with_account_numbers(document) : std::move(document);
}

task<ApiResult<std::string>> QueryApi::serve(http::Exchange& exchange, AuditedCall& audited) {
  audited.claimed_key = s3::loggable_access_key(s3::claimed_access_key(exchange.head()), &backend_.sessions);
  std::string body;
  const bool posted = exchange.head().method == "POST";
  if (posted) {
    CO_TRY(body, co_await read_form(exchange));
  }
  auto parameters = Parameters::parse(posted ? std::string_view(body) : exchange.head().query());
  if (!parameters) co_return to_api(parameters.error());
  audited.note(*parameters);
  CO_TRY(audited.action, choose(*parameters));
  const Action* const action = audited.action;
  CO_TRY(s3::Authentication caller, co_await identify(exchange, *action, std::move(body)));
  audited.caller = caller;
  name_accounts(*parameters, backend_.sessions);
  if (caller.identity && audited.changes_something()) CO_CHECK(take_once(caller));
  CO_CHECK(audited.check(audit_));
  if (action->run == nullptr) co_return ApiError(kNotImplemented, fmt::format("{} is not supported.", action->name));
  if (const std::string* tenant = parameters->find("Tenant")) {
    CO_TRY(caller.identity, co_await root_for(exchange, *action, caller, *tenant));
  }
  if (action->service != Service::iam || audited.changes_something()) {
    co_return co_await run(exchange, *action, *parameters, std::move(caller));
  }
  // A read that does not fit into the memory budget is repeated when there is room. The exchange counts it from then on.
  constexpr std::size_t kEstimatedBytes = 4 * MiB;
  http::ResponseHold hold(exchange.response_account());
  CO_CHECK(for_api(co_await hold.wait_to_grow(kEstimatedBytes, http::ResponseUse::estimate)));
  for (bool is_estimated = true;; is_estimated = false) {
    CO_TRY(std::string document, co_await run(exchange, *action, *parameters, caller));
    const std::size_t bytes = document.size();
    if (is_estimated) hold.release();  // it may have been granted on trial
    if (hold.resize(bytes, http::ResponseUse::page)) co_return document;
    std::string().swap(document);
    hold.release();
    CO_CHECK(for_api(co_await hold.wait_to_grow(bytes, http::ResponseUse::page)));
  }
}

task<void> QueryApi::answer(http::Exchange& exchange) {
  const TimePoint start = backend_.clock.now();
  AuditedCall audited;
  auto document = co_await serve(exchange, audited);
  const Action* const action = audited.action;
  const std::string_view refusal = document ? std::string_view() : document.error().code->name;
  const bool recorded = co_await audited.record(audit_, exchange, document ? 200 : document.error().code->status, refusal,
                                                document ? document->size() : 0);
  if (!recorded) document = ApiError(kServiceUnavailable,
                                     "The request may have been executed, but could not be recorded in the audit log.");
  exchange.set_header("Content-Type", "text/xml");
  const int status = document ? 200 : document.error().code->status;
  if (!document) document = error_document(action, document.error(), exchange.request_id());
  co_await exchange.respond(status, *std::move(document));
  LOG(debug, "iam", "request", field("request_id", exchange.request_id()), field("peer", exchange.head().peer),
      field("action", action ? action->name : std::string_view("-")), field("status", status),
      field("microseconds", std::chrono::duration_cast<std::chrono::microseconds>(backend_.clock.now() - start).count()));
}

}  // namespace gabion::gateway::iam::api
