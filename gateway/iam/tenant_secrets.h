// The owners that bind the sealed fields of a tenant's record to their places (see SecretBox). Part of the format.
#pragma once

#include <string>

#include "gateway/iam/accounts.pb.h"

namespace gabion::gateway::iam {

inline std::string swift_owner(const Tenant& tenant) { return "swift/" + tenant.id(); }
inline std::string document_key_owner(const Tenant& tenant) { return "documents/" + tenant.id(); }

}  // namespace gabion::gateway::iam
