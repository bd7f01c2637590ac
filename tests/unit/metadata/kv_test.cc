// One contract for the stores under the state machine.
#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>

#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>

#include "metadata/state/keys.h"
#include "metadata/state/reads.h"
#include "metadata/store/rocks_kv.h"
#include "tests/support/fakes/memory_kv.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::metadata {
namespace {

struct Stores {
  gabion::test::TempDir dir;
  std::unique_ptr<PosixDisk> disk = PosixDisk::open_root(dir.path()).value();
  std::shared_ptr<MemoryImage> image = std::make_shared<MemoryImage>();
  std::unique_ptr<KvStore> open(bool real) {
    if (!real) return std::make_unique<MemoryKv>(image);
    auto ballast = std::make_shared<Ballast>(*disk, "ballast", MiB);
    return RocksKv::open(dir.path() + "/db", RocksMemory(RocksOptions()), std::move(ballast)).value();
  }
};

void put(Changes& changes, Table table, const std::string& key, const std::string& value) {
  changes[static_cast<std::size_t>(table)][key] = value;
}
void erase(Changes& changes, Table table, const std::string& key) {
  changes[static_cast<std::size_t>(table)][key] = std::nullopt;
}
std::optional<std::string> get(const KvStore& store, Table table, const std::string& key) {
  return store.get(table, key, ReadMode::wait).value();
}
std::string keys_of(KvIterator& rows, const std::string& from) {
  std::string out;
  for (rows.seek(from); rows.valid(); rows.next()) out += std::string(rows.key()) + "=" + std::string(rows.value()) + " ";
  REQUIRE(rows.status().has_value());
  return out;
}

}  // namespace

TEST_CASE("a store gives back what a batch put, in each table by itself") {
  Stores stores;
  const auto store = stores.open(GENERATE(false, true));
  Changes changes;
  put(changes, Table::objects, "a", "1");
  put(changes, Table::other, "a", "2");
  put(changes, Table::journal, std::string("\0x", 2), std::string("\0", 1));
  REQUIRE(store->write(changes).has_value());
  CHECK(get(*store, Table::objects, "a") == "1");
  CHECK(get(*store, Table::other, "a") == "2");
  CHECK(get(*store, Table::manifests, "a") == std::nullopt);
  CHECK(get(*store, Table::journal, std::string("\0x", 2)) == std::string("\0", 1));
  Changes next;
  erase(next, Table::objects, "a");
  put(next, Table::other, "a", "3");
  REQUIRE(store->write(next).has_value());
  CHECK(get(*store, Table::objects, "a") == std::nullopt);
  CHECK(get(*store, Table::other, "a") == "3");
}

TEST_CASE("the row of a bucket is what was written last, however often it was read") {
  Stores stores;
  const auto store = stores.open(true);
  const std::string row = keys::bucket_by_name("photos");
  for (const auto& value : std::vector<std::optional<std::string>>{"1", "2", std::nullopt, "3"}) {
    Changes changes;
    changes[static_cast<std::size_t>(Table::other)][row] = value;
    REQUIRE(store->write(changes).has_value());
    for (int i = 0; i < 2; ++i) CHECK(get(*store, Table::other, row) == value);
    CHECK(get(*store, Table::objects, row) == std::nullopt);
  }
}

TEST_CASE("a row is kept unless a write overlapped its reading") {
  RowCache cache;
  const auto read = [&](std::string stored, std::function<void()> meanwhile = [] {}) {
    const auto row = cache.get("key", [&]() -> Result<Row> {
      meanwhile();
      return Row(stored);
    });
    return row.value().value();
  };
  SECTION("its beginning") {
    read("old", [&] { cache.begin_write(); });
    cache.end_write();
  }
  SECTION("its end") {
    cache.begin_write();
    read("old", [&] { cache.end_write(); });
  }
  CHECK(read("new") == "new");
  CHECK(read("not asked") == "new");
}

