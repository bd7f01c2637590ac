// What a destruction order means for a backup repository.
#pragma once

#include <string>

#include "gateway/data/keys/keys.h"
#include "maintenance/backup/backups.h"
#include "maintenance/backup/repository/care.h"

namespace gabion::backup {

// `id` is hexadecimal. not_found.
task<Result<gateway::data::Destruction>> find_order(Context ctx, gateway::data::KeyStore& keys, std::string id);

// False only if the repository certainly has nothing that the order destroyed.
bool may_hold(const Definition& definition, const gateway::data::Destruction& what, const gateway::data::KnownKeys& known);

bool concerns(const gateway::data::Destruction& what, const repository::SavedBucket& bucket);
// For a bucket that the order concerns, and whose changes up to the end of the order are committed.
task<Result<repository::Removed>> purge(repository::Repository repository, gateway::data::Destruction what,
                                        repository::SavedBucket bucket, repository::Pace pace);

void add_removed(repository::Removed& sum, const repository::Removed& more);

}  // namespace gabion::backup
