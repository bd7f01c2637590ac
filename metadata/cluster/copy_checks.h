// When the nodes check their copies of the metadata, and how heartbeats carry the results. Pure.
#pragma once

#include <cstdint>
#include <string_view>

#include "metadata/records.pb.h"

namespace gabion::metadata::cluster {

// A drain is leaving fewer than three metadata nodes, so unnoticed damage on one of them would stop the cluster.
bool drain_needs_check(const ClusterState& state);

// The id of the check that every node runs, for a scrub or for such a drain; 0: none.
std::uint64_t wanted_copy_check(const ClusterState& state);

// In CopyCheckReport.problems and Job.metadata_problems, these words mark a finding that does not fail the scrub.
inline constexpr std::string_view kCopyRepaired = "was damaged and has been repaired";
inline bool is_repaired_copy(std::string_view problem) { return problem.find(kCopyRepaired) != std::string_view::npos; }

}  // namespace gabion::metadata::cluster
