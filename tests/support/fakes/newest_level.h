// A state machine starts at level 0, but a gateway serves only a cluster that is past that. One thread.
#pragma once

#include "common/check.h"
#include "metadata/level.h"
#include "tests/support/fakes/memory_metadata.h"

namespace gabion::test {

// For metadata that has no cluster state yet.
inline void raise_to_newest_level(MemoryMetadata& group) {
  metadata::Command raise, announce;
  raise.mutable_raise_level()->set_level(metadata::kNewestLevel);
  announce.mutable_set_cluster_state()->mutable_state()->set_level(metadata::kNewestLevel);
  GABION_CHECK(group.apply(raise).outcome() == metadata::APPLIED, "a group takes the newest level");
  GABION_CHECK(group.apply(announce).outcome() == metadata::APPLIED, "the cluster state is the first one");
}

}  // namespace gabion::test
