// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreateAccessKey.html and its kin
#include <algorithm>

#include "gateway/iam_api/answers.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"

namespace gabion::gateway::iam::api {
namespace {

std::string_view status_of(const AccessKey& key) { return key.inactive() ? "Inactive" : "Active"; }

ApiResult<std::vector<AccessKey>> keys_of(const TenantView& tenant, const std::string& user) {
  const auto& root = tenant.data().tenant.keys();
  if (user.empty()) return std::vector<AccessKey>(root.begin(), root.end());
  TRY(const User* found, find_in(tenant.data().users, "user", user));
  return std::vector<AccessKey>(found->keys().begin(), found->keys().end());
}

// The key that a request names, if it is that user's: for him the request was allowed.
ApiResult<std::string> key_in(const Call& call) {
  TRY(std::string id, call.require("AccessKeyId"));
  TRY(const std::string user, call.user());
  TRY(const auto keys, keys_of(*call.tenant, user));
  for (const AccessKey& key : keys) {
    if (key.id() == id) return id;
  }
  return ApiError(kNoSuchEntity, fmt::format("The Access Key with id {} cannot be found.", id));
}

}  // namespace

task<ApiResult<>> create_access_key(const Backend& backend, Call& call) {
  CO_TRY(const std::string user, call.user());
  CO_TRY(const NewKey key, for_api(co_await backend.accounts.create_key(call.context, call.actor(), user, {}, {})));
  call.out.open("AccessKey");
  call.out.text("UserName", user);
  call.out.text("AccessKeyId", key.id);
  call.out.text("Status", "Active");
  call.out.text("SecretAccessKey", key.secret);
  call.out.date("CreateDate", key.created_us);
  call.out.close("AccessKey");
  co_return ApiResult<>();
}

task<ApiResult<>> list_access_keys(const Backend&, Call& call) {
  CO_TRY(const std::string user, call.user());
  CO_TRY(const auto keys, keys_of(*call.tenant, user));
  call.out.open("AccessKeyMetadata");
  for (const AccessKey& key : keys) {
    call.out.open("member");
    call.out.text("UserName", user);
    call.out.text("AccessKeyId", key.id());
    call.out.text("Status", status_of(key));
    call.out.date("CreateDate", key.created_us());
    call.out.close("member");
  }
  call.out.close("AccessKeyMetadata");
  call.out.boolean("IsTruncated", false);
  co_return ApiResult<>();
}

task<ApiResult<>> update_access_key(const Backend& backend, Call& call) {
  CO_TRY(std::string id, key_in(call));
  CO_TRY(const std::string status, call.require("Status"));
  if (status != "Active" && status != "Inactive") co_return ApiError(kValidationError, "Status must be Active or Inactive.");
  co_return for_api(co_await backend.accounts.enable_key(call.context, call.actor(), std::move(id), status == "Active"));
}

task<ApiResult<>> delete_access_key(const Backend& backend, Call& call) {
  CO_TRY(std::string id, key_in(call));
  co_return for_api(co_await backend.accounts.delete_key(call.context, call.actor(), std::move(id)));
}

task<ApiResult<>> get_access_key_last_used(const Backend& backend, Call& call) {
  CO_TRY(const std::string id, call.require("AccessKeyId"));
  const auto answer_if_among = [&](const auto& keys, std::string_view owner) {
    if (std::ranges::find(keys, id, &AccessKey::id) == keys.end()) return false;
    const LastUse::When used = backend.directory.last_use(id);
    call.out.text("UserName", owner);
    call.out.open("AccessKeyLastUsed");
    if (used.us != 0) call.out.date("LastUsedDate", used.us);
    call.out.text("ServiceName", used.us != 0 ? name_of(used.service) : "N/A");
    call.out.text("Region", "N/A");
    call.out.close("AccessKeyLastUsed");
    return true;
  };
  const TenantData& data = call.tenant->data();
  if (call.caller->kind == Identity::Kind::root && answer_if_among(data.tenant.keys(), "")) co_return ApiResult<>();
  for (const auto& [name, user] : data.users.all()) {
    if (answer_if_among(user->keys(), user->name())) co_return ApiResult<>();
  }
  co_return ApiError(kNoSuchEntity, fmt::format("The Access Key with id {} cannot be found.", id));
}

}  // namespace gabion::gateway::iam::api
