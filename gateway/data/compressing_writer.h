// CompressingWriter is the Writer of one compressed leaf: it turns plaintext into frames (frame_codec.h) and gives those to a
// BlockWriter. Frames that are unlikely to shrink are passed on without being copied or tried. If no frame shrank, the manifest
// is that of an uncompressed leaf. Belongs to one task.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/data/block_writer.h"
#include "gateway/data/frame_memory.h"

namespace gabion::gateway::data {

class CompressingWriter final : public Writer {
 public:
  // What its buffers take out of the memory budget.
  static std::size_t memory_for(std::optional<std::uint64_t> size_hint);

  // `account`: the tenant for whom the savings are counted. `grant` has memory_for(size_hint); the rest of it is the
  // BlockWriter's.
  CompressingWriter(Core& core, Context ctx, std::optional<std::uint64_t> size_hint, KeyStore::DataKey key,
                    std::string storage_class, std::string account, FrameMemory::Grant grant);

  task<Result<void>> append(ByteView plaintext) override;
  task<Result<Written>> finish() override;
  void release() override;

 private:
  // `head`: the first bytes of the frame that begins.
  bool worth_trying(ByteView head) const;
  task<Result<void>> take(ByteView plaintext);
  // Stores a whole frame, compressed if it shrinks.
  task<Result<void>> try_frame(ByteView plain);
  // `size_hint` counts at the first call.
  BlockWriter& blocks(std::uint64_t size_hint);

  Core& core_;
  const Context ctx_;
  const std::optional<std::uint64_t> size_hint_;
  const KeyStore::DataKey key_;
  const std::string storage_class_, account_;
  FrameMemory::Grant grant_;
  Buffer plain_, compressed_;
  std::optional<BlockWriter> blocks_;
  std::vector<std::uint32_t> frames_;  // that are complete
  std::uint64_t size_ = 0;
  bool trying_ = false;    // the open frame is collected in `plain_`
  bool shrank_ = false;    // the last one that was tried
  unsigned failures_ = 0;  // in a row
  std::optional<Error> failed_;
};

}  // namespace gabion::gateway::data
