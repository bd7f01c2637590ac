// Compressed leaves over simulated drives: what is stored, what a range costs, and that damage is never served.
#include <fmt/format.h>

#include <algorithm>
#include <catch2/catch_test_macros.hpp>
#include <functional>

#include "gateway/data/frame_codec.h"
#include "tests/support/sim/data_world.h"

namespace gabion::test {
namespace {

using gateway::data::kFrameBytes;

std::string log_lines(std::size_t size) {
  SeededRng rng(size);
  std::string text;
  while (text.size() < size) text += fmt::format("{} GET /photos/{}.jpg 200 from the cache\n", text.size(), rng.below(1000));
  text.resize(size);
  return text;
}

task<Result<gateway::data::Written>> write_compressed(gateway::data::DataStore& store, std::string_view content,
                                                      std::optional<std::uint64_t> hint, std::size_t step) {
  CO_TRY(auto writer, co_await store.write_compressed(Context(), "default", hint, {}, "acme"));
  for (std::size_t i = 0; i < content.size(); i += step) CO_CHECK(co_await writer->append(as_bytes(content.substr(i, step))));
  auto written = co_await writer->finish();
  if (written) writer->release();
  co_return written;
}

struct CompressingWorld : DataWorld {
  explicit CompressingWorld(DataWorldOptions options = {}) : DataWorld(options) {}

