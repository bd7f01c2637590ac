#include "gateway/iam_api/previous_document.h"

#include <algorithm>
#include <tuple>

#include "gateway/iam/namesakes.h"
#include "gateway/iam_api/holders.h"

namespace gabion::gateway::iam::api {
namespace {

// Empty if there is none.
std::string replaced_document(const Call& call, const TenantData& data) {
  if (call.about == About::policy) {
    const ManagedPolicy* const managed = find_policy(data, call.get("PolicyArn"));
    return managed != nullptr ? current_document(*managed) : std::string();
  }
  if (call.get("Action") == "UpdateAssumeRolePolicy") {
    const Role* const role = data.roles.find(call.get("RoleName"));
    return role != nullptr ? show_principals(data, role->trust()) : std::string();
  }
  std::string document;
  const auto read = [&](const auto& entity) {
    const auto found = std::ranges::find(entity.policies(), call.get("PolicyName"), &InlinePolicy::name);
    if (found != entity.policies().end()) document = found->document();
    return ApiResult<>();
  };
  if (const auto holder = holder_of(call)) std::ignore = with_holder(data, *holder, read);
  return document;
}

}  // namespace

Actor policy_editor(const Call& call) {
  Actor actor = call.actor();
  if (const std::string* const previous = call.parameters.find("PreviousDocument")) {
    actor.precondition = [&call, previous](const TenantData& data) -> Result<void> {
      if (replaced_document(call, data) == *previous) return {};
      return Error(Errc::conflict, "the policy was changed meanwhile: read it again");
    };
  }
  return actor;
}

}  // namespace gabion::gateway::iam::api
