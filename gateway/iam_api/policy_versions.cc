// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreatePolicyVersion.html and its kin
#include "common/text.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/policy_answers.h"
#include "gateway/iam_api/previous_document.h"

namespace gabion::gateway::iam::api {
namespace {

// "v3"
ApiResult<std::uint32_t> version_in(const Call& call) {
  TRY(const std::string text, call.require("VersionId"));
  const auto number = text.starts_with('v') ? parse_u64(std::string_view(text).substr(1)) : std::nullopt;
  if (number && *number != 0 && *number <= ~std::uint32_t{0}) return static_cast<std::uint32_t>(*number);
  return ApiError(kValidationError, "VersionId must be of the form v1.");
}

ApiResult<ManagedPolicy> policy_in(const Call& call) {
  TRY(const std::string arn, call.require("PolicyArn"));
  TRY(ListedPolicy listed, find_listed(*call.tenant, arn));
  return std::move(listed.policy);
}

}  // namespace

task<ApiResult<>> create_policy_version(const Backend& backend, Call& call) {
  CO_TRY(std::string arn, call.require("PolicyArn"));
  CO_TRY(std::string document, call.require("PolicyDocument"));
  CO_TRY(const bool use_it, call.boolean("SetAsDefault"));
  CO_TRY(const PolicyVersion made,
         for_policy(co_await backend.accounts.add_policy_version(call.context, policy_editor(call), std::move(arn),
                                                                 std::move(document), use_it)));
  ManagedPolicy policy;
  if (use_it) policy.set_current(made.number());
  write_version(call.out, "PolicyVersion", policy, made, Document::left_out);
  co_return ApiResult<>();
}

task<ApiResult<>> get_policy_version(const Backend&, Call& call) {
  CO_TRY(const ManagedPolicy policy, policy_in(call));
  CO_TRY(const std::uint32_t number, version_in(call));
  for (const PolicyVersion& version : policy.versions()) {
    if (version.number() != number) continue;
    write_version(call.out, "PolicyVersion", policy, version, Document::written);
    co_return ApiResult<>();
  }
  co_return ApiError(kNoSuchEntity, fmt::format("Policy {} version v{} does not exist.", call.get("PolicyArn"), number));
}

task<ApiResult<>> list_policy_versions(const Backend&, Call& call) {
  CO_TRY(const ManagedPolicy policy, policy_in(call));
  call.out.open("Versions");
  for (auto version = policy.versions().rbegin(); version != policy.versions().rend(); ++version) {
    write_version(call.out, "member", policy, *version, Document::left_out);
  }
  call.out.close("Versions");
  call.out.boolean("IsTruncated", false);
  co_return ApiResult<>();
}

task<ApiResult<>> set_default_policy_version(const Backend& backend, Call& call) {
  CO_TRY(std::string arn, call.require("PolicyArn"));
  CO_TRY(const std::uint32_t number, version_in(call));
  co_return for_api(co_await backend.accounts.use_policy_version(call.context, call.actor(), std::move(arn), number));
}

task<ApiResult<>> delete_policy_version(const Backend& backend, Call& call) {
  CO_TRY(std::string arn, call.require("PolicyArn"));
  CO_TRY(const std::uint32_t number, version_in(call));
  co_return for_api(co_await backend.accounts.delete_policy_version(call.context, call.actor(), std::move(arn), number));
}

}  // namespace gabion::gateway::iam::api
