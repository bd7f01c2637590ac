#include "gateway/data/shard_places.h"

#include <algorithm>
#include <cstring>

#include "chunkserver/shard_store.h"

namespace gabion::gateway::data {

ShardPlaces ShardPlaces::for_drives(const BlockLayout& layout, MutableBytes buffer) {
  constexpr std::size_t kPage = chunkserver::kPageBytes;
  const std::size_t bytes = layout.shard_bytes();
  const std::size_t stride = (bytes + kPage - 1) / kPage * kPage;
  if (layout.copies() || bytes < chunkserver::kPageAlignedFrom || kPage + layout.shards() * stride > buffer.size()) return {};
  const std::size_t start = reinterpret_cast<std::uintptr_t>(buffer.data()) % kPage;
  return {
      .first = (chunkserver::page_offset_on_drive(bytes) + kPage - start) % kPage, .shard_bytes = bytes, .gap = stride - bytes};
}

void ShardPlaces::move_into_a_row(MutableBytes buffer, std::size_t sealed) {
  if (in_a_row()) return;
  for (std::size_t at = 0; at < sealed; at += shard_bytes) {
    std::memmove(buffer.data() + at, buffer.data() + of_sealed_byte(at), std::min(shard_bytes, sealed - at));
  }
  *this = {};
}

}  // namespace gabion::gateway::data
