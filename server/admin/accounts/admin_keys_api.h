// The routes of `gabion admin admin-key`, which only root reaches. Thread-safe; what they are made from outlives them.
#pragma once

#include "gateway/iam/accounts.h"
#include "server/admin/operation.h"

namespace gabion::serve {

AdminRoutes admin_key_routes(gateway::iam::Accounts& accounts, Clock& clock);

}  // namespace gabion::serve
