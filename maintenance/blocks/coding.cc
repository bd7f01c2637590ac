#include "maintenance/blocks/coding.h"

#include <algorithm>

#include "gateway/data/data_store.h"

namespace gabion::gateway::data {

Coding coding_of(const metadata::Manifest& manifest) {
  const auto& blocks = manifest.blocks();
  const bool copies = std::all_of(blocks.begin(), blocks.end(), [](const metadata::Block& block) { return block.copies(); });
  const auto is_large = [](const metadata::Block& block) { return block.length() > kCopiesMax; };
  const bool oversized = copies && std::any_of(blocks.begin(), blocks.end(), is_large);
  return {{manifest.data_shards(), manifest.parity_shards()}, copies, oversized};
}

bool is_underprotected(const ring::Ring& ring, Coding stored, erasure::Profile wanted, ring::Height rule) {
  if (stored.profile == wanted || stored.spread().shards > ring.width()) return false;
  const ring::FailureModel model(ring);
  const Coding reencoded{wanted, stored.copies && !stored.oversized};
  return model.of_all_partitions(reencoded.spread()).improves_on(model.of_all_partitions(stored.spread()), rule);
}

bool is_wasteful(Coding stored, erasure::Profile wanted) {
  const unsigned copies = stored.profile.parity + 1;
  return stored.oversized && wanted.parity >= stored.profile.parity && wanted.total() < copies * wanted.data;
}

}  // namespace gabion::gateway::data
