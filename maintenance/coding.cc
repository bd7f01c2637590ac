#include "maintenance/coding.h"

#include <algorithm>

namespace gabion::gateway::data {

Coding coding_of(const metadata::Manifest& manifest) {
  const auto& blocks = manifest.blocks();
  const bool copies = std::all_of(blocks.begin(), blocks.end(), [](const metadata::Block& block) { return block.copies(); });
  return {{manifest.data_shards(), manifest.parity_shards()}, copies};
}

bool is_underprotected(const ring::Ring& ring, Coding stored, erasure::Profile wanted) {
  if (stored.profile == wanted || stored.spread().shards > ring.width()) return false;
  const ring::FailureModel model(ring);
  return model.of_all_partitions(stored.spread()) < model.of_all_partitions(Coding{wanted, stored.copies}.spread());
}

}  // namespace gabion::gateway::data
