#include "gateway/data/decompressing_reader.h"

#include <algorithm>
#include <optional>

#include "gateway/data/frame_codec.h"
#include "metadata/compressed.h"

namespace gabion::gateway::data {
namespace {

class DecompressingReader final : public Reader {
 public:
  DecompressingReader(std::unique_ptr<Reader> blocks, std::deque<RangeDecoder> decoders, FrameMemory::Grant grant)
      : blocks_(std::move(blocks)), decoders_(std::move(decoders)), grant_(std::move(grant)) {}

  task<Result<Bytes>> next() override {
    if (failed_) co_return *failed_;
    auto plain = co_await decode();
    if (!plain) failed_ = plain.error();
    co_return plain;
  }

 private:
  task<Result<Bytes>> decode() {
    for (;;) {
      while (!decoders_.empty() && decoders_.front().done()) decoders_.pop_front();
      if (decoders_.empty()) {
        grant_ = FrameMemory::Grant();
        co_return Bytes();
      }
      if (stored_.empty()) {
        CO_TRY(stored_, co_await blocks_->next());
        if (stored_.empty()) co_return Error(Errc::corrupt, "a manifest's blocks end before its frames do");
      }
      auto plain = decoders_.front().decode(stored_);
      if (!plain || !plain->empty()) co_return plain;
    }
  }

  const std::unique_ptr<Reader> blocks_;
  std::deque<RangeDecoder> decoders_;  // one for each source
  FrameMemory::Grant grant_;           // for what they allocate
  Bytes stored_;                       // read and not decoded yet
  std::optional<Error> failed_;
};

}  // namespace

task<Result<std::unique_ptr<Reader>>> read_compressed(Core& core, FrameMemory& memory, Context ctx,
                                                      std::deque<ReadSource> sources, std::vector<Pins::Pin> pins,
                                                      KeyStore::Use use) {
  std::deque<RangeDecoder> decoders;
  std::size_t needed = 0;
  for (ReadSource& source : sources) {
    CO_TRY(RangeDecoder decoder, RangeDecoder::open(source.manifest, source.key, source.offset, source.length));
    // To the BlockReader it is an uncompressed leaf of the stored bytes.
    source.offset = decoder.stored_offset();
    source.length = decoder.stored_length();
    source.manifest.set_size(metadata::stored_bytes_of(source.manifest));
    source.manifest.clear_stored_size();
    source.manifest.clear_frames();
    source.manifest.clear_frames_tag();
    needed = std::max(needed, decoder.memory());
    decoders.push_back(std::move(decoder));
  }
  FrameMemory::Grant grant;
  if (needed != 0) {
    CO_TRY(grant, co_await memory.acquire(ctx, needed));
  }
  auto blocks = std::make_unique<BlockReader>(core, ctx, std::move(sources), std::move(pins), use);
  std::unique_ptr<Reader> reader =
      std::make_unique<DecompressingReader>(std::move(blocks), std::move(decoders), std::move(grant));
  co_return reader;
}

}  // namespace gabion::gateway::data
