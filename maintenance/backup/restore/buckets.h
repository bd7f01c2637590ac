// Creates, configures and removes the buckets of a restore. Every step can be repeated. The arguments outlive the tasks.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "maintenance/backup/restore/services.h"
#include "maintenance/backup/restore/snapshot.pb.h"

namespace gabion::backup::restore {

// Creates the bucket `name` like `saved`, without the documents of held_rules(). It gets the creation time `created`, by which a
// repeated call recognizes it. already_exists: another bucket has the name. not_found: the tenant does not exist.
// `may_be_in_use`: if it exists, the settings that it lacks may have been removed on purpose.
task<Result<metadata::Bucket>> create_bucket(const Services& services, const metadata::Bucket& saved, std::string name,
                                             WallMicros created, bool may_be_in_use);
// `made` with those documents of `saved` that would act on objects while they are restored, or right after.
metadata::Bucket held_rules(const metadata::Bucket& saved, const metadata::Bucket& made);
// Sets these documents, except where the bucket has one of the kind by now.
task<Result<void>> apply_rules(const Services& services, const metadata::Bucket& rules);

// A bucket policy with the ARNs of the bucket `from` changed to `to`.
std::string rename_in_policy(std::string policy, std::string_view from, std::string_view to);

// Restores the share links of the disks, which are given by their ids in the snapshot.
task<Result<void>> restore_links(const Services& services, const Snapshot& snapshot,
                                 const std::map<metadata::BucketId, metadata::Bucket>& disks);
// The same for the favorites of users that have none there.
task<Result<void>> restore_favorites(const Services& services, const Snapshot& snapshot,
                                     const std::map<metadata::BucketId, metadata::Bucket>& disks);

// For a bucket without versioning.
task<Result<void>> remove_bucket(const Services& services, const metadata::Bucket& bucket);

}  // namespace gabion::backup::restore
