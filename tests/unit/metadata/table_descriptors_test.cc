// The stores of a node share one allowance of descriptors for their table files.
#include <fmt/format.h>

#include <catch2/catch_test_macros.hpp>
#include <filesystem>

#include "metadata/store/rocks_kv.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::metadata::test {
namespace {

constexpr std::size_t kAllowance = 5;
constexpr int kFlushes = 3;  // too few for a compaction, so each leaves one file in every table

std::size_t open_tables_in(const std::string& directory) {
  std::size_t count = 0;
  for (const auto& entry : std::filesystem::directory_iterator("/proc/self/fd")) {
    std::error_code closed;
    const std::string file = std::filesystem::read_symlink(entry, closed);
    if (file.starts_with(directory) && file.ends_with(".sst")) ++count;
  }
  return count;
}

std::string row_key(int number) { return fmt::format("z{}", number); }

void fill(RocksKv& store) {
  for (int i = 0; i < kFlushes; ++i) {
    Changes changes;
    for (const Table table : {Table::objects, Table::manifests}) {
      for (const std::string& key : {std::string("y"), row_key(i)}) changes[static_cast<std::size_t>(table)][key] = "value";
    }
    REQUIRE(store.write(changes).has_value());
    REQUIRE(store.flush().has_value());
  }
}

void check_rows(const RocksKv& store) {
  for (const Table table : {Table::objects, Table::manifests}) {
    for (int i = 0; i < kFlushes; ++i) CHECK(store.get(table, row_key(i), ReadMode::wait).value() == "value");
  }
}

}  // namespace

TEST_CASE("stores read more tables than they may hold descriptors for, and return those that they close") {
  const gabion::test::TempDir dir;
  const std::string root = std::filesystem::canonical(dir.path());
  const auto disk = PosixDisk::open_root(root).value();
  const auto ballast = std::make_shared<Ballast>(*disk, "ballast", MiB);
  RocksOptions options;
  options.table_descriptors = kAllowance;
  const RocksMemory memory(options);
  auto first = RocksKv::open(root + "/first", memory, ballast).value();
  auto second = RocksKv::open(root + "/second", memory, ballast).value();
  for (RocksKv* const store : {first.get(), second.get()}) {
    fill(*store);
    check_rows(*store);
  }
  CHECK(open_tables_in(root + "/first") == kAllowance);
  CHECK(open_tables_in(root + "/second") == 0);

  first.reset();
  second.reset();
  second = RocksKv::open(root + "/second", memory, ballast).value();
  check_rows(*second);
  CHECK(open_tables_in(root + "/second") == kAllowance);
}

}  // namespace gabion::metadata::test
