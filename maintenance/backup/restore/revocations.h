// Finds the access that a restore of accounts brings back although it was revoked later. The restore does not revoke it again
// by itself, as the later change may be the attack or the mistake that it is to undo. Pure.
#pragma once

#include <string>
#include <vector>

#include "maintenance/backup/restore/snapshot.pb.h"

namespace gabion::backup::restore {

// One sentence for each item. `then` is restored, and `newest` is the repository's last snapshot. A policy counts whenever its
// text has changed.
std::vector<std::string> describe_revocations(const Snapshot& then, const Snapshot& newest);

}  // namespace gabion::backup::restore
