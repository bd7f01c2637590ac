// Source: https://docs.aws.amazon.com/IAM/latest/APIReference/API_PutUserPolicy.html, API_AttachUserPolicy.html,
// API_PutUserPermissionsBoundary.html and the same for groups and roles
#include <set>

#include "gateway/iam_api/answers.h"
#include "gateway/iam_api/holders.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/previous_document.h"

namespace gabion::gateway::iam::api {
namespace {

std::string_view name_element(Holder::Kind kind) {
  switch (kind) {
    case Holder::Kind::user: return "UserName";
    case Holder::Kind::group: return "GroupName";
    case Holder::Kind::role: break;
  }
  return "RoleName";
}

}  // namespace

task<ApiResult<>> put_inline_policy(const Backend& backend, Call& call) {
  CO_TRY(Holder holder, holder_of(call));
  CO_TRY(std::string name, call.require("PolicyName"));
  CO_TRY(std::string document, call.require("PolicyDocument"));
  co_return for_policy(co_await backend.accounts.put_inline_policy(call.context, policy_editor(call), std::move(holder),
                                                                   std::move(name), std::move(document)));
}

task<ApiResult<>> get_inline_policy(const Backend&, Call& call) {
  CO_TRY(const Holder holder, holder_of(call));
  CO_TRY(const std::string name, call.require("PolicyName"));
  co_return with_holder(call.tenant->data(), holder, [&](const auto& entity) -> ApiResult<> {
    for (const InlinePolicy& policy : entity.policies()) {
      if (!equals_ignoring_case(policy.name(), name)) continue;
      call.out.text(name_element(holder.kind), entity.name());
      call.out.text("PolicyName", policy.name());
      write_document(call.out, "PolicyDocument", policy.document());
      return {};
    }
    return no_such("policy", name);
  });
}

task<ApiResult<>> list_inline_policies(const Backend&, Call& call) {
  CO_TRY(const Holder holder, holder_of(call));
  co_return with_holder(call.tenant->data(), holder, [&](const auto& entity) -> ApiResult<> {
    TRY(Page page, Page::of(call));
    std::set<std::string_view> names;
    for (const InlinePolicy& policy : entity.policies()) names.insert(policy.name());
    call.out.open("PolicyNames");
    for (const std::string_view name : names) {
      if (page.takes(name)) call.out.text("member", name);
    }
    call.out.close("PolicyNames");
    page.write_end(call.out);
    return {};
  });
}

task<ApiResult<>> delete_inline_policy(const Backend& backend, Call& call) {
  CO_TRY(Holder holder, holder_of(call));
  CO_TRY(std::string name, call.require("PolicyName"));
  co_return for_api(
      co_await backend.accounts.delete_inline_policy(call.context, call.actor(), std::move(holder), std::move(name)));
}

task<ApiResult<>> attach_policy(const Backend& backend, Call& call) {
  CO_TRY(Holder holder, holder_of(call));
  CO_TRY(std::string arn, call.require("PolicyArn"));
  co_return for_api(co_await backend.accounts.attach_policy(call.context, call.actor(), std::move(holder), std::move(arn)));
}

task<ApiResult<>> detach_policy(const Backend& backend, Call& call) {
  CO_TRY(Holder holder, holder_of(call));
  CO_TRY(std::string arn, call.require("PolicyArn"));
  co_return for_api(co_await backend.accounts.detach_policy(call.context, call.actor(), std::move(holder), std::move(arn)));
}

task<ApiResult<>> list_attached_policies(const Backend&, Call& call) {
  CO_TRY(const Holder holder, holder_of(call));
  co_return with_holder(call.tenant->data(), holder, [&](const auto& entity) -> ApiResult<> {
    TRY(Page page, Page::of(call));
    google::protobuf::RepeatedPtrField<std::string> taken;
    for (const std::string& arn : std::set<std::string>(entity.attached().begin(), entity.attached().end())) {
      if (page.takes(arn)) *taken.Add() = arn;
    }
    write_attached(call.out, "AttachedPolicies", taken);
    page.write_end(call.out);
    return {};
  });
}

task<ApiResult<>> put_boundary(const Backend& backend, Call& call) {
  CO_TRY(Holder holder, holder_of(call));
  CO_TRY(std::string arn, call.require("PermissionsBoundary"));
  co_return for_api(co_await backend.accounts.set_boundary(call.context, call.actor(), std::move(holder), std::move(arn)));
}

task<ApiResult<>> delete_boundary(const Backend& backend, Call& call) {
  CO_TRY(Holder holder, holder_of(call));
  co_return for_api(co_await backend.accounts.set_boundary(call.context, call.actor(), std::move(holder), {}));
}

}  // namespace gabion::gateway::iam::api
