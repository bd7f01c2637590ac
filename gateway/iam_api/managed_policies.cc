// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_CreatePolicy.html and its kin
#include <algorithm>

#include "gateway/iam_api/answers.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/policy_answers.h"

namespace gabion::gateway::iam::api {
namespace {

void write_policy(s3::XmlWriter& out, std::string_view tag, const ListedPolicy& listed, PolicyUses& uses) {
  out.open(tag);
  write_policy_fields(out, listed, uses);
  out.close(tag);
}

template <class T>
void write_entities(s3::XmlWriter& out, std::string_view kind, const Named<T>& entities, const std::string& arn) {
  const std::string list = fmt::format("Policy{}s", kind);
  out.open(list);
  for (const auto& [name, entity] : entities.all()) {
    if (std::find(entity->attached().begin(), entity->attached().end(), arn) == entity->attached().end()) continue;
    out.open("member");
    out.text(fmt::format("{}Name", kind), entity->name());
    out.text(fmt::format("{}Id", kind), entity->id());
    if constexpr (!std::is_same_v<T, Role>) {
      if (!entity->display_name().empty()) out.text("DisplayName", entity->display_name());
    }
    out.close("member");
  }
  out.close(list);
}

}  // namespace

task<ApiResult<>> create_policy(const Backend& backend, Call& call) {
  CO_TRY(NewEntity policy, call.new_entity("PolicyName"));
  CO_TRY(std::string document, call.require("PolicyDocument"));
  CO_TRY(const ManagedPolicy made,
         for_policy(co_await backend.accounts.create_policy(call.context, call.actor(), std::move(policy), std::move(document),
                                                            call.get("Description"))));
  PolicyUses uses(call.tenant->data());
  write_policy(call.out, "Policy", {policy_arn(*call.tenant, made), made}, uses);
  co_return ApiResult<>();
}

task<ApiResult<>> get_policy(const Backend&, Call& call) {
  CO_TRY(const std::string arn, call.require("PolicyArn"));
  CO_TRY(const ListedPolicy listed, find_listed(*call.tenant, arn));
  PolicyUses uses(call.tenant->data());
  write_policy(call.out, "Policy", listed, uses);
  co_return ApiResult<>();
}

task<ApiResult<>> list_policies(const Backend&, Call& call) {
  CO_TRY(Page page, Page::of(call));
  CO_TRY(const bool only_attached, call.boolean("OnlyAttached"));
  const std::string prefix = call.get("PathPrefix");
  PolicyUses uses(call.tenant->data());
  call.out.open("Policies");
  for (const ListedPolicy& one : list_policies_of(*call.tenant, call.get("Scope"))) {
    const bool wanted = one.policy.path().starts_with(prefix) && (!only_attached || uses.attached[one.arn] != 0);
    if (wanted && page.takes(one.place())) write_policy(call.out, "member", one, uses);
  }
  call.out.close("Policies");
  page.write_end(call.out);
  co_return ApiResult<>();
}

task<ApiResult<>> delete_policy(const Backend& backend, Call& call) {
  CO_TRY(std::string arn, call.require("PolicyArn"));
  co_return for_api(co_await backend.accounts.delete_policy(call.context, call.actor(), std::move(arn)));
}

task<ApiResult<>> list_entities_for_policy(const Backend&, Call& call) {
  CO_TRY(const std::string arn, call.require("PolicyArn"));
  const TenantData& data = call.tenant->data();
  if (!call.tenant->policy(arn)) co_return ApiError(kNoSuchEntity, fmt::format("Policy {} was not found.", arn));
  const std::string filter = call.get("EntityFilter");
  if (filter.empty() || filter == "Group") write_entities(call.out, "Group", data.groups, arn);
  if (filter.empty() || filter == "User") write_entities(call.out, "User", data.users, arn);
  if (filter.empty() || filter == "Role") write_entities(call.out, "Role", data.roles, arn);
  call.out.boolean("IsTruncated", false);
  co_return ApiResult<>();
}

}  // namespace gabion::gateway::iam::api
