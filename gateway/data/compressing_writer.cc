#include "gateway/data/compressing_writer.h"

#include <algorithm>

#include "gateway/data/frame_codec.h"

namespace gabion::gateway::data {
namespace {

// After so many frames in a row that did not shrink, only every kTriedOnceIn-th is tried.
constexpr unsigned kFrameFailuresMax = 4;
constexpr std::size_t kTriedOnceIn = 16;

std::size_t longest_frame(std::optional<std::uint64_t> size_hint) {
  return static_cast<std::size_t>(std::min<std::uint64_t>(size_hint.value_or(kFrameBytes), kFrameBytes));
}

// A very short block is stored as copies, which may take more than the shards of a longer one.
std::size_t bytes_on_drives(erasure::Profile profile, std::size_t block) {
  const BlockLayout layout(profile, block, block <= kCopiesMax);
  return layout.shards() * layout.shard_bytes();
}

}  // namespace

std::size_t CompressingWriter::memory_for(std::optional<std::uint64_t> size_hint) {
  const std::size_t frame = longest_frame(size_hint);
  return MemoryBudget::footprint(frame) + MemoryBudget::footprint(compressed_max(frame));
}

CompressingWriter::CompressingWriter(Core& core, Context ctx, std::optional<std::uint64_t> size_hint, KeyStore::DataKey key,
                                     std::string storage_class, std::string account, FrameMemory::Grant grant)
    : core_(core),
      ctx_(ctx),
      size_hint_(size_hint),
      key_(std::move(key)),
      storage_class_(std::move(storage_class)),
      account_(std::move(account)),
      grant_(std::move(grant)) {
  const auto allocate = [this](std::size_t bytes) {
    return core_.deps.memory.allocate(grant_.memory.split(MemoryBudget::footprint(bytes)), bytes);
  };
  plain_ = allocate(longest_frame(size_hint));
  compressed_ = allocate(compressed_max(plain_.size()));
}

// The hint is in plaintext bytes, so a BlockWriter never puts compressed frames inline.
BlockWriter& CompressingWriter::blocks(std::uint64_t size_hint) {
  if (!blocks_) blocks_.emplace(core_, ctx_, size_hint, key_, storage_class_, std::move(grant_.memory));
  return *blocks_;
}

void CompressingWriter::release() {
  if (blocks_) blocks_->release();
}

// Bytes that look random may still repeat, which the regular tries find.
bool CompressingWriter::worth_trying(ByteView head) const {
  if (frames_.empty() && !size_hint_) return true;  // it may turn out to be all, and inline
  if (shrank_ || (frames_.size() + 1) % kTriedOnceIn == 0) return true;
  return failures_ < kFrameFailuresMax && !looks_random(head);
}

task<Result<void>> CompressingWriter::append(ByteView plaintext) {
  if (failed_) co_return *failed_;
  auto taken = co_await take(plaintext);
  if (!taken) failed_ = taken.error();
  co_return taken;
}

task<Result<void>> CompressingWriter::take(ByteView plaintext) {
  while (!plaintext.empty()) {
    const std::size_t filled = size_ % kFrameBytes;
    const ByteView piece = plaintext.first(std::min(plaintext.size(), kFrameBytes - filled));
    plaintext = plaintext.subspan(piece.size());
    size_ += piece.size();
    const bool complete = filled + piece.size() == kFrameBytes;
    if (filled == 0) trying_ = worth_trying(piece);
    if (trying_ && filled + piece.size() > plain_.size()) {  // more than was announced
      trying_ = false;
      CO_CHECK(co_await blocks(kBlockBytes).append(plain_.span().first(filled)));
    }
    if (!trying_) {
      CO_CHECK(co_await blocks(size_hint_.value_or(kBlockBytes)).append(piece));
      if (complete) frames_.push_back(kFrameBytes);
    } else if (piece.size() == kFrameBytes) {
      CO_CHECK(co_await try_frame(piece));
    } else {
      std::memcpy(plain_.data() + filled, piece.data(), piece.size());
      if (complete) CO_CHECK(co_await try_frame(plain_.span()));
    }
  }
  co_return Result<void>();
}

task<Result<void>> CompressingWriter::try_frame(ByteView plain) {
  const bool is_all = size_ < kFrameBytes;
  std::optional<std::size_t> length;
  if (!is_all || size_ > kInlineMax) length = compress_frame(plain, compressed_.span());
  if (is_all && length) {
    const erasure::Profile profile = core_.profile(storage_class_);
    if (bytes_on_drives(profile, *length) >= bytes_on_drives(profile, size_)) length.reset();
  }
  shrank_ = length.has_value();
  failures_ = shrank_ ? 0 : failures_ + 1;
  const ByteView stored = length ? ByteView(compressed_.span()).first(*length) : plain;
  frames_.push_back(static_cast<std::uint32_t>(stored.size()));
  return blocks(is_all ? size_ : size_hint_.value_or(kBlockBytes)).append(stored);
}

task<Result<Written>> CompressingWriter::finish() {
  if (failed_) co_return *failed_;
  const std::size_t rest = size_ % kFrameBytes;
  if (rest != 0 && trying_) {
    CO_CHECK(co_await try_frame(plain_.span().first(rest)));
  } else if (rest != 0) {
    frames_.push_back(static_cast<std::uint32_t>(rest));
  }
  plain_ = Buffer();
  compressed_ = Buffer();
  grant_.share.reset();
  CO_TRY(Written written, co_await blocks(0).finish());
  metadata::Manifest& manifest = written.manifest;
  if (manifest.size() == size_) co_return written;
  manifest.set_stored_size(manifest.size());
  manifest.set_size(size_);
  manifest.mutable_frames()->Add(frames_.begin(), frames_.end());
  manifest.set_frames_tag(frames_tag(manifest, key_.key));
  manifest.set_compressed_for(account_);
  co_return written;
}

}  // namespace gabion::gateway::data
