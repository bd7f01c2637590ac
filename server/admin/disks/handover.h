// A handover disables a leaver and passes the leaver's disks and links to a successor. It keeps no state of its own: the plan
// follows from the accounts, members and links, and each step is one atomic change of them. So it can be repeated at any time.
// References must outlive the task.
#pragma once

#include "gateway/iam/tenant_view.h"
#include "gateway/objects/call.h"
#include "server/admin/disks/disks_api.h"
#include "server/admin/disks/handover_documents.h"

namespace gabion::serve {

// conflict if a name means one person among the users and another in the directory.
task<Result<void>> check_handover_names(const gateway::iam::api::Backend& people, gateway::iam::TenantPtr tenant,
                                        std::string leaver, std::string successor);

// `leaver_name` may be an id. It acts with the rights of the caller.
task<Result<doc::Handover>> hand_over(const DisksApi::Parts& parts, const gateway::objects::Call& call,
                                      const gateway::iam::TenantView& tenant, std::string leaver_name,
                                      const doc::HandoverRequest& given);

}  // namespace gabion::serve
