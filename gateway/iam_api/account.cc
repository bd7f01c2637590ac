// What is known of a tenant as a whole, and the truthful answers about what nobody here has.
#include "gateway/iam/names.h"
#include "gateway/iam_api/answers.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"

namespace gabion::gateway::iam::api {
namespace {

void write_count(s3::XmlWriter& out, std::string_view name, std::uint64_t value) {
  out.open("entry");
  out.text("key", name);
  out.number("value", value);
  out.close("entry");
}

void write_nothing(s3::XmlWriter& out, std::string_view list) {
  out.open(list);
  out.close(list);
  out.boolean("IsTruncated", false);
}

// An empty list of somebody who exists.
ApiResult<> nothing_of_user(Call& call, std::string_view list) {
  TRY(const std::string name, call.user());
  if (!name.empty()) TRY_OK(find_in(call.tenant->data().users, "user", name));
  write_nothing(call.out, list);
  return {};
}

}  // namespace

task<ApiResult<>> get_account_summary(const Backend&, Call& call) {
  const TenantData& data = call.tenant->data();
  call.out.open("SummaryMap");
  write_count(call.out, "Users", data.users.size());
  write_count(call.out, "UsersQuota", kEntitiesMax);
  write_count(call.out, "Groups", data.groups.size());
  write_count(call.out, "GroupsQuota", kEntitiesMax);
  write_count(call.out, "Roles", data.roles.size());
  write_count(call.out, "RolesQuota", kEntitiesMax);
  write_count(call.out, "Policies", data.policies.size());
  write_count(call.out, "PoliciesQuota", kEntitiesMax);
  write_count(call.out, "Providers", data.providers.size());
  write_count(call.out, "MFADevices", data.devices.size());
  write_count(call.out, "AccountMFAEnabled", 0);
  write_count(call.out, "AccountAccessKeysPresent", data.tenant.keys_size() != 0 ? 1 : 0);
  write_count(call.out, "AccessKeysPerUserQuota", kKeysMax);
  write_count(call.out, "GroupsPerUserQuota", kGroupsOfUserMax);
  write_count(call.out, "AttachedPoliciesPerUserQuota", kAttachedMax);
  write_count(call.out, "VersionsPerPolicyQuota", kPolicyVersionsMax);
  call.out.close("SummaryMap");
  co_return ApiResult<>();
}

task<ApiResult<>> list_account_aliases(const Backend&, Call& call) {
  write_nothing(call.out, "AccountAliases");
  co_return ApiResult<>();
}

task<ApiResult<>> list_ssh_public_keys(const Backend&, Call& call) { co_return nothing_of_user(call, "SSHPublicKeys"); }
task<ApiResult<>> list_signing_certificates(const Backend&, Call& call) { co_return nothing_of_user(call, "Certificates"); }
task<ApiResult<>> list_service_specific_credentials(const Backend&, Call& call) {
  co_return nothing_of_user(call, "ServiceSpecificCredentials");
}

task<ApiResult<>> list_instance_profiles_for_role(const Backend&, Call& call) {
  CO_TRY(const std::string name, call.require("RoleName"));
  CO_CHECK(find_in(call.tenant->data().roles, "role", name));
  write_nothing(call.out, "InstanceProfiles");
  co_return ApiResult<>();
}

}  // namespace gabion::gateway::iam::api
