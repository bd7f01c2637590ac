// The stores of a node share one write buffer.
#include <fmt/format.h>

#include <catch2/catch_test_macros.hpp>
#include <thread>

#include "metadata/store/rocks_kv.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::metadata::test {
namespace {

class SharingStores {
 public:
  SharingStores(std::size_t count, std::size_t buffer_bytes) {
    RocksOptions options;
    options.write_buffer_bytes = buffer_bytes;
    const RocksMemory memory(options);
    const auto ballast = std::make_shared<Ballast>(*disk_, "ballast", MiB);
    stores_.reserve(count);
    for (std::size_t i = 0; i < count; ++i) {
      stores_.push_back(RocksKv::open(fmt::format("{}/{}", dir_.path(), i), memory, ballast).value());
    }
  }
  // So many rows of 1 KiB into each table.
  void write(std::size_t store, int rows) {
    for (int i = 0; i < rows; ++i) {
      Changes changes;
      for (TableChanges& table : changes) table[fmt::format("{:08}", next_key_++)] = std::string(KiB, 'v');
      REQUIRE(stores_[store]->write(changes).has_value());
    }
  }
  std::uint64_t unflushed(std::size_t store) const { return stores_[store]->unflushed_bytes(); }

 private:
  gabion::test::TempDir dir_;
  std::unique_ptr<PosixDisk> disk_ = PosixDisk::open_root(dir_.path()).value();
  std::vector<std::unique_ptr<RocksKv>> stores_;
  int next_key_ = 0;
};

}  // namespace

TEST_CASE("an idle store gives up the write buffer when a busy one needs it") {
  SharingStores stores(2, 8 * MiB);
  stores.write(0, 1100);
  REQUIRE(stores.unflushed(0) > 4 * MiB);
  stores.write(1, 600);
  for (int i = 0; i < 6000 && stores.unflushed(0) > MiB; ++i) std::this_thread::sleep_for(std::chrono::milliseconds(10));
  CHECK(stores.unflushed(0) < MiB);
  CHECK(stores.unflushed(1) > 2 * MiB);
}

TEST_CASE("a few rows in each of many stores do not fill the write buffer") {
  constexpr std::size_t kStores = 8;
  SharingStores stores(kStores, 8 * MiB);
  for (std::size_t store = 0; store < kStores; ++store) stores.write(store, 10);
  for (std::size_t store = 0; store < kStores; ++store) CHECK(stores.unflushed(store) >= 40 * KiB);
}

TEST_CASE("a drive reserves room for the whole write buffer") {
  RocksOptions options;
  options.write_buffer_bytes = 256 * MiB;
  CHECK(options.ballast_bytes() == 256 * MiB + RocksKv::kFlushExtra);
}

}  // namespace gabion::metadata::test
