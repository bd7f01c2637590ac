// A compressed leaf with any changes to its frame table, read in any range and in pieces of any size: refused, or the right
// bytes. With the tag made to fit, or with changed stored bytes, the result may be anything but must have the length that was
// asked for.
#include <fuzzer/FuzzedDataProvider.h>

#include <cstddef>
#include <cstdint>
#include <string>

#include "common/check.h"
#include "common/rng.h"
#include "gateway/data/frame_codec.h"
#include "tests/support/helpers/random_text.h"

namespace gabion::gateway::data {
namespace {

struct Leaf {
  Leaf() {
    SeededRng rng(1);
    for (const std::string& frame : {std::string(kFrameBytes, 'a'), std::string(kFrameBytes, 'b'),
                                     test::random_text(rng, kFrameBytes), test::random_text(rng, 500) + std::string(9000, 'c')}) {
      const Buffer out(kFrameBytes);
      const auto length = compress_frame(as_bytes(frame), out.span());
      const std::string_view form = length ? as_text(out.span().first(*length)) : std::string_view(frame);
      manifest.add_frames(static_cast<std::uint32_t>(form.size()));
      stored += form;
      plain += frame;
    }
    manifest.set_size(plain.size());
    manifest.set_stored_size(stored.size());
    manifest.set_frames_tag(frames_tag(manifest, key));
  }

  SecretKey key;
  std::string plain, stored;
  metadata::Manifest manifest;
};

void damage(FuzzedDataProvider& input, metadata::Manifest& manifest) {
  const auto frame = [&] { return input.ConsumeIntegralInRange(0, manifest.frames_size() - 1); };
  const int kind = input.ConsumeIntegralInRange(0, 5), first = frame(), second = frame();
  const auto amount = static_cast<std::uint32_t>(input.ConsumeIntegral<std::int16_t>());
  if (kind == 0) manifest.mutable_frames()->SwapElements(first, second);
  if (kind == 1 || kind == 2) manifest.set_frames(first, manifest.frames(first) + amount);
  if (kind == 2) manifest.set_frames(second, manifest.frames(second) - amount);
  if (kind == 3) manifest.add_frames(amount);
  if (kind == 4) manifest.set_size(manifest.size() + static_cast<std::uint64_t>(static_cast<std::int32_t>(amount)));
  if (kind == 5 && manifest.frames_size() > 1) manifest.mutable_frames()->RemoveLast();
}

void check_frames(FuzzedDataProvider& input) {
  static const Leaf kLeaf;
  metadata::Manifest manifest = kLeaf.manifest;
  std::string stored = kLeaf.stored;
  for (int left = input.ConsumeIntegralInRange(0, 3); left > 0; --left) damage(input, manifest);
  const bool forged = input.ConsumeBool();
  if (forged) {
    manifest.set_frames_tag(frames_tag(manifest, kLeaf.key));
    const std::string head = input.ConsumeRandomLengthString(100);
    stored.replace(0, head.size(), head);
  }
  const auto offset = input.ConsumeIntegralInRange<std::size_t>(0, kLeaf.plain.size());
  const auto length = input.ConsumeIntegralInRange<std::size_t>(0, kLeaf.plain.size() - offset);
  const auto step = input.ConsumeIntegralInRange<std::size_t>(20, 70'000);
  const bool intact = !forged && manifest.SerializeAsString() == kLeaf.manifest.SerializeAsString();
  auto decoder = RangeDecoder::open(manifest, kLeaf.key, offset, length);
  GABION_CHECK(forged || decoder.has_value() == intact, "a table is accepted if it is intact");
  if (!decoder) return;
  GABION_CHECK(decoder->stored_offset() + decoder->stored_length() <= stored.size(), "only stored bytes are asked for");
  const std::string_view wanted = std::string_view(stored).substr(decoder->stored_offset(), decoder->stored_length());
  std::string got;
  for (std::size_t at = 0; at < wanted.size(); at += step) {
    for (Bytes piece = Bytes::unowned(as_bytes(wanted.substr(at, step))); !piece.empty();) {
      const auto plain = decoder->decode(piece);
      GABION_CHECK(forged || plain.has_value(), "intact frames are decoded");
      if (!plain) return;
      got += plain->text();
    }
  }
  GABION_CHECK(decoder->done() && got.size() == length, "a range has its length");
  GABION_CHECK(forged || got == std::string_view(kLeaf.plain).substr(offset, length), "a range has its bytes");
}

}  // namespace
}  // namespace gabion::gateway::data

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  FuzzedDataProvider input(data, size);
  gabion::gateway::data::check_frames(input);
  return 0;
}
