// One authenticated request of MinIO's admin API, and the functions that answer such requests. A Command belongs to one task.
#pragma once

#include <boost/json.hpp>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>
#include "gateway/aws/uri.h"
#include "gateway/iam_api/audited_call.h"
#include "server/minio/admin_dialect.h"

namespace gabion::serve::mc {

namespace iam = gateway::iam;
namespace api = gateway::iam::api;
namespace json = boost::json;
using api::ApiError;
using api::ApiResult;
using api::ErrorCode;

inline constexpr ErrorCode kInvalidArgument{"XMinioAdminInvalidArgument", 400, "An argument is not valid."};
inline constexpr ErrorCode kNoSuchUser{"XMinioAdminNoSuchUser", 404, "The specified user does not exist."};
inline constexpr ErrorCode kNoSuchGroup{"XMinioAdminNoSuchGroup", 404, "The specified group does not exist."};

struct Command {
  using Arguments = std::initializer_list<std::pair<std::string_view, std::string_view>>;

  const Services& services;
  Context ctx;
  const gateway::s3::RequestTarget& uri;
  api::AuditedCall& audited;
  const gateway::policy::Facts& facts;
  iam::TenantPtr tenant;  // the caller's, as it was when the request came
  json::object body;
  std::string_view minio_actions;  // for kMinioActionKey, without "admin:"; spaces separate alternatives

  const iam::Identity& caller() const { return *audited.caller.identity; }
  iam::Actor actor() const { return iam::Actor(audited.caller.identity); }
  iam::Accounts& accounts() const { return services.iam.accounts; }
  const iam::TenantData& data() const { return tenant->data(); }

  std::vector<std::string> parameters(std::string_view name) const;
  std::string parameter(std::string_view name) const;  // empty if absent
  // Members of the body. Null counts as absent, and absent as empty.
  const json::value& member(std::string_view name) const;
  ApiResult<std::string> text(std::string_view name) const;
  ApiResult<std::vector<std::string>> texts(std::string_view name) const;

  // Whether the IAM API would allow the caller this action with these parameters.
  ApiResult<> authorize(std::string_view action, Arguments arguments = {}) const;
};

ApiError to_minio(const Error& error);
template <class T>
ApiResult<T> for_minio(Result<T> result) {
  if (!result) return to_minio(result.error());
  return api::for_api(std::move(result));
}

// MinIO tells names apart by case, so "Bob" must not reach the user "bob".
template <class T>
const T* find_exact(const iam::Named<T>& entities, std::string_view name) {
  const T* const entity = entities.find(name);
  return entity != nullptr && entity->name() == name ? entity : nullptr;
}

// "enabled" or "on", "disabled" or "off".
ApiResult<bool> is_enabled(std::string_view status);
std::vector<std::string> policy_names(const google::protobuf::RepeatedPtrField<std::string>& arns);

// A null value is an empty body.
using Reply = task<ApiResult<json::value>>;

// users.cc
Reply add_user(Command& command);
Reply remove_user(Command& command);
Reply set_user_status(Command& command);
Reply get_user(Command& command);
Reply list_users(Command& command);
Reply update_group_members(Command& command);
Reply set_group_status(Command& command);
Reply get_group(Command& command);
Reply list_groups(Command& command);

// policies.cc
Reply add_policy(Command& command);
Reply remove_policy(Command& command);
Reply get_policy(Command& command);
Reply list_policies(Command& command);
Reply attach_policies(Command& command);
Reply detach_policies(Command& command);
Reply set_policies(Command& command);
Reply list_policy_entities(Command& command);

// service_accounts.cc
Reply add_service_account(Command& command);
Reply update_service_account(Command& command);
Reply delete_service_account(Command& command);
Reply get_service_account(Command& command);
Reply list_service_accounts(Command& command);
Reply list_access_keys(Command& command);

// capacity.cc
Reply get_server_info(Command& command);
Reply get_data_usage(Command& command);
Reply get_bucket_quota(Command& command);
Reply set_bucket_quota(Command& command);

}  // namespace gabion::serve::mc