TEST_CASE("a scan goes in byte order from its start to its bound and sees the moment it began") {
  Stores stores;
  const auto store = stores.open(GENERATE(false, true));
  Changes changes;
  for (const char* key : {"b", "a", "c\xff", "c", "d"}) put(changes, Table::objects, key, "1");
  REQUIRE(store->write(changes).has_value());
  const auto bounded = store->iterate(Table::objects, "d");
  const auto all = store->iterate(Table::objects, "");
  Changes later;
  put(later, Table::objects, "bb", "2");
  erase(later, Table::objects, "c");
  REQUIRE(store->write(later).has_value());
  CHECK(keys_of(*bounded, "b") == "b=1 c=1 c\xff=1 ");
  CHECK(keys_of(*all, "") == "a=1 b=1 c=1 c\xff=1 d=1 ");
  CHECK(keys_of(*all, "e").empty());
  CHECK(keys_of(*store->iterate(Table::objects, ""), "b") == "b=1 bb=2 c\xff=1 d=1 ");
}

TEST_CASE("a backward scan begins before its start, ends at its bound and passes deleted rows") {
  Stores stores;
  const auto store = stores.open(GENERATE(false, true));
  Changes changes;
  for (const char* key : {"a", "b", "c", "d", "e"}) put(changes, Table::objects, key, key);
  REQUIRE(store->write(changes).has_value());
  REQUIRE(store->flush().has_value());
  Changes next;
  erase(next, Table::objects, "c");
  REQUIRE(store->write(next).has_value());
  const auto rows = store->iterate_backward(Table::objects, "b");
  REQUIRE(store->write(changes).has_value());
  CHECK(keys_of(*rows, "z") == "e=e d=d b=b ");
  CHECK(keys_of(*rows, "e") == "d=d b=b ");
  CHECK(keys_of(*rows, "c") == "b=b ");
  CHECK(keys_of(*rows, "b").empty());
  CHECK(keys_of(*rows, "a").empty());
  CHECK(keys_of(*store->iterate_backward(Table::objects, {}), "d") == "c=c b=b a=a ");
}

TEST_CASE("what was flushed is there after the store was dropped, and later batches are there as a whole or not at all") {
  Stores stores;
  const bool real = GENERATE(false, true);
  {
    const auto store = stores.open(real);
    Changes changes;
    put(changes, Table::objects, "kept", "1");
    REQUIRE(store->write(changes).has_value());
    REQUIRE(store->flush().has_value());
    Changes later;
    put(later, Table::objects, "late", "1");
    put(later, Table::manifests, "late", "1");
    REQUIRE(store->write(later).has_value());
  }
  const auto store = stores.open(real);
  CHECK(get(*store, Table::objects, "kept") == "1");
  CHECK(get(*store, Table::objects, "late") == get(*store, Table::manifests, "late"));
}

TEST_CASE("all reads of a snapshot see the state in which it was taken") {
  Stores stores;
  const auto store = stores.open(GENERATE(false, true));
  const std::string bucket = keys::bucket_by_name("photos");
  Changes changes;
  put(changes, Table::objects, "a", "1");
  put(changes, Table::objects, "b", "1");
  put(changes, Table::other, bucket, "1");
  REQUIRE(store->write(changes).has_value());
  REQUIRE(store->flush().has_value());
  auto snapshot = store->snapshot();
  Changes later;
  put(later, Table::objects, "a", "2");
  erase(later, Table::objects, "b");
  put(later, Table::objects, "c", "2");
  put(later, Table::other, bucket, "2");
  REQUIRE(store->write(later).has_value());
  if (GENERATE(false, true)) REQUIRE(store->flush().has_value());
  if (GENERATE(false, true)) snapshot = snapshot->snapshot();
  CHECK(get(*store, Table::other, bucket) == "2");  // which puts it into the cache of bucket rows
  CHECK(get(*snapshot, Table::other, bucket) == "1");
  for (const auto& [key, value] : std::map<std::string, Row>{{"a", "1"}, {"b", "1"}, {"c", std::nullopt}}) {
    const auto cold = snapshot->get(Table::objects, key, ReadMode::cached_only);
    CHECK((cold ? *cold == value : cold.error().code == Errc::would_block));
    CHECK(get(*snapshot, Table::objects, key) == value);
    CHECK(snapshot->get(Table::objects, key, ReadMode::cached_only).value() == value);
  }
  CHECK(keys_of(*snapshot->iterate(Table::objects, ""), "") == "a=1 b=1 ");
  CHECK(keys_of(*snapshot->iterate_backward(Table::objects, ""), "z") == "b=1 a=1 ");
  CHECK(keys_of(*store->snapshot()->iterate(Table::objects, ""), "") == "a=2 c=2 ");
}

