// Compares manifests with what their tiers hold, for the scrub and for `class verify`.
#pragma once

#include <set>

#include "maintenance/object_check.h"

namespace gabion::gateway::data {

struct TierFindings {
  std::uint64_t blocks = 0, blocks_read = 0;
  // A block is missing, has another ETag or does not decrypt. It may also have moved meanwhile: verify their objects.
  std::set<metadata::ManifestId> suspects;
  bool has_more_suspects = false;
  std::uint64_t unchecked = 0;  // blocks
  std::string problem;          // why they are
};

// Asks for each of the `tier_blocks`, and reads a random share of them. The references outlive the task.
task<void> check_tier_blocks(Core& core, Context ctx, std::vector<metadata::Metadata::ListedManifest> manifests,
                             std::uint64_t read_percent, MayContinue may_continue, TierFindings& findings);

}  // namespace gabion::gateway::data
