// Reads of the directory of buckets in parts. Pure functions of a state, with the errors of reads.h.
#pragma once

#include <string_view>

#include "metadata/state/reads.h"
#include "metadata/state/recent_changes.h"

namespace gabion::metadata::reads {

// A limit of 0 counts as 1.
Result<BucketPage> bucket_page(const State& state, std::string_view after, std::size_t limit);
// The records of the names that have changed, as the state has them now.
Result<DirectoryChanges> directory_changes(const State& state, const ChangedNames& changed);
// `directory` is RecentChanges::names_quiet_since().
Result<Revisions> revisions(const State& state, std::uint64_t directory, ReadMode mode);

}  // namespace gabion::metadata::reads
