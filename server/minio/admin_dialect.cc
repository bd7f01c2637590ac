#include "server/minio/admin_dialect.h"

#include <fmt/format.h>
#include <algorithm>
#include <optional>
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "gateway/aws/claimed_key.h"
#include "gateway/http/parsed_body.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "server/minio/command.h"
#include "server/minio/envelope.h"

namespace gabion::serve::mc {
namespace {

constexpr std::string_view kAdminPaths = "/minio/admin/", kVersion3 = "/minio/admin/v3/", kKmsPaths = "/minio/kms/";
// Newer clients try a later version first, and fall back on this status.
constexpr ErrorCode kVersionMismatch{"XMinioAdminVersionMismatch", 426, "This server has version 3 of MinIO's admin API."};

enum class Sealed { nothing, request, response, both };

struct Verb {
  std::string_view method, path;
  api::Action action;  // its name in the audit log; only Get... and List... change nothing
  Reply (*run)(Command&);
  std::string_view minio_actions = "";  // see Command; `run` sets those that depend on the request
  Sealed sealed = Sealed::nothing;
  int status = 200;
};

constexpr std::string_view kAssociating = "UpdatePolicyAssociation AttachUserOrGroupPolicy";
constexpr Verb kVerbs[] = {
    {"PUT", "add-user", {"AddUser"}, add_user, "CreateUser", Sealed::request},
    {"DELETE", "remove-user", {"RemoveUser"}, remove_user, "DeleteUser"},
    {"PUT", "set-user-status", {"SetUserStatus"}, set_user_status},
    {"GET", "user-info", {"GetUser"}, get_user, "GetUser"},
    {"GET", "list-users", {"ListUsers"}, list_users, "ListUsers", Sealed::response},
    {"PUT", "update-group-members", {"UpdateGroupMembers"}, update_group_members},
    {"PUT", "set-group-status", {"SetGroupStatus"}, set_group_status},
    {"GET", "group", {"GetGroup"}, get_group, "GetGroup"},
    {"GET", "groups", {"ListGroups"}, list_groups, "ListGroups"},
    {"PUT", "add-canned-policy", {"AddPolicy"}, add_policy, "CreatePolicy"},
    {"DELETE", "remove-canned-policy", {"RemovePolicy"}, remove_policy, "DeletePolicy"},
    {"GET", "info-canned-policy", {"GetPolicy"}, get_policy, "GetPolicy"},
    {"GET", "list-canned-policies", {"ListPolicies"}, list_policies, "ListUserPolicies"},
    {"POST", "idp/builtin/policy/attach", {"AttachPolicies"}, attach_policies, kAssociating, Sealed::both},
    {"POST", "idp/builtin/policy/detach", {"DetachPolicies"}, detach_policies, kAssociating, Sealed::both},
    {"PUT", "set-user-or-group-policy", {"SetPolicies"}, set_policies, "AttachUserOrGroupPolicy"},
    {"GET", "idp/builtin/policy-entities", {"ListPolicyEntities"}, list_policy_entities, "ListUserPolicies", Sealed::response},
    {"PUT", "add-service-account", {"AddServiceAccount"}, add_service_account, "CreateServiceAccount", Sealed::both},
    {"POST",
     "update-service-account",
     {"UpdateServiceAccount"},
     update_service_account,
     "UpdateServiceAccount",
     Sealed::request,
     204},
    {"DELETE",
     "delete-service-account",
     {"DeleteServiceAccount"},
     delete_service_account,
     "RemoveServiceAccount",
     Sealed::nothing,
     204},
    {"GET", "info-service-account", {"GetServiceAccount"}, get_service_account, "ListServiceAccounts", Sealed::response},
    {"GET", "info-access-key", {"GetServiceAccount"}, get_service_account, "ListServiceAccounts", Sealed::response},
    {"GET", "list-service-accounts", {"ListServiceAccounts"}, list_service_accounts, "ListServiceAccounts", Sealed::response},
    {"GET", "list-access-keys-bulk", {"ListAccessKeys"}, list_access_keys, "ListServiceAccounts", Sealed::response},
    {"GET", "info", {"GetServerInfo"}, get_server_info},
    {"GET", "datausageinfo", {"GetDataUsage"}, get_data_usage},
    {"GET", "get-bucket-quota", {"GetBucketQuota"}, get_bucket_quota},
    {"PUT", "set-bucket-quota", {"SetBucketQuota"}, set_bucket_quota},
};

// By a word in the path; the first match counts.
constexpr std::pair<std::string_view, std::string_view> kEquivalents[] = {
    {"ldap", "use `gabion admin ldap`"},
    {"idp", "OpenID Connect is among the settings: see `gabion serve --help-all`"},
    {"config", "settings are read at the start, those of event targets too: see `gabion serve --help-all`"},
    {"service", "restart or stop the process with its service manager, after `gabion admin node ok-to-stop`"},
    {"update", "install the new release, and then use `gabion admin upgrade`"},
    {"kms", "use `gabion admin kms`"},
    {"healthinfo", "use `gabion admin doctor`"},
    {"heal", "use `gabion admin scrub` and `gabion admin repair`"},
    {"trace", "use `gabion admin trace`"},
    {"log", "read the process's standard error, or use `gabion admin audit`"},
    {"tier", "use `gabion admin class`"},
    {"remote-target", "use `gabion admin remote`"},
    {"replication", "use `gabion admin replication`"},
    {"pools", "use `gabion admin node drain`"},
    {"rebalance", "use `gabion admin ring`"},
    {"import", "use `gabion admin import`"},
    {"export", "use `gabion admin backup`"},
    {"accountinfo", "use `gabion admin usage`"},
    {"speedtest", "use `gabion bench`"},
    {"", "see `gabion admin --help`"},
};

// The parameters and members that the audit log gets. Any other may be a secret.
constexpr std::string_view kAudited[] = {"accessKey", "user",       "targetUser",    "group",      "userOrGroup", "isGroup",
                                         "members",   "isRemove",   "name",          "policyName", "policies",    "status",
                                         "newStatus", "expiration", "newExpiration", "bucket",     "quota",       "size",
                                         "policy",    "newPolicy",  "Statement"};

ApiResult<const Verb*> find_verb(const gateway::http::RequestHead& head) {
  const std::string_view path = head.path();
  if (path.starts_with(kAdminPaths) && !path.starts_with(kVersion3)) return ApiError(kVersionMismatch);
  for (const Verb& verb : kVerbs) {
    if (head.method == verb.method && path.starts_with(kVersion3) && path.substr(kVersion3.size()) == verb.path) return &verb;
  }
  const auto found = std::ranges::find_if(kEquivalents, [&](const auto& one) { return path.find(one.first) != path.npos; });
  return ApiError(api::kNotImplemented, fmt::format("Gabion does not have this command of MinIO: {}", found->second));
}

std::string audit_detail(const Command& command) {
  json::object detail;
  for (const std::string_view name : kAudited) {
    if (!command.member(name).is_null()) detail[name] = command.member(name);
    if (command.uri.find(name) != nullptr) detail[fmt::format("?{}", name)] = command.parameter(name);
  }
  return detail.empty() ? std::string() : json::serialize(detail);
}

// Returns the body, which the signature covers. Admin clients sign for an empty region.
task<ApiResult<std::string>> authenticate(const Services& services, gateway::http::Exchange& exchange,
                                          api::AuditedCall& audited) {
  api::Sessions& sessions = services.iam.sessions;
  if (!sessions.current()) CO_CHECK(for_minio(co_await sessions.catch_up(exchange.context())));
  gateway::s3::AuthConfig config;
  config.any_region = true;
  config.signature_v2 = false;
  CO_TRY(audited.caller, gateway::s3::authenticate(exchange.head(), sessions, config, services.iam.clock.wall()));
  const gateway::s3::Authentication& caller = audited.caller;
  if (caller.anonymous || caller.presigned || caller.payload != gateway::s3::PayloadMode::signed_hash) {
    co_return ApiError(api::kAccessDenied, "The admin API requires a signature in the headers that covers the body's hash.");
  }
  exchange.set_tenant(caller.identity->tenant);
  if (caller.identity->device) co_return ApiError(api::kAccessDenied, "A device's key reaches only disks.");
  if (!caller.session_token.empty()) CO_CHECK(api::check_session(*caller.identity));
  CO_TRY(std::string body, for_minio(co_await gateway::http::read_parsed_body(exchange, kAdminBodyMax)));
  if (hex_encode(as_bytes(sha256(as_bytes(body)))) != caller.payload_hash) {
    co_return ApiError(gateway::s3::kXAmzContentSHA256Mismatch);
  }
  co_return body;
}

task<ApiResult<EnvelopeKey>> key_of_caller(const Command& command, std::string salt) {
  const gateway::s3::Authentication& caller = command.audited.caller;
  const auto credential = command.services.iam.sessions.find(caller.access_key, caller.session_token);
  if (!credential) co_return ApiError(api::kAccessDenied);
  const auto derive = [&] { return derive_key(credential->secret_key, salt); };
  CO_TRY(std::string key, for_minio(co_await command.services.passwords.run(caller.identity->tenant, derive)));
  if (key.empty()) co_return ApiError(api::kServiceUnavailable);
  co_return EnvelopeKey{std::move(salt), std::move(key)};
}

ApiResult<json::object> parse_body(std::string_view body) {
  if (body.empty()) return json::object();
  boost::system::error_code error;
  json::value parsed = json::parse(body, error);
  if (error || !parsed.is_object()) return ApiError(kInvalidArgument, "the body is not a JSON object");
  return std::move(parsed.get_object());
}

task<ApiResult<std::string>> run_verb(const Services& services, const Verb& verb, gateway::http::Exchange& exchange,
                                      api::AuditedCall& audited) {
  audited.action = &verb.action;
  CO_TRY(std::string body, co_await authenticate(services, exchange, audited));
  CO_CHECK(audited.check(services.audit));
  CO_TRY(const auto uri, gateway::s3::RequestTarget::parse(exchange.head().target));
  const api::RequestFacts facts(exchange.head(), audited.caller.identity.get(), audited.caller.access_key,
                                services.iam.clock.wall());
  Command command{services, exchange.context(), uri, audited, facts, nullptr, {}, verb.minio_actions};
  // The response uses the request's key again, so that nothing can fail once the change is made.
  std::optional<EnvelopeKey> key;
  if (verb.sealed == Sealed::request || verb.sealed == Sealed::both) {
    CO_TRY(std::string salt, for_minio(salt_of(body)));
    CO_TRY(key, co_await key_of_caller(command, std::move(salt)));
    CO_TRY(body, for_minio(open_envelope(*key, body)));
  }
  CO_TRY(command.body, parse_body(body));
  audited.detail = audit_detail(command);
  CO_TRY(command.tenant, for_minio(co_await command.accounts().tenant(command.ctx, command.caller().tenant)));
  CO_TRY(const json::value reply, co_await verb.run(command));
  if (reply.is_null()) co_return std::string();
  if (verb.sealed == Sealed::response) {
    std::string salt(kSaltBytes, '\0');
    services.iam.rng.fill(std::as_writable_bytes(std::span(salt)));
    CO_TRY(key, co_await key_of_caller(command, std::move(salt)));
  }
  co_return key ? seal_envelope(*key, json::serialize(reply), services.iam.rng) : json::serialize(reply);
}

}  // namespace

AdminDialect::Match AdminDialect::match(const gateway::http::RequestHead& head) const {
  const bool has_path = head.target.starts_with(kAdminPaths) || head.target.starts_with(kKmsPaths);
  return has_path && !services_.names_bucket(head.get("host")) ? Match::yes : Match::no;
}

task<void> AdminDialect::handle(gateway::http::Exchange& exchange) {
  api::AuditedCall audited;
  audited.claimed_key =
      gateway::s3::loggable_access_key(gateway::s3::claimed_access_key(exchange.head()), &services_.iam.sessions);
  const auto verb = find_verb(exchange.head());
  ApiResult<std::string> body = std::string();
  if (verb) {
    body = co_await run_verb(services_, **verb, exchange, audited);
  } else {
    body = verb.error();
  }
  const auto status = [&] { return body ? (*verb)->status : body.error().code->status; };
  const std::string_view refusal = body ? std::string_view() : body.error().code->name;
  if (!co_await audited.record(services_.audit, exchange, status(), refusal, body ? body->size() : 0)) {
    body = ApiError(api::kServiceUnavailable, "The request was executed, but could not be recorded in the audit log.");
  }
  exchange.set_header("Content-Type", "application/json");
  std::string text =
      body ? std::move(*body)
           : json::serialize(json::object{
                 {"Code", body.error().code->name}, {"Message", body.error().message}, {"RequestId", exchange.request_id()}});
  co_await exchange.respond(status(), std::move(text));
}

}  // namespace gabion::serve::mc
