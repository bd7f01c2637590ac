#include "metadata/cluster/copy_checks.h"

#include "metadata/cluster/members.h"

namespace gabion::metadata::cluster {

bool drain_needs_check(const ClusterState& state) {
  std::size_t draining = 0, staying = 0;
  for (const NodeInfo& node : state.nodes()) {
    if (node.metadata() && !node.out()) ++(node.draining() ? draining : staying);
  }
  return draining != 0 && staying < kVotersWanted;
}

std::uint64_t wanted_copy_check(const ClusterState& state) {
  for (const Job& job : state.jobs()) {
    if (job.kind() == JOB_SCRUB && job.state() == JOB_RUNNING && !state.background().paused()) return job.id();
  }
  if (!drain_needs_check(state)) return 0;
  // No job has such an id. It changes with the next job or drain, so that an old result is not taken again.
  std::uint64_t id = (std::uint64_t{1} << 63) | state.last_job();
  for (const NodeInfo& node : state.nodes()) {
    if (node.metadata() && node.draining()) id += std::uint64_t{node.id()} << 32;
  }
  return id;
}

}  // namespace gabion::metadata::cluster
