// Answers `gabion admin policy test`. References must outlive the task.
#pragma once

#include "gateway/iam_api/call.h"
#include "server/admin/accounts/account_documents.h"

namespace gabion::serve {

task<Result<doc::PolicyTest>> answer_policy_test(const gateway::iam::api::Backend& backend, Context ctx,
                                                 const gateway::iam::TenantView& tenant, const doc::PolicyQuery& given);

}  // namespace gabion::serve
