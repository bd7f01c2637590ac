// Answers `gabion admin policy test`: from doc::PolicyQuery to doc::PolicyTest. References must outlive the task.
#pragma once

#include <boost/json/object.hpp>

#include "gateway/iam_api/call.h"

namespace gabion::serve {

task<Result<boost::json::object>> answer_policy_test(const gateway::iam::api::Backend& backend, Context ctx,
                                                     const gateway::iam::TenantView& tenant, const boost::json::object& body);

}  // namespace gabion::serve