  metadata::Manifest compress(std::string_view content, std::optional<std::uint64_t> hint, std::size_t step = 100'000) {
    const auto written = world.run(write_compressed(store, content, hint, step));
    REQUIRE(written.has_value());
    return written->manifest;
  }
  Result<std::string> range(const metadata::Manifest& leaf, std::uint64_t offset, std::uint64_t length) {
    return world.run(read_all(store, 1, leaf, offset, length));
  }
  bool reads_back(const metadata::Manifest& leaf, std::string_view content, std::size_t offset = 0,
                  std::size_t length = SIZE_MAX) {
    const std::string_view wanted = content.substr(offset, length);
    const auto got = range(leaf, offset, wanted.size());
    return leaf.size() == content.size() && got && *got == wanted;
  }
};

int shrunk_frames(const metadata::Manifest& leaf) {
  return static_cast<int>(std::ranges::count_if(leaf.frames(), [](std::uint32_t length) { return length < kFrameBytes; }));
}

}  // namespace

TEST_CASE("compression: every size comes back, whatever was announced and however it arrives") {
  CompressingWorld w;
  using gateway::data::kInlineMax;
  for (const std::size_t size : {std::size_t{0}, kInlineMax, kInlineMax + 1, kFrameBytes - 1, kFrameBytes, 2 * kFrameBytes + 1}) {
    for (const std::string& content : {log_lines(size), random_text(size)}) {
      const std::optional<std::uint64_t> hints[] = {size, std::nullopt, size + MiB, kInlineMax + 1};
      for (const auto& hint : hints) {
        CAPTURE(size, hint.value_or(0));
        const metadata::Manifest leaf = w.compress(content, hint, hint ? 70'000 : MiB);
        CHECK(w.reads_back(leaf, content));
        CHECK((leaf.inline_data().empty() || leaf.frames().empty()));
        if (size == kInlineMax && !hint) CHECK(!leaf.inline_data().empty());
      }
    }
  }
  w.settle();
  CHECK(w.memory.used() == 0);
}

TEST_CASE("compression: only what shrinks gets a frame table") {
  CompressingWorld w;
  const std::string text = log_lines(4 * kFrameBytes), noise = random_text(16 * kFrameBytes);
  const metadata::Manifest logs = w.compress(text, text.size());
  CHECK(logs.stored_size() * 3 < text.size());
  CHECK(logs.compressed_for() == "acme");
  const metadata::Manifest random = w.compress(noise, noise.size());
  CHECK((random.frames().empty() && random.stored_size() == 0 && random.frames_tag().empty()));
  CHECK(shrunk_frames(w.compress(noise.substr(0, 8 * kFrameBytes) + text, std::nullopt)) == 4);

  std::string repeated;  // looks random in any sample
  while (repeated.size() < 18 * kFrameBytes) repeated += noise.substr(0, 128 * KiB);
  CHECK(shrunk_frames(w.compress(repeated, repeated.size(), 4 * KiB)) == 3);
  // Three copies of two thirds would take more room than the shards of the whole.
  CHECK(w.compress(noise.substr(0, 6000) + std::string(3000, 'x'), 9000).frames().empty());
}

TEST_CASE("compression: a range reads its own frames, also across blocks and with drives away") {
  CompressingWorld w;
  std::string content;
  for (std::size_t i = 0; i < 3; ++i) content += log_lines(MiB + i) + random_text(3 * MiB + i);
  const metadata::Manifest leaf = w.compress(content, content.size());
  REQUIRE(leaf.blocks_size() == 2);
  const std::uint64_t boundary = gateway::data::plain_offset(leaf, leaf.blocks(0).length());
  for (const std::size_t offset :
       {std::size_t{0}, kFrameBytes - 1, MiB - 50, 2 * MiB, 4 * MiB + 7, boundary - 50, content.size() - 1}) {
    CAPTURE(offset);
    const std::uint64_t before = w.store.core().metrics.bytes_read.value();
    CHECK(w.reads_back(leaf, content, offset, 100));
    CHECK(w.store.core().metrics.bytes_read.value() - before <= 2 * kFrameBytes);
  }
  for (std::size_t drive = 0; drive < 2; ++drive) w.placement.detach(w.drive_id(drive));
  CHECK(w.reads_back(leaf, content));
}

TEST_CASE("compression: a damaged frame table is refused") {
  CompressingWorld w;
  const std::string content = log_lines(2 * kFrameBytes) + random_text(kFrameBytes) + log_lines(kFrameBytes + 5000);
  const metadata::Manifest leaf = w.compress(content, content.size());
  REQUIRE(leaf.frames_size() == 5);
  using metadata::Manifest;
  const std::function<void(Manifest&)> damages[] = {
      [](Manifest& m) { m.mutable_frames()->SwapElements(0, 1); },
      // The sum stays, and the third entry leads to the intact fourth frame.
      [](Manifest& m) { m.mutable_frames()->SwapElements(2, 3); },
      // The raw frame seems to begin a byte later.
      [](Manifest& m) {
        m.set_frames(1, m.frames(1) + 1);
        m.set_frames(4, m.frames(4) - 1);
      },
      [](Manifest& m) { m.set_frames(0, 0); },
      [](Manifest& m) { m.mutable_frames()->RemoveLast(); },
      [](Manifest& m) { m.clear_frames(); },
      [](Manifest& m) { m.clear_frames_tag(); },
      [](Manifest& m) { m.clear_stored_size(); },
      [](Manifest& m) { m.set_size(m.size() - 1); },
      [](Manifest& m) {
        m.clear_frames();
        m.clear_frames_tag();
        m.clear_stored_size();
      },
  };
  for (const auto& damage : damages) {
    Manifest damaged = leaf;
    damage(damaged);
    for (std::size_t frame = 0; frame < 5; ++frame) {
      CAPTURE(&damage - damages, frame);
      const auto got = w.range(damaged, frame * kFrameBytes, 100);
      CHECK((!got && got.error().code == Errc::corrupt));
    }
  }
}

TEST_CASE("compression: more writers than the memory has room for take turns") {
  // Their frame buffers alone would leave no room for a block.
  CompressingWorld w({.memory = 24 * MiB});
  const std::string content = log_lines(kFrameBytes + 1);
  std::vector<task<Result<gateway::data::Written>>> writes;
  writes.reserve(60);
  for (int i = 0; i < 60; ++i) writes.push_back(write_compressed(w.store, content, std::nullopt, MiB));
  for (const auto& written : w.world.run(gather(std::move(writes)))) CHECK(written.has_value());
}

}  // namespace gabion::test
