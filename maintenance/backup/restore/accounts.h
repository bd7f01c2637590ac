// Restores what a snapshot has beside its buckets. Every step can be repeated. The arguments outlive the tasks.
#pragma once

#include <string>
#include <vector>

#include "maintenance/backup/restore/services.h"
#include "maintenance/backup/restore/snapshot.pb.h"

namespace gabion::backup::restore {

using Notes = std::vector<std::string>;  // what came out differently, for the operator

// Whether the cluster has no bucket and no account.
task<Result<bool>> is_empty(const Services& services);
// denied, naming it, if the cluster has a tenant, bucket or access key of the snapshot. The default tenant counts only if it has
// accounts or buckets, and a deleted one unless the job `undeletes`.
task<Result<void>> check_free(const Services& services, const Snapshot& snapshot, bool undeletes);

// Suspends a tenant instead of deleting it, as that job would destroy what the restore loads. Other records stay as they are.
void withdraw_deletion(metadata::Record& record, Notes& notes);
// Unless it `merges`, with the secret of version ids, which every node adopts within a second.
task<Result<void>> restore_accounts(const Services& services, const Snapshot& snapshot, bool merges, Notes& notes);
task<Result<void>> restore_remotes(const Services& services, const Snapshot& snapshot, Notes& notes);
// Settings that the cluster has already stay.
task<Result<void>> restore_alarms(const Services& services, const Snapshot& snapshot);
// A class that needs more drives than the cluster has gets the profile of STANDARD, and a note is returned.
// already_exists: the cluster has a class of this name.
Result<std::string> define_class(metadata::ClusterState& state, const metadata::StorageClass& saved, WallMicros now);
task<Result<void>> restore_classes(const Services& services, const Snapshot& snapshot, Notes& notes);

// Makes an enabled key for each name that has none. `tenant`: only its keys that are not destroyed; empty: all.
// With `undeletes`, also in place of one that this cluster has destroyed.
task<Result<void>> create_keys(const Services& services, const Snapshot& newest, std::string tenant, bool undeletes);
// Gives each key its state in `then`. A key that has been destroyed since is destroyed again.
task<Result<void>> restore_key_states(const Services& services, const Snapshot& then, const Snapshot& newest, Notes& notes);

}  // namespace gabion::backup::restore
