// Defects of RocksDB 7.8 that RocksKv has to work around.
#include <fmt/format.h>
#include <rocksdb/env.h>

#include <catch2/catch_test_macros.hpp>
#include <filesystem>
#include <fstream>
#include <future>
#include <thread>

#include "metadata/store/rocks_kv.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::metadata::test {
namespace {

struct RocksFolder {
  gabion::test::TempDir dir;
  std::unique_ptr<PosixDisk> disk = PosixDisk::open_root(dir.path()).value();

  std::string path(const std::string& name) const { return dir.path() + "/" + name; }
  std::unique_ptr<RocksKv> open(const std::string& name) const {
    RocksOptions options;
    options.table_bytes = 64 * KiB;
    return RocksKv::open(path(name), RocksMemory(options), std::make_shared<Ballast>(*disk, "ballast", MiB)).value();
  }
};

void write_row(KvStore& store, std::initializer_list<Table> tables, const std::string& key, const std::string& value) {
  Changes changes;
  for (const Table table : tables) changes[static_cast<std::size_t>(table)][key] = value;
  store.write(changes).value();
}

void flip_first_byte(const std::filesystem::path& path) {
  std::fstream file(path, std::ios::in | std::ios::out | std::ios::binary);
  const auto byte = static_cast<char>(file.get() ^ 0xff);
  file.seekp(0).put(byte);
}

// Occupies RocksDB's flush threads until `release` is ready.
void hold_flushes(const std::shared_future<void>& release) {
  rocksdb::Env* const env = rocksdb::Env::Default();
  const auto wait = [](void* argument) {
    const std::unique_ptr<std::shared_future<void>> future(static_cast<std::shared_future<void>*>(argument));
    future->wait();
  };
  for (int i = 0; i < env->GetBackgroundThreads(rocksdb::Env::HIGH); ++i) {
    env->Schedule(wait, new std::shared_future<void>(release), rocksdb::Env::HIGH);
  }
}

}  // namespace

TEST_CASE("a scan that cannot read the start of a table file fails instead of ending early") {
  constexpr int kRows = 400;
  const RocksFolder folder;
  {
    const auto store = folder.open("db");
    std::vector<std::string> rows;
    for (int i = 0; i < kRows; ++i) {
      rows.push_back(fmt::format("{:04}", i));
      write_row(*store, {Table::journal}, rows.back(), std::string(1000, 'x'));
    }
    store->purge(Table::journal, rows);  // puts them all into the last level
    REQUIRE(store->flush().has_value());
  }
  int files = 0;
  for (const auto& entry : std::filesystem::directory_iterator(folder.path("db"))) {
    if (entry.path().extension() != ".sst") continue;
    ++files;
    flip_first_byte(entry.path());
    {
      const auto store = folder.open("db");
      const auto rows = store->iterate(Table::journal, {});
      int seen = 0;
      for (rows->seek({}); rows->valid(); rows->next()) ++seen;
      CAPTURE(entry.path(), seen);
      CHECK_FALSE(rows->status().has_value());
    }
    flip_first_byte(entry.path());
  }
  CHECK(files > 2);
}

// RocksDB's own flush for a checkpoint picks the tables that have changes, then waits for an earlier flush, and only then stops
// writers. A batch that arrives during the wait would be in the checkpoint for the picked tables alone.
TEST_CASE("a checkpoint that is taken beside a writer holds whole batches") {
  constexpr auto kUntilBlocked = std::chrono::milliseconds(200);
  const RocksFolder folder;
  const auto store = folder.open("db");
  std::promise<void> release;
  hold_flushes(release.get_future().share());
  write_row(*store, {Table::other}, "earlier", "row");
  auto flushed = std::async(std::launch::async, [&] { return store->flush(); });
  std::this_thread::sleep_for(kUntilBlocked);
  auto copied = std::async(std::launch::async, [&] { return store->checkpoint(folder.path("copy")); });
  std::this_thread::sleep_for(kUntilBlocked);
  write_row(*store, {Table::other, Table::journal}, "batch", "row");
  release.set_value();
  REQUIRE(flushed.get().has_value());
  REQUIRE(copied.get().has_value());
  const auto copy = folder.open("copy");
  CHECK(copy->get(Table::other, "batch", ReadMode::wait).value() == copy->get(Table::journal, "batch", ReadMode::wait).value());
}

}  // namespace gabion::metadata::test
