// How Call::bucket accepts versions that another cluster replicates. The later version of a key wins, so two buckets that
// replicate to each other end with the same current version. References must outlive the tasks.
#pragma once

#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/stamp.h"

namespace gabion::gateway::objects {

// Authorizes s3:ReplicateObject, or s3:ReplicateDelete for a delete marker, and gives the version the time and source of `stamp`.
Outcome<> mark_replica(const Backend& backend, const Call& call, std::string_view key, const Stamp& stamp,
                       metadata::Version& version);

// As commit(), for a PutObject or CompleteUpload of a marked version. ReplicaExists if that is the key's newest version already,
// ReplicaSuperseded if a later one is and the replica cannot be stored below that.
task<Outcome<metadata::CommandResult>> commit_replica(const Backend& backend, const Call& call, metadata::Command command,
                                                      Subject subject, data::Writer* writer = nullptr);

task<Outcome<metadata::Version>> add_replica_marker(const Backend& backend, const Call& call, const std::string& key,
                                                    const Stamp& stamp);

}  // namespace gabion::gateway::objects
