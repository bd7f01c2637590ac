// The version log of followed buckets (version_log.proto): what each command changed in their versions, kept until every follower
// has released it. It is derived from the rows that a command wrote, so no command needs to know of it.
#pragma once

#include "metadata/state/apply.h"
#include "metadata/state/reads.h"
#include "metadata/version_log.pb.h"

namespace gabion::metadata {

namespace apply {

// After each command.
Result<void> log_versions(Transaction& tx, const Step& step);
Result<CommandResult> follow_bucket(Transaction& tx, const Step& step, const FollowBucket& command);
// Their entries go with the next trimming. Scans.
Result<void> remove_all_followers(Transaction& tx);
// Removes the followers that have left an entry unreleased since `before`, and entries that nobody needs. Scans, and returns
// whether there is more to do.
Result<bool> trim_version_logs(Transaction& tx, const Step& step, WallMicros before);

}  // namespace apply

namespace reads {

Result<VersionLogPage> version_log(const State& state, const VersionLogRequest& request);

}  // namespace reads

}  // namespace gabion::metadata
