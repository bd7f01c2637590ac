// Defects of RocksDB 7.8 that RocksKv has to work around.
#include <atomic>
#include <catch2/catch_test_macros.hpp>
#include <filesystem>
#include <fstream>
#include <thread>

#include "metadata/store/rocks_kv.h"
#include "tests/support/temp_dir.h"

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

// The first write after a flush changes one table, the second two. RocksDB's own flush for a checkpoint picks the tables
// before it stops writers, so it could take half of the second.
TEST_CASE("a checkpoint that is taken beside a writer holds whole batches") {
  const RocksFolder folder;
  const auto store = folder.open("db");
  std::atomic<bool> stop{false};
  std::thread writer([&] {
    for (std::uint64_t n = 0; !stop; ++n) {
      write_row(*store, {Table::other}, "noise", std::to_string(n));
      if (n % 16 == 0) write_row(*store, {Table::other, Table::journal}, "batch", std::to_string(n));
    }
  });
  int torn = 0;
  for (int i = 0; i < 40; ++i) {
    const std::string name = fmt::format("copy{}", i);
    store->checkpoint(folder.path(name)).value();
    const auto copy = folder.open(name);
    const auto row = [&](Table table) { return copy->get(table, "batch", ReadMode::wait).value(); };
    torn += row(Table::other) != row(Table::journal) ? 1 : 0;
  }
  stop = true;
  writer.join();
  CHECK(torn == 0);
}

}  // namespace gabion::metadata::test
