// A drive that tenants share: who is written when, and in slices of what size.
#include <catch2/catch_test_macros.hpp>

#include "chunkserver/slice_size.h"
#include "chunkserver/write_queue.h"
#include "common/use_task.h"
#include "tests/unit/chunkserver/drive_world.h"

namespace gabion::chunkserver::test {
namespace {

constexpr std::uint32_t kFlooding = 1, kQuiet = 2;

std::shared_ptr<Work> put_of(std::uint32_t tenant, std::uint64_t key, std::uint32_t length) {
  auto work = std::make_shared<Work>();
  work->tenant = tenant;
  work->shard.key = key_of(key);
  work->add_record(length);
  return work;
}

std::shared_ptr<Work> remove_of(std::uint64_t key) {
  auto work = std::make_shared<Work>();
  work->kind = Work::Kind::remove;
  work->keys = {key_of(key)};
  work->add_record(0);
  return work;
}

constexpr WriteQueue::Most kOneWork{1, GiB}, kAllWorks{1000, GiB};

TEST_CASE("tenants that keep a drive busy get as many bytes each, however many puts they have waiting") {
  WriteQueue queue;
  std::uint64_t key = 0;
  for (int i = 0; i < 100; ++i) queue.push(put_of(kFlooding, ++key, MiB));
  for (int i = 0; i < 2; ++i) queue.push(put_of(kQuiet, ++key, 64 * KiB));
  std::map<std::uint32_t, int> puts;
  while (puts[kFlooding] < 50) {
    const std::uint32_t tenant = queue.take(kOneWork).front()->tenant;
    queue.written();
    REQUIRE(++puts[tenant] <= 50 * 16);
    if (tenant == kQuiet) queue.push(put_of(kQuiet, ++key, 64 * KiB));
  }
  CHECK(puts[kQuiet] >= 49 * 16);
}

TEST_CASE("what is about one shard is written in the order in which it came") {
  WriteQueue queue;
  const Works came = {put_of(kFlooding, 1, MiB), remove_of(1), remove_of(2), put_of(kQuiet, 2, 1), put_of(3, 3, 1)};
  for (const auto& work : came) queue.push(work);
  CHECK(queue.take(kAllWorks) == Works{came[4], came[0], came[1], came[2], came[3]});
  queue.written();

  queue.push(put_of(kFlooding, 1, MiB));
  const Works batch = queue.take(kAllWorks);
  queue.push(put_of(kQuiet, 1, 1));
  CHECK(queue.take_passing(kAllWorks, batch, MiB).empty());
}

TEST_CASE("a batch goes on between those that pass it, and is passed by no more than it has itself") {
  WriteQueue queue;
  queue.push(put_of(kFlooding, 0, MiB));
  const Works batch = queue.take(kAllWorks);
  queue.push(remove_of(1));  // which waits, and keeps nobody
  for (std::uint32_t tenant = 2; tenant < 100; ++tenant) queue.push(put_of(tenant, tenant, 64 * KiB));
  int passed = 0;
  while (!queue.take_passing(kOneWork, batch, MiB).empty()) {
    ++passed;
    CHECK(queue.take_passing(kOneWork, batch, MiB).empty());
  }
  CHECK(passed == 16);
}

TEST_CASE("a small put passes each of several floods") {
  WriteQueue queue;
  for (std::uint32_t key = 0; key < 9; ++key) queue.push(put_of(10 + key % 3, key, 8 * MiB));
  while (!queue.empty()) {
    const Works batch = queue.take(kOneWork);
    const auto small = put_of(kQuiet, 100, 64 * KiB);
    queue.push(small);
    REQUIRE(queue.take_passing(kAllWorks, batch, 7 * MiB) == Works{small});
    CHECK(queue.take_passing(kAllWorks, batch, 7 * MiB).empty());
    queue.written();
  }
}

std::size_t slice_learnt(Duration sync, std::size_t bytes_a_microsecond) {
  SliceSize size(256 * KiB, 16 * MiB);
  for (int i = 0; i < 1000; ++i) {
    const std::size_t bytes = size.next(GiB);
    const Duration waited = i % 3 == 0 ? std::chrono::milliseconds(30) : Duration::zero();
    size.took(bytes, waited + sync + std::chrono::microseconds(bytes / bytes_a_microsecond));
  }
  return size.bytes();
}

TEST_CASE("slices become as large as suits the drive") {
  CHECK(slice_learnt(std::chrono::milliseconds(10), 150) / (100 * KiB) == 29);   // one that seeks: 20 ms of writing
  CHECK(slice_learnt(std::chrono::microseconds(20), 3000) / (100 * KiB) == 14);  // a fast one: half a millisecond
  CHECK(slice_learnt(std::chrono::microseconds(100), 100) == 256 * KiB);
}

// Puts once the drive has synced so often, and tells how often it has when that is answered.
task<std::uint64_t> put_after_syncs(World& w, std::uint64_t syncs, Context ctx, std::uint64_t key, std::size_t length) {
  while (w.drive.metrics.syncs.value() < syncs) co_await asio::post(w.world.executor(), use_task);
  const auto put = co_await w.store().put(ctx, key_of(key), std::vector(1, Bytes::copy_of(std::string(length, 'x'))));
  CHECK(put.has_value());
  co_return w.drive.metrics.syncs.value();
}

TEST_CASE("a small shard does not wait for the end of another tenant's large one") {
  World w{DriveOptions{}};
  std::vector<task<std::uint64_t>> puts;
  puts.push_back(put_after_syncs(w, 0, {.shared = true, .tenant = kFlooding}, 1, 8 * MiB));
  puts.push_back(put_after_syncs(w, 2, {.shared = true, .tenant = kQuiet}, 2, 10 * KiB));
  const auto syncs = w.world.run(gather(std::move(puts)));
  CHECK(syncs[1] < syncs[0] / 2);
  w.crash(sim::kCrashes[0]);
  CHECK(w.read(1)->size() == 8 * MiB);
  CHECK(w.read(2)->size() == 10 * KiB);
}

TEST_CASE("a drive writes in slices only while tenants share it") {
  World w{DriveOptions{}};
  CHECK(w.world.run(put_after_syncs(w, 0, {.tenant = kFlooding}, 1, MiB)) == 1);
  CHECK(w.world.run(put_after_syncs(w, 0, {.tenant = kQuiet}, 2, MiB)) == 5);
  w.world.run(w.world.clock().sleep(Sharing::kLasts));
  CHECK(w.world.run(put_after_syncs(w, 0, {.tenant = kQuiet}, 3, MiB)) == 6);
}

}  // namespace
}  // namespace gabion::chunkserver::test
