// Blocks that are stored once for all objects that have them: over the real state machine, with simulated drives.
#include <catch2/catch_test_macros.hpp>

#include <set>

#include "common/content_cutter.h"
#include "gateway/data/deduplicating_writer.h"
#include "tests/support/sim/data_world.h"
#include "tests/support/fakes/memory_metadata.h"
#include "tests/support/fakes/newest_level.h"

namespace gabion::test {
namespace {

using namespace gateway::data;  // NOLINT: the subject of every line here

struct DeduplicatingWorld : DataWorld {
  explicit DeduplicatingWorld(std::uint64_t seed = 1)
      : DataWorld({.seed = seed}),
        real(world.clock()),
        once({placement, real, keys, memory, world.clock(), world.rng()}, store.core().options),
        collector(once, {.grace = Duration(0)}) {
    raise_to_newest_level(real);
    metadata::Command bucket;
    bucket.mutable_create_bucket()->set_name("b");
    bucket.mutable_create_bucket()->set_owner("default");
    scope.bucket = real.apply(std::move(bucket)).bucket().id();
    scope.domain = "default";
  }
  ~DeduplicatingWorld() { world.run(once.close()); }

  task<Result<metadata::CommandResult>> put(std::string key, std::string content, std::string storage_class = {}) {
    scope.key = key;
    const std::optional<std::uint64_t> size = hint ? std::optional(content.size()) : std::nullopt;
    CO_TRY(const auto writer, co_await once.write_deduplicated(Context(), "default", size, std::move(storage_class), scope));
    for (std::size_t i = 0; i < content.size(); i += 300'000) {
      CO_CHECK(co_await writer->append(as_bytes(std::string_view(content).substr(i, 300'000))));
    }
    CO_TRY(const Written written, co_await writer->finish());
    if (lose_it) co_return Error(Errc::cancelled, "the client went away");
    metadata::Command command;
    command.mutable_put_object()->set_bucket(scope.bucket);
    command.mutable_put_object()->set_key(key);
    command.mutable_put_object()->mutable_version()->set_size(content.size());
    *command.mutable_put_object()->mutable_manifest() = written.manifest;
    auto result = co_await real.commit(Context(), std::move(command));
    if (result && result->outcome() == metadata::APPLIED) writer->release();
    co_return result;
  }
  void remove(const std::string& key) {
    metadata::Command command;
    command.mutable_delete_object()->set_bucket(scope.bucket);
    command.mutable_delete_object()->set_key(key);
    CHECK(real.apply(std::move(command)).outcome() == metadata::APPLIED);
  }
  std::string get(const std::string& key, std::uint64_t offset = 0, std::uint64_t length = UINT64_MAX) {
    const auto object = world.run(real.object(Context(), scope.bucket, key, metadata::Metadata::With::manifest));
    REQUIRE(object.has_value());
    length = std::min(length, object->version.size() - offset);
    const auto got = world.run(read_all(once, object->version.manifest(), object->manifest, offset, length));
    INFO((got ? "" : got.error().message));
    REQUIRE(got.has_value());
    return *got;
  }
  metadata::DeduplicatedBytes bytes() {
    const auto known = world.run(real.statistics(Context()));
    return known->deduplicated.empty() ? metadata::DeduplicatedBytes() : known->deduplicated.front();
  }
  void collect() {
    settle();
    for (int i = 0; i < 2; ++i) REQUIRE(world.run(collector.run_once(Context())).has_value());
  }

  MemoryMetadata real;
  BlockStore once;
  Collector collector;
  DeduplicationScope scope;
  bool hint = true;
  bool lose_it = false;
};

std::vector<std::size_t> cut(ContentCutter cutter, std::string_view text, std::size_t step) {
  std::vector<std::size_t> lengths(1);
  while (!text.empty()) {
    const std::size_t n = cutter.take(as_bytes(text.substr(0, step)));
    lengths.back() += n;
    text.remove_prefix(n);
    if (cutter.at_cut() && !text.empty()) lengths.push_back(0);
  }
  return lengths;
}

}  // namespace

TEST_CASE("content is cut alike wherever it stands and however it comes, within bounds, and otherwise under another secret") {
  SeededRng rng(7);
  const std::string text = random_text(rng, 24 * MiB);
  const ContentCutter cutter(SecretKey::random(rng));
  const auto lengths = cut(cutter, text, text.size());
  CHECK(cut(cutter, text, 12'345) == lengths);
  CHECK(cut(ContentCutter(SecretKey::random(rng)), text, text.size()) != lengths);
  REQUIRE(lengths.size() > 12);
  REQUIRE(lengths.size() < 48);
  for (std::size_t i = 0; i + 1 < lengths.size(); ++i) {
    CHECK(lengths[i] >= ContentCutter::kLeast);
    CHECK(lengths[i] <= ContentCutter::kMost);
  }
  const auto moved = cut(cutter, random_text(rng, 1000) + text, text.size());
  const std::set<std::size_t> known(lengths.begin(), lengths.end());
  CHECK(std::count_if(moved.begin(), moved.end(), [&](std::size_t n) { return !known.contains(n); }) <= 3);
  const auto zeros = cut(cutter, std::string(9 * MiB, '\0'), 1 * MiB);
  CHECK(std::accumulate(zeros.begin(), zeros.end(), std::size_t{0}) == 9 * MiB);
}

TEST_CASE("what several objects have is stored once, read from each of them, and goes with the last") {
  DeduplicatingWorld w;
  const std::string content = random_text(w.world.rng(), 6 * MiB);
  const std::string edited = content.substr(0, 2 * MiB) + "a few more bytes" + content.substr(2 * MiB);
  REQUIRE(w.world.run(w.put("first", content)).has_value());
  const std::size_t shards = w.shards_stored();
  CHECK(w.bytes().stored() == content.size());
  CHECK(w.bytes().saved() == 0);
  w.hint = false;
  REQUIRE(w.world.run(w.put("same", content)).has_value());
  CHECK(w.shards_stored() == shards);
  CHECK(w.bytes().saved() == content.size());
  REQUIRE(w.world.run(w.put("edited", edited)).has_value());
  CHECK(w.bytes().stored() < content.size() + ContentCutter::kMost);
  CHECK(w.bytes().stored() + w.bytes().saved() == 2 * content.size() + edited.size());
  w.remove("first");
  w.collect();
  CHECK(w.get("same") == content);
  CHECK(w.get("edited", 1 * MiB + 5, 3 * MiB) == edited.substr(1 * MiB + 5, 3 * MiB));
  w.remove("same");
  w.remove("edited");
  w.collect();
  CHECK(w.shards_stored() == 0);
  CHECK(w.bytes().stored() == 0);
  CHECK(w.memory.used() == 0);
}

TEST_CASE("what is little, of another storage class or of another tenant is stored on its own") {
  DeduplicatingWorld w;
  const std::string little = random_text(w.world.rng(), kUndeduplicatedMax);
  for (const bool hint : {true, false}) {
    w.hint = hint;
    REQUIRE(w.world.run(w.put(hint ? "one" : "other", little)).has_value());
  }
  CHECK(w.get("other") == little);
  CHECK(w.bytes().stored() == 0);
  const std::string content = random_text(w.world.rng(), 300'000);
  REQUIRE(w.world.run(w.put("standard", content)).has_value());
  REQUIRE(w.world.run(w.put("archive", content, "ARCHIVE")).has_value());
  CHECK(w.bytes().stored() == 2 * content.size());
  CHECK(w.bytes().saved() == 0);
  const auto secret = [&](const char* tenant) { return w.world.run(w.keys.fingerprint_secret(Context(), tenant)).value(); };
  CHECK(as_text(secret("default").view()) == std::string(as_text(secret("default").view())));
  CHECK(as_text(secret("default").view()) != std::string(as_text(secret("another").view())));
}

TEST_CASE("writers of the same at once agree on one of them, and those that give up leave nothing") {
  DeduplicatingWorld w;
  const std::string content = random_text(w.world.rng(), 3 * MiB);
  std::vector<task<Result<metadata::CommandResult>>> writes;
  for (int i = 0; i < 4; ++i) writes.push_back(w.put(std::to_string(i), content));
  const auto all_at_once = [](auto tasks) -> task<std::size_t> {
    std::size_t done = 0;
    for (const auto& result : co_await gather(std::move(tasks))) done += result && result->outcome() == metadata::APPLIED;
    co_return done;
  };
  CHECK(w.world.run(all_at_once(std::move(writes))) == 4);
  w.collect();
  CHECK(w.bytes().stored() == content.size());
  CHECK(w.get("2") == content);
  const std::size_t shards = w.shards_stored();
  w.lose_it = true;
  CHECK_FALSE(w.world.run(w.put("lost", content + content)).has_value());
  w.collect();
  CHECK(w.shards_stored() == shards);
  for (int i = 0; i < 4; ++i) w.remove(std::to_string(i));
  w.collect();
  CHECK(w.shards_stored() == 0);
  CHECK(w.memory.used() == 0);
}

TEST_CASE("who is so slow that his blocks went meanwhile cannot commit them") {
  DeduplicatingWorld w;
  const std::string content = random_text(w.world.rng(), 400'000);
  w.real.before_commit([](const metadata::Command& command) { return command.has_put_object(); },
                       [&w] {
                         metadata::Command sweep;
                         sweep.mutable_end_write()->set_before_us(UINT64_MAX);
                         CHECK_FALSE(w.real.apply(std::move(sweep)).more());
                       });
  const auto late = w.world.run(w.put("late", content));
  REQUIRE(late.has_value());
  CHECK(late->outcome() == metadata::STALE);
  w.collect();
  CHECK(w.shards_stored() == 0);
  REQUIRE(w.world.run(w.put("late", content)).has_value());
  CHECK(w.get("late") == content);
}

}  // namespace gabion::test
