#include "server/admin/front/admin_front.h"

#include <boost/json.hpp>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/link_token_filter.h"
#include "common/log.h"
#include "common/text.h"
#include "gateway/aws/claimed_key.h"
#include "gateway/http/parsed_body.h"
#include "gateway/http/response_memory.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "server/admin/accounts/accounts_api.h"
#include "server/admin/cluster/admin_json.h"
#include "server/admin/buckets/buckets_api.h"
#include "server/admin/disks/disks_api.h"
#include "server/admin/traffic/trace_api.h"
#include "server/admin/accounts/usage_api.h"

namespace gabion::serve {
namespace {

// What of a request's body is logged and recorded: names of things. What is not listed may be a secret.
constexpr std::string_view kRecorded[] = {
    "url", "region", "noCheck", "destination", "replicas",
    "backup", "prefix", "at", "inPlace", "endpoint", "repositoryBucket", "repositoryPrefix",
    "accessKey", "versioning", "objectLock",
    "kind", "node",  "drive", "path",   "to",       "bucket",   "key",  "tenant", "user",         "name",
    "group", "role", "root",  "policy", "boundary", "document", "listen", "validSeconds", "planId",
    "bytes", "softBytes", "objects", "softObjects", "buckets", "softBuckets",
    "requestsPerSecond", "bytesInPerSecond", "bytesOutPerSecond",
    "object", "dryRun", "days", "trust", "shareNamesWith", "email", "blockPublicAccess", "deduplicate", "storageClass",
    "compress", "class", "code", "paused", "bytesPerSecond", "seconds",
    "remote", "type", "followSeconds", "read", "skipAttributes", "disabled",
    "directory", "keep", "order", "readPercent", "displayName", "reader",
    "historyDays", "id", "all", "access", "expires", "maxDownloads", "maxFiles", "maxBytes",
    "creators", "codeRequired", "maxDays", "uploads", "bindDn", "base", "userFilter", "confirm",
    "server", "from", "format", "enabled", "defaultFor"};

void add_recorded_part(const boost::json::object& body, boost::json::object& out) {
  for (const std::string_view name : kRecorded) {
    const auto* value = body.if_contains(name);
    if (value != nullptr && !value->is_structured()) out[name] = *value;
  }
  if (const auto* permissions = body.if_contains("permissions")) out["permissions"] = *permissions;
}

std::string recorded_part(const std::string& body) {
  boost::system::error_code code;
  const auto parsed = boost::json::parse(body, code);
  if (code || !parsed.is_object()) return {};
  boost::json::object out;
  add_recorded_part(parsed.get_object(), out);
  // Of the layout.
  const auto* change = parsed.get_object().if_contains("change");
  if (change != nullptr && change->is_object()) add_recorded_part(change->get_object(), out);
  return out.empty() ? std::string() : boost::json::serialize(out);
}

// An operator may give a link's token in place of its id.
std::string recorded_path(std::string_view path) {
  const std::size_t at = std::min(path.rfind("/links/"), path.size());
  LinkTokenFilter filter;
  filter.expect_token();
  return std::string(path.substr(0, at)).append(filter(path.substr(at)));
}

AdminAnswer denied(const Error& why) {
  boost::json::object detail;
  detail["code"] = "denied";
  detail["message"] = why.message;
  if (why.is(gateway::iam::kSuspended)) detail["reason"] = gateway::iam::kSuspended;
  boost::json::object out = document("Error");
  out["error"] = std::move(detail);
  AdminAnswer answer;
  answer.status = 403;
  answer.body = boost::json::serialize(out);
  return answer;
}

// Reserves memory while the answer is built, so that only so many are built at once. Afterwards `hold` has the answer's size.
task<AdminAnswer> counted_read(gateway::http::ResponseHold& hold, task<AdminAnswer> reading) {
  constexpr std::size_t kEstimatedBytes = 2 * MiB;
  const auto reserved = co_await hold.wait_to_grow(kEstimatedBytes, gateway::http::ResponseUse::estimate);
  if (!reserved) co_return admin_error(reserved.error());
  AdminAnswer answer = co_await std::move(reading);
  hold.release();  // the estimate may have been granted on trial
  if (hold.resize(answer.body.size())) co_return answer;
  co_return admin_error(Error(Errc::exhausted, gateway::http::kNoResponseMemory));
}

// Without its last chunk, a client sees that the response is incomplete.
task<Result<void>> send_streamed(gateway::http::Exchange& exchange, gateway::http::ResponseHold& hold, AdminAnswer answer) {
  CO_CHECK(co_await exchange.begin_chunked(answer.status));
  for (std::string piece = std::move(answer.body);;) {
    CO_CHECK(co_await exchange.write(Bytes::unowned(as_bytes(piece))));
    if (answer.rest->ended()) co_return co_await exchange.end_chunked();
    auto next = co_await answer.rest->next();
    if (!next) LOG(warn, "admin", "a response is cut short", field("error", next.error().message));
    CO_TRY(piece, std::move(next));
    CO_CHECK(co_await hold.wait_to_grow(piece.size(), gateway::http::ResponseUse::page));
  }
}

}  // namespace

std::string_view AdminFront::path_of(const gateway::http::RequestHead& head) const {
  return head.path().substr(audience_ == Audience::tenants ? head.path().find('/', 1) : 0);
}

// Plans change nothing, and reading the audit log or what was used does not either.
bool AdminFront::changes_something(const gateway::http::RequestHead& head) const {
  const std::string_view path = path_of(head);
  return head.method != "GET" && !path.ends_with("/plans") && !path.ends_with("/audit/records") && path != TraceApi::kPath &&
         !BucketsApi::only_reads(path) && !path.ends_with("/nodes/ok-to-stop") && !UsageApi::tenant_of(path);
}

// A tenant's root may ask for the tenant's usage and the limits within it, and so may a user whose policies allow that, but only
// to read. A handover is for the tenant's root and those with kHandOverAction.
bool AdminFront::tenant_may_ask(const gateway::s3::Authentication& sender, const gateway::http::RequestHead& head) const {
  namespace iam = gateway::iam;
  const iam::Identity& who = *sender.identity;
  const std::string_view path = path_of(head);
  const iam::api::RequestFacts facts(head, &who, sender.access_key, clock_.wall());
  if (DisksApi::is_handover_in(who.tenant, path)) {
    return who.session.empty() &&
           iam::api::decide_own(who, facts, iam::api::kHandOverAction, "*") == gateway::policy::Decision::allowed;
  }
  const bool is_open_to_root =
      UsageApi::tenant_of(path) == who.tenant || AccountsApi::is_open_to(*iam::root_of(who.tenant), path);
  if (!is_open_to_root || who.device) return false;
  if (who.kind == iam::Identity::Kind::root) return who.session.empty();
  return !changes_something(head) &&
         iam::api::decide_own(who, facts, iam::api::kViewUsageAction, "*") == gateway::policy::Decision::allowed;
}

task<Result<void>> AdminFront::authorize(gateway::http::Exchange& exchange, const gateway::s3::Authentication& sender) {
  const gateway::iam::Identity& who = *sender.identity;
  const auto& head = exchange.head();
  const std::string_view path = path_of(head), route = path.substr(std::min(path.size(), kAdminPrefix.size()));
  const bool is_admin_key = !who.admin_permissions.empty();
  if ((who.operates || is_admin_key) && audience_ == Audience::tenants) {
    co_return Error(Errc::denied, "this address serves tenants; operators use the admin port");
  }
  if (is_admin_key) {
    CO_CHECK(co_await confirm_admin_keys(source_, exchange.context()));
    if (!credentials_.find_admin_key(sender.access_key)) co_return Error(Errc::denied, "the admin key was revoked");
    co_return check_permission(who, head.method, path.starts_with(kAdminPrefix) ? route : "");
  }
  if (who.operates) {
    const bool needs_root = match_path("tenants/{t}/users/{u}/operator", route) || match_path("admin-keys", route) ||
                            match_path("admin-keys/{name}/revoke", route);
    if (!needs_root || who.kind == gateway::iam::Identity::Kind::root) co_return Result<void>();
    co_return Error(Errc::denied, "only root may appoint or remove operators and manage admin keys");
  }
  const bool may_ask = tenant_may_ask(sender, head);
  if (who.suspended && (!may_ask || changes_something(head))) co_return gateway::iam::account_suspended();
  if (!may_ask) co_return Error(Errc::denied, "only the root user of the default tenant may operate the cluster");
  co_return Result<void>();
}

task<Result<std::string>> AdminFront::admitted(gateway::http::Exchange& exchange, gateway::s3::Authentication& sender) {
  const auto who = gateway::s3::authenticate(exchange.head(), credentials_, auth_, clock_.wall());
  if (!who && who.error().code == &gateway::s3::kExpiredToken) co_return Error(Errc::denied, "the key or session has expired");
  if (!who) co_return Error(Errc::denied, who.error().message);
  sender = *who;
  if (who->anonymous) co_return Error(Errc::denied, "the request is not signed");
  exchange.set_tenant(who->identity->tenant);
  CO_CHECK(co_await authorize(exchange, *who));
  const bool is_operator = who->identity->operates || !who->identity->admin_permissions.empty();
  if (is_operator && exchange.response_account() != nullptr) exchange.response_account()->set_operator();
  if (who->presigned || who->payload != gateway::s3::PayloadMode::signed_hash) {
    co_return Error(Errc::denied, "the admin API requires a signature in the headers that covers the body's hash");
  }
  CO_TRY(std::string body, co_await gateway::http::read_parsed_body(exchange, kAdminBodyMax));
  if (!equal_in_constant_time(hex_encode(as_bytes(sha256(as_bytes(body)))), who->payload_hash)) {
    co_return Error(Errc::denied, "the body does not match its signed hash");
  }
  if (changes_something(exchange.head())) CO_CHECK(replays_.take(*who->identity, who->seed_signature, clock_.now()));
  co_return body;
}

task<AdminAnswer> AdminFront::answer(gateway::http::Exchange& exchange, AdminRequest request) {
  const bool changes = changes_something(exchange.head());
  if (changes && audit_ != nullptr && audit_->is_strict() && !audit_->works()) {
    co_return admin_error(Error(Errc::unavailable, "this node cannot write its audit log, so it rejects changes; to allow them, "
                                                   "set audit.on_failure = \"continue\" and restart"));
  }
  AdminAnswer answer = co_await api_.answer(exchange.context(), request);
  if (changes) {
    LOG(info, "admin", "request", field("method", request.method), field("path", recorded_path(request.path)),
        field("detail", recorded_part(request.body)), field("status", answer.status), field("peer", exchange.head().peer));
  }
  co_return answer;
}

task<Result<void>> AdminFront::record(gateway::http::Exchange& exchange, const gateway::s3::Authentication& who,
                                      const std::string& body, const AdminAnswer& answer) {
  if (audit_ == nullptr) co_return Result<void>();
  const auto& head = exchange.head();
  const std::string access_key = who.access_key.empty()
                                     ? gateway::s3::loggable_access_key(gateway::s3::claimed_access_key(head), &credentials_)
                                     : who.access_key;
  const std::string path = recorded_path(head.path()), detail = recorded_part(body);
  gateway::audit::Event event;
  event.type = "admin";
  event.request_id = exchange.request_id();
  event.source = head.peer;
  event.access_key = access_key;
  if (who.identity) {
    event.tenant = who.identity->tenant;
    event.principal = who.identity->arn;
  }
  event.operation = head.method;
  event.path = path;
  event.detail = detail;
  event.user_agent = head.get("user-agent");
  event.status = answer.status;
  event.bytes_in = exchange.bytes_in();
  event.bytes_out = answer.body.size();
  const bool waits = audit_->is_strict() && answer.status < 300 && changes_something(head);
  if (waits) co_return co_await audit_->record_durably(std::span(&event, 1));
  audit_->record(event);
  co_return Result<void>();
}

task<void> AdminFront::handle(gateway::http::Exchange& exchange) {
  gateway::s3::Authentication who;
  auto body = co_await admitted(exchange, who);
  AdminRequest request;
  gateway::http::ResponseHold hold(exchange.response_account());
  AdminAnswer answered;
  if (!body) {
    answered = body.error().code == Errc::denied ? denied(body.error()) : admin_error(body.error());
  } else if (exchange.head().method != "GET" && to_lower(exchange.head().query()).find("dry") != std::string::npos) {
    answered = admin_error(Error(Errc::invalid, "a dry run is a member of the body, not a query parameter; nothing was done"));
  } else {
    request.method = exchange.head().method;
    request.path = path_of(exchange.head());
    request.body = std::move(*body);
    if (!who.identity->admin_permissions.empty()) {
      request.admin_key = who.identity;
    } else if (!who.identity->operates) {
      request.by = who.identity;
      request.head = &exchange.head();
      request.access_key = who.access_key;
    }
    auto answering = answer(exchange, request);
    // A trace mostly waits for requests.
    const bool reserves = !changes_something(exchange.head()) && request.path != TraceApi::kPath;
    auto counting = reserves ? counted_read(hold, std::move(answering)) : std::move(answering);
    answered = co_await std::move(counting);
  }
  const auto recorded = co_await record(exchange, who, request.body, answered);
  if (!recorded) answered = admin_error(Error(Errc::unknown_outcome,
                                              "the request was executed but could not be recorded in the audit log"));
  exchange.set_header("Content-Type", "application/json");
  auto sending = answered.rest ? send_streamed(exchange, hold, std::move(answered))
                               : exchange.respond(answered.status, std::move(answered.body));
  auto sent = co_await std::move(sending);
  (void)sent;  // the peer went away: nothing is left to do
}

}  // namespace gabion::serve
