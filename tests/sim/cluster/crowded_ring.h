// A deliberate mistake: the places of a ring are given out as if all drives were on one node.
#pragma once

#include "metadata/records.pb.h"
#include "ring/ring.h"

namespace gabion::test {

inline void crowd_ring(metadata::ClusterState& state) {
  const ring::Ring good = ring::Ring::decode(state.ring()).value();
  std::vector<ring::Drive> blind = good.drives();
  for (ring::Drive& drive : blind) std::fill(drive.domain.begin(), drive.domain.end(), "anywhere");
  const ring::Ring bad = ring::build({}, std::move(blind), good.width(), good.partition_bits()).value();
  std::vector<ring::DriveIndex> table;
  for (std::uint32_t p = 0; p < bad.partitions(); ++p) table.insert(table.end(), bad.row(p).begin(), bad.row(p).end());
  state.set_ring(ring::Ring(good.epoch(), good.partition_bits(), good.width(), good.drives(), std::move(table)).encode());
}

}  // namespace gabion::test
