// Digests, deltas and the state folder of the sync client.
#include "client/sync/remote/outline.h"

#include <catch2/catch_test_macros.hpp>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "client/sync/remote/state_folder.h"
#include "common/digest_parts.h"
#include "common/encoding.h"
#include "common/rng.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::sync::remote {
namespace {

class TextReader final : public FileReader {
 public:
  explicit TextReader(std::string_view text) : text_(text) {}
  Result<> read(std::uint64_t offset, MutableBytes out) override {
    REQUIRE(offset + out.size() <= text_.size());
    std::memcpy(out.data(), text_.data() + offset, out.size());
    return {};
  }
  Result<> check_unchanged() override { return {}; }

 private:
  const std::string_view text_;
};

std::string noise(std::uint64_t seed, std::size_t size) {
  std::string text(size, '\0');
  SeededRng(seed).fill(std::as_writable_bytes(std::span(text)));
  return text;
}

Outline outline_of(std::string_view text, std::size_t step = 100'000) {
  Outliner outliner(text.size());
  for (std::size_t at = 0; at < text.size(); at += step) outliner.add(as_bytes(text.substr(at, step)));
  return outliner.finish();
}

std::string apply_delta(std::string_view base, const Body& body) {
  constexpr std::size_t kStep = 70'001;
  std::string delta(body.size(), '\0');
  for (std::size_t at = 0; at < delta.size(); at += kStep) {
    REQUIRE(body.read(at, std::as_writable_bytes(std::span(delta)).subspan(at, std::min(kStep, delta.size() - at))));
  }
  std::string result;
  for (std::size_t at = 0; at < delta.size();) {
    const bool copies = delta[at++] == 'C';
    const std::size_t length = copies ? load_be64(&delta[at + 8]) : __builtin_bswap32(load_le<std::uint32_t>(&delta[at]));
    REQUIRE(length != 0);
    result += copies ? base.substr(load_be64(&delta[at]), length) : std::string_view(delta).substr(at + 4, length);
    at += copies ? 16 : 4 + length;
  }
  return result;
}

TEST_CASE("a file has parts of 64 MiB, and never more than 10,000") {
  CHECK(digest_part_count(0) == 1);
  CHECK(digest_part_count(64 * MiB) == 1);
  CHECK(digest_part_count(64 * MiB + 1) == 2);
  CHECK(digest_part_count(625 * GiB) == 10'000);
  CHECK(digest_part_bytes(625 * GiB + 1) == 128 * MiB);
  CHECK(digest_part_count(UINT64_MAX) <= 10'000);
}

TEST_CASE("the digest of a large file is not that of the small file of its parts' hashes") {
  Outline large;
  large.parts = {sha256(as_bytes("one")), sha256(as_bytes("two"))};
  const std::string small = outline_of(large.parts[0] + large.parts[1]).digest();
  CHECK(large.digest() != small);
  CHECK(digest_text(large.digest()) == hex_encode(as_bytes(small)) + "-2");
  CHECK(outline_of("").digest() == sha256({}));
}

TEST_CASE("a delta gives any range of the file, and sends little more than what changed") {
  const std::string base = noise(1, 20 * MiB);
  const std::string swapped = base.substr(10 * MiB) + base.substr(0, 10 * MiB);
  const Outline known = outline_of(base);
  CHECK(known == outline_of(base, 3 * MiB));
  for (const std::string& text : {"!" + base, base + "!", base.substr(0, 3 * MiB) + base.substr(3 * MiB + 9), swapped}) {
    TextReader file(text);
    const std::vector<Match> matches = find_matches(known, outline_of(text));
    CHECK(delta_body(file, matches, 0, text.size()).value().size() < (text == swapped ? 14 : 4) * MiB);
    constexpr std::size_t kRange = 3'000'001;
    for (std::size_t offset = 0; offset < text.size(); offset += kRange) {
      const std::string wanted = text.substr(offset, kRange);
      const auto body = delta_body(file, matches, offset, wanted.size());
      CHECK((!body || apply_delta(base, *body) == wanted));
    }
  }
  const std::vector<Match> all{{0, base.size(), 0}};
  CHECK(find_matches(known, known) == all);
  CHECK(find_matches(known, outline_of(noise(2, 2 * MiB))).empty());
}

TEST_CASE("the state folder returns outlines unless they are damaged") {
  const test::TempDir directory;
  StateFolder state(directory.path() + "/state");
  const Outline outline = outline_of(noise(3, 2 * MiB));
  CHECK(!state.outline(outline.digest()));
  state.keep(outline);
  CHECK(state.outline(outline.digest()) == outline);
  const std::string path = directory.path() + "/state/outlines/" + hex_encode(as_bytes(outline.digest()));
  std::string damaged = outline.encode();
  damaged[60] ^= 1;
  for (const std::string& text :
       {damaged, outline.encode().substr(0, 70), outline_of(noise(4, 2 * MiB)).encode(), std::string()}) {
    std::ofstream(path) << text;
    CHECK(!state.outline(outline.digest()));
  }
}

TEST_CASE("the state folder stays within its bound, and keeps the outline of a huge file longest") {
  const test::TempDir directory;
  const auto made_up = [](int number, std::size_t pieces) {
    Outline outline;
    outline.size = pieces;
    outline.parts = {sha256(as_bytes(std::to_string(number)))};
    outline.pieces.assign(pieces, {{}, 1});
    return outline;
  };
  StateFolder state(directory.path(), 400 * KiB);
  state.keep(made_up(0, 10'000));
  for (int number = 1; number <= 500; ++number) state.keep(made_up(number, 1));
  const std::filesystem::directory_iterator files(directory.path() + "/outlines");
  CHECK(std::distance(begin(files), end(files)) <= 52);
  CHECK(state.outline(made_up(0, 10'000).digest()));
}

TEST_CASE("an upload that has taken the place of another is not forgotten with it") {
  const test::TempDir directory;
  StateFolder state(directory.path());
  const PendingUpload first{"../node", "a b\n", "first", "content"}, second{"../node", "path", "second", "other"};
  state.keep(first);
  CHECK(state.upload("../node") == first);
  state.keep(second);
  state.forget(first);
  CHECK(state.uploads() == std::vector{second});
  state.forget(second);
  CHECK(state.uploads().empty());
}

}  // namespace
}  // namespace gabion::sync::remote