TEST_CASE("a purge leaves nothing in the files that an older snapshot could still see") {
  Stores stores;
  const auto store = stores.open(true);
  Changes changes;
  put(changes, Table::manifests, "m", "a wrapped key");
  REQUIRE(store->write(changes).has_value());
  REQUIRE(store->flush().has_value());
  const auto is_stored = [&] {
    for (const auto& entry : std::filesystem::directory_iterator(stores.dir.path() + "/db")) {
      std::ifstream file(entry.path(), std::ios::binary);
      if (std::string(std::istreambuf_iterator<char>(file), {}).find("a wrapped key") != std::string::npos) return true;
    }
    return false;
  };
  REQUIRE(is_stored());
  auto snapshot = store->snapshot();
  erase(changes, Table::manifests, "m");
  REQUIRE(store->write(changes).has_value());
  store->purge(Table::manifests, {"m"});
  auto flushed = std::async(std::launch::async, [&] { return store->flush(); });
  CHECK(flushed.wait_for(std::chrono::milliseconds(200)) == std::future_status::timeout);
  snapshot.reset();
  REQUIRE(flushed.get().has_value());
  CHECK_FALSE(is_stored());
}

TEST_CASE("what is in memory is found without waiting") {
  Stores stores;
  const auto store = stores.open(GENERATE(false, true));
  Changes changes;
  put(changes, Table::objects, "a", "1");
  REQUIRE(store->write(changes).has_value());
  CHECK(store->get(Table::objects, "a", ReadMode::cached_only).value() == "1");
}

TEST_CASE("a cold key asks the caller to wait") {
  Stores stores;
  {
    const auto store = stores.open(true);
    Changes changes;
    put(changes, Table::objects, "a", "1");
    REQUIRE(store->write(changes).has_value());
    REQUIRE(store->flush().has_value());
  }
  const auto store = stores.open(true);
  const auto cold = store->get(Table::objects, "a", ReadMode::cached_only);
  REQUIRE(!cold.has_value());
  CHECK(cold.error().code == Errc::would_block);
  CHECK(store->get(Table::objects, "a", ReadMode::wait).value() == "1");
  CHECK(store->get(Table::objects, "a", ReadMode::cached_only).value() == "1");
}

// RocksDB opens at most 16 table files at start; the others stay closed until a read that may wait needs them.
TEST_CASE("a read of a table file that is not open never returns the result of an earlier read") {
  constexpr ManifestId kFiles = 48;
  Stores stores;
  {
    const auto store = stores.open(true);
    for (ManifestId id = 1; id <= kFiles; ++id) {
      Changes changes;
      for (const ManifestId written : {id * 10, id * 10 + 2}) {
        Manifest manifest;
        manifest.set_size(written);
        put(changes, Table::manifests, keys::manifest(written), manifest.SerializeAsString());
      }
      REQUIRE(store->write(changes).has_value());
      REQUIRE(store->flush().has_value());
    }
  }
  const auto store = stores.open(true);
  for (ManifestId id = 2; id <= kFiles; ++id) {
    CAPTURE(id);
    REQUIRE(reads::manifest(*store, 10, ReadMode::wait).value().size() == 10);
    const auto missing = reads::manifest(*store, id * 10 + 1, ReadMode::cached_only);
    REQUIRE(!missing.has_value());
    const auto cold = reads::manifest(*store, id * 10, ReadMode::cached_only);
    CHECK((cold ? cold->size() == id * 10 : cold.error().code == Errc::would_block));
    CHECK(reads::manifest(*store, id * 10, ReadMode::wait).value().size() == id * 10);
  }
}

}  // namespace gabion::metadata
