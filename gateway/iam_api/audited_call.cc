#include "gateway/iam_api/audited_call.h"


namespace gabion::gateway::iam::api {
namespace {

constexpr std::string_view kRecorded[] = {
    "Tenant", "Link", "Email",
    "UserName",   "NewUserName",  "GroupName",    "NewGroupName",    "RoleName",     "PolicyName",           "PolicyArn",
    "VersionId",  "AccessKeyId",  "SerialNumber", "Status",          "Path",         "PermissionsBoundary",  "RoleArn",
    "Url",        "SetAsDefault", "ProviderId",   "RoleSessionName", "DurationSeconds", "VirtualMFADeviceName", "PolicyDocument",
    "OpenIDConnectProviderArn", "AssumeRolePolicyDocument"};

}  // namespace

void AuditedCall::note(const Parameters& parameters) {
  for (const std::string_view name : kRecorded) {
    const std::string value = parameters.get(name);
    if (!value.empty()) detail.append(detail.empty() ? "" : " ").append(name).append("=").append(value);
  }
}

bool AuditedCall::changes_something() const {
  if (action == nullptr) return false;
  for (const std::string_view verb : {"Get", "List", "Simulate", "Decode"}) {
    // A session that is got is a key that did not exist before.
    if (action->name.starts_with(verb)) return action->name == "GetSessionToken" || action->name == "GetFederationToken";
  }
  return true;
}

ApiResult<> AuditedCall::check(const audit::Trail* trail) const {
  if (trail == nullptr || !trail->is_strict() || trail->works() || !changes_something()) return {};
  return ApiError(kServiceUnavailable, "The audit log of this server cannot be written, so it rejects changes.");
}

task<bool> AuditedCall::record(audit::Trail* trail, http::Exchange& exchange, int status, std::string_view error,
                               std::size_t bytes_out) const {
  if (trail == nullptr) co_return true;
  const http::RequestHead& head = exchange.head();
  const std::string access_key = caller.access_key.empty() ? claimed_key : caller.access_key;
  audit::Event event;
  event.type = action != nullptr && action->service == Service::sts ? "sts" : "iam";
  event.request_id = exchange.request_id();
  event.source = head.peer;
  event.access_key = access_key;
  if (caller.identity) {
    event.tenant = caller.identity->tenant;
    event.principal = caller.identity->arn;
  }
  event.operation = action != nullptr ? action->name : std::string_view(head.method);
  event.detail = detail;
  event.user_agent = head.get("user-agent");
  event.status = status;
  event.error = error;
  event.bytes_in = exchange.bytes_in();
  event.bytes_out = bytes_out;
  if (trail->is_strict() && status < 300 && changes_something()) {
    const auto kept = co_await trail->record_durably(std::span(&event, 1));
    co_return kept.has_value();
  }
  trail->record(event);
  co_return true;
}

}  // namespace gabion::gateway::iam::api
