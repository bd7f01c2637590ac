#include "gateway/data/seal.h"

#include <algorithm>

#include "common/check.h"

namespace gabion::gateway::data {

MutableBytes BlockSealer::take_room(std::size_t most) {
  const std::size_t at = places_.of_sealed_byte(written_);
  const std::size_t n = std::min(most, places_.shard_bytes - written_ % places_.shard_bytes);
  GABION_CHECK(at + n <= into_.size(), "a block buffer has room for what is sealed into it");
  written_ += n;
  return into_.subspan(at, n);
}

void BlockSealer::append(ByteView plain) {
  while (!plain.empty()) {
    if (in_segment_ == 0) aead_.begin_seal(segment_nonce(ordinal_, segment_), as_bytes(block_.raw()));
    const MutableBytes room = take_room(std::min(plain.size(), kSegmentBytes - in_segment_));
    aead_.update(plain.first(room.size()), room.data());
    plain_ += room.size();
    in_segment_ += room.size();
    plain = plain.subspan(room.size());
    if (in_segment_ == kSegmentBytes) end_segment();
  }
}

void BlockSealer::end_segment() {
  AeadTag tag{};
  aead_.finish_seal(tag);
  for (ByteView rest = tag; !rest.empty();) {
    const MutableBytes room = take_room(rest.size());
    std::memcpy(room.data(), rest.data(), room.size());
    rest = rest.subspan(room.size());
  }
  in_segment_ = 0;
  ++segment_;
}

std::size_t BlockSealer::finish() {
  if (in_segment_ != 0) end_segment();
  return written_;
}

namespace {

// Walks pieces of bytes that may end anywhere.
class PieceCursor {
 public:
  explicit PieceCursor(std::span<const Bytes> pieces) : pieces_(pieces) {}

  // The next `length` bytes, where they are. Valid until the next call.
  std::span<const ByteView> take(std::size_t length) {
    runs_.clear();
    for (; length != 0; length -= runs_.back().size()) runs_.push_back(next_run(length));
    return runs_;
  }

  AeadTag take_tag() {
    AeadTag tag{};
    for (std::size_t filled = 0; filled < tag.size();) {
      const ByteView run = next_run(tag.size() - filled);
      std::memcpy(tag.data() + filled, run.data(), run.size());
      filled += run.size();
    }
    return tag;
  }

 private:
  ByteView next_run(std::size_t most) {
    while (rest_.empty()) {
      GABION_CHECK(!pieces_.empty(), "the pieces hold every segment asked for");
      rest_ = pieces_.front().view();
      pieces_ = pieces_.subspan(1);
    }
    const ByteView run = rest_.first(std::min(most, rest_.size()));
    rest_ = rest_.subspan(run.size());
    return run;
  }

  std::span<const Bytes> pieces_;  // not begun yet
  ByteView rest_;                  // of the one before them
  std::vector<ByteView> runs_;
};

// `place` gives where the plaintext of the next segment goes, of so many bytes.
template <class Place>
Result<void> open_each(Aead& aead, const BlockRef& block, std::size_t first, std::size_t end, std::span<const Bytes> sealed,
                       Place place) {
  const BlockLayout layout(block);
  const BlockId id = block.sealed_as.value_or(block.id);
  PieceCursor cursor(sealed);
  for (std::size_t i = first; i < end; ++i) {
    const std::size_t plain = layout.segment_plain(i);
    const std::span<const ByteView> ciphertext = cursor.take(plain);
    const AeadTag tag = cursor.take_tag();
    const Nonce nonce = segment_nonce(block.ordinal, static_cast<std::uint32_t>(i));
    TRY_OK(aead.open(nonce, as_bytes(id.raw()), ciphertext, tag, place(plain)));
  }
  return {};
}

Nonce inline_nonce() { return segment_nonce(kInlineOrdinal, 0); }

}  // namespace

Result<void> open_segments(Aead& aead, const BlockRef& block, std::size_t first, std::size_t end,
                           std::span<const Bytes> sealed, MutableBytes out) {
  const auto next = [&out](std::size_t plain) {
    const MutableBytes here = out.first(plain);
    out = out.subspan(plain);
    return here;
  };
  TRY_OK(open_each(aead, block, first, end, sealed, next));
  GABION_CHECK(out.empty(), "the plaintext of the segments fills the buffer");
  return {};
}

Result<void> verify_segments(Aead& aead, const BlockRef& block, std::size_t first, std::size_t end,
                             std::span<const Bytes> sealed) {
  std::vector<std::byte> scratch(kSegmentBytes);  // small enough for the processor's cache
  const auto same = [&scratch](std::size_t plain) { return MutableBytes(scratch).first(plain); };
  return open_each(aead, block, first, end, sealed, same);
}

std::string seal_inline(Aead& aead, ByteView plain) {
  std::string out(plain.size() + kTagBytes, '\0');
  aead.seal(inline_nonce(), as_bytes(kInlineAad), plain, std::as_writable_bytes(std::span(out)));
  return out;
}

Result<Bytes> open_inline(Aead& aead, std::string_view sealed) {
  if (sealed.size() < kTagBytes) return Error(Errc::corrupt, "inline data is shorter than its tag");
  Buffer out(sealed.size() - kTagBytes);
  TRY_OK(aead.open(inline_nonce(), as_bytes(kInlineAad), as_bytes(sealed), out.span()));
  return Bytes(out);
}

}  // namespace gabion::gateway::data
