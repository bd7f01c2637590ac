// The reads of tree.proto: pure functions of a state, with the errors of reads.h.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "metadata/state/reads.h"
#include "metadata/tree.pb.h"

namespace gabion::metadata::reads {

Result<TreePage> tree(const State& state, const TreeRequest& request, ReadMode mode);

// The path of a stored key; absent if its folder is gone.
Result<std::optional<std::string>> path_of(const KvStore& store, BucketId disk, std::string_view stored_key);

}  // namespace gabion::metadata::reads
