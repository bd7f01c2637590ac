#include "gateway/data/encode.h"

#include <algorithm>

#include "common/check.h"

namespace gabion::gateway::data {

std::vector<Bytes> encode_block(Core& core, const BlockRef& block, const Buffer& buffer, ShardPlaces places) {
  const BlockLayout layout(block);
  GABION_CHECK(buffer.size() >= layout.buffer_bytes(), "a block is coded in a buffer with room for its parity");
  if (places.shard_bytes != layout.shard_bytes()) places.move_into_a_row(buffer.span(), layout.sealed());
  const Bytes bytes(buffer);
  if (layout.copies()) return std::vector<Bytes>(layout.shards(), bytes.slice(0, layout.sealed()));
  const unsigned k = block.profile.data;
  const std::size_t length = layout.shard_bytes();
  // Shards that have gaps between them are large, so all padding is in the last.
  std::memset(buffer.data() + places.of_sealed_byte(layout.sealed()), 0, k * length - layout.sealed());
  std::vector<Bytes> shards;
  std::vector<ByteView> data;
  std::vector<MutableBytes> parity;
  for (unsigned i = 0; i < block.profile.total(); ++i) {
    const std::size_t at = places.of_sealed_byte(i * length);
    shards.push_back(bytes.slice(at, length));
    if (i < k) data.push_back(shards.back().view());
    else parity.push_back(buffer.span().subspan(at, length));
  }
  if (!parity.empty()) core.codec(block.profile).encode(data, parity);
  return shards;
}

namespace {

// Bytes [begin, end) of all pieces together, with zeros for what is behind them.
Bytes cut(std::span<const Bytes> pieces, std::size_t begin, std::size_t end) {
  while (!pieces.empty() && begin >= pieces.front().size()) {
    begin -= pieces.front().size();
    end -= pieces.front().size();
    pieces = pieces.subspan(1);
  }
  if (!pieces.empty() && end <= pieces.front().size()) return pieces.front().slice(begin, end - begin);
  const Buffer out(end - begin);
  std::byte* to = out.data();
  std::size_t left = out.size();
  for (const Bytes& piece : pieces) {
    const std::size_t n = std::min(left, piece.size() - begin);
    std::memcpy(to, piece.data() + begin, n);
    begin = 0;
    to += n;
    left -= n;
  }
  std::memset(to, 0, left);
  return Bytes(out);
}

}  // namespace

std::vector<Bytes> encode_shards(Core& core, const BlockRef& block, std::span<const Bytes> sealed,
                                 const std::vector<unsigned>& wanted) {
  const BlockLayout layout(block);
  if (layout.copies()) return std::vector<Bytes>(wanted.size(), cut(sealed, 0, layout.sealed()));
  const unsigned k = block.profile.data;
  const std::size_t length = layout.shard_bytes();
  std::vector<Bytes> data;
  std::vector<erasure::Codec::Present> present;
  for (unsigned i = 0; i < k; ++i) {
    data.push_back(cut(sealed, i * length, (i + 1) * length));
    present.push_back({i, data.back().view()});
  }
  std::vector<Bytes> shards;
  std::vector<erasure::Codec::Wanted> parity;
  for (const unsigned shard : wanted) {
    if (shard < k) {
      shards.push_back(data[shard]);
      continue;
    }
    const Buffer coded(length);
    parity.push_back({shard, coded.span()});
    shards.emplace_back(coded);
  }
  if (parity.empty()) return shards;
  const auto coded = core.codec(block.profile).reconstruct(present, parity);
  GABION_CHECK(coded.has_value(), "parity comes from all data shards");
  return shards;
}

}  // namespace gabion::gateway::data
