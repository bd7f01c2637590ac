// How the admin API writes and reads limits (gateway/limits). Pure.
#pragma once

#include "gateway/iam/accounts.h"
#include "gateway/limits/subject.h"
#include "server/admin/accounts/account_documents.h"

namespace gabion::serve {

// Whoever of the tenant has limits: the tenant itself, users, buckets; with what they have stored, where that is known.
std::vector<doc::Limits> limits_json(const gateway::iam::TenantView& tenant, const gateway::limits::Subjects& subjects);

struct LimitsChange {
  gateway::iam::Limited what;
  gateway::iam::Accounts::LimitsEdit edit;
};
Result<LimitsChange> read_limits_change(const doc::LimitsRequest& given);

}  // namespace gabion::serve
