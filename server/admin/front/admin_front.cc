#include "server/admin/front/admin_front.h"

#include <boost/json.hpp>

#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/link_token_filter.h"
#include "common/log.h"
#include "common/text.h"
#include "gateway/aws/claimed_key.h"
#include "gateway/http/parsed_body.h"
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

// Plans change nothing, and reading the audit log or what was used does not either.
bool changes_something(const gateway::http::RequestHead& head) {
  return head.method != "GET" && !head.path().ends_with("/plans") && !head.path().ends_with("/audit/records") &&
         head.path() != TraceApi::kPath && !BucketsApi::only_reads(head.path()) &&
         !head.path().ends_with("/nodes/ok-to-stop") && !UsageApi::tenant_of(head.path());
}

// An operator may ask for everything, but only root appoints operators. A tenant's root may ask for the tenant's usage and the
// limits within it, and so may a user whose policies allow that, but only to read. A handover is for the tenant's root and those
// with kHandOverAction.
bool may_ask(const gateway::s3::Authentication& sender, const gateway::http::RequestHead& head, WallMicros now) {
  namespace iam = gateway::iam;
  const iam::Identity& who = *sender.identity;
  const std::string_view route = head.path().substr(std::min(head.path().size(), kAdminPrefix.size()));
  if (who.operates) return who.kind == iam::Identity::Kind::root || !match_path("tenants/{t}/users/{u}/operator", route);
  const iam::api::RequestFacts facts(head, &who, sender.access_key, now);
  if (DisksApi::is_handover_in(who.tenant, head.path())) {
    return who.session.empty() &&
           iam::api::decide_own(who, facts, iam::api::kHandOverAction, "*") == gateway::policy::Decision::allowed;
  }
  const bool is_open_to_root =
      UsageApi::tenant_of(head.path()) == who.tenant || AccountsApi::is_open_to(*iam::root_of(who.tenant), head.path());
  if (!is_open_to_root || who.device) return false;
  if (who.kind == iam::Identity::Kind::root) return who.session.empty();
  return !changes_something(head) &&
         iam::api::decide_own(who, facts, iam::api::kViewUsageAction, "*") == gateway::policy::Decision::allowed;
}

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
    "directory", "keep", "order", "readPercent", "displayName",
    "historyDays", "id", "all", "access", "expires", "maxDownloads", "maxFiles", "maxBytes",
    "creators", "codeRequired", "maxDays", "uploads", "bindDn", "base", "userFilter", "confirm",
    "server", "from", "format", "enabled"};

void add_recorded_part(const boost::json::object& body, boost::json::object& out) {
  for (const std::string_view name : kRecorded) {
    const auto* value = body.if_contains(name);
    if (value != nullptr && !value->is_structured()) out[name] = *value;
  }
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

AdminAnswer denied(std::string_view why) {
  boost::json::object detail;
  detail["code"] = "denied";
  detail["message"] = why;
  boost::json::object out = document("Error");
  out["error"] = std::move(detail);
  AdminAnswer answer;
  answer.status = 403;
  answer.body = boost::json::serialize(out);
  return answer;
}

}  // namespace

task<Result<std::string>> AdminFront::admitted(gateway::http::Exchange& exchange, gateway::s3::Authentication& sender) {
  const auto who = gateway::s3::authenticate(exchange.head(), credentials_, auth_, clock_.wall());
  if (!who) co_return Error(Errc::denied, who.error().message);
  sender = *who;
  if (who->anonymous) co_return Error(Errc::denied, "the request is not signed");
  exchange.set_tenant(who->identity->tenant);
  if (!may_ask(*who, exchange.head(), clock_.wall())) {
    co_return Error(Errc::denied, who->identity->operates ? "only root may appoint or remove operators"
                                                          : "only the root user of the default tenant may operate the cluster");
  }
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
  AdminAnswer answered;
  if (!body) {
    answered = body.error().code == Errc::denied ? denied(body.error().message) : admin_error(body.error());
  } else if (exchange.head().method != "GET" && to_lower(exchange.head().query()).find("dry") != std::string::npos) {
    answered = admin_error(Error(Errc::invalid, "a dry run is a member of the body, not a query parameter; nothing was done"));
  } else {
    request.method = exchange.head().method;
    request.path = exchange.head().path();
    request.body = std::move(*body);
    if (!who.identity->operates) {
      request.by = who.identity;
      request.head = &exchange.head();
      request.access_key = who.access_key;
    }
    answered = co_await answer(exchange, request);
  }
  const auto recorded = co_await record(exchange, who, request.body, answered);
  if (!recorded) answered = admin_error(Error(Errc::unknown_outcome,
                                              "the request was executed but could not be recorded in the audit log"));
  exchange.set_header("Content-Type", "application/json");
  auto sent = co_await exchange.respond(answered.status, std::move(answered.body));
  (void)sent;  // the peer went away: nothing is left to do
}

}  // namespace gabion::serve
