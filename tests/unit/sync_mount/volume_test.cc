// The volume of an on-demand folder with files of many blocks: fetching, eviction and recovery.
#include <fcntl.h>

#include <catch2/catch_test_macros.hpp>
#include <catch2/generators/catch_generators.hpp>
#include <filesystem>
#include <fstream>

#include "client/sync/mount/file_system.h"
#include "client/sync/mount/task_pool.h"
#include "client/sync/mount/virtual_files.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::sync::mount {
namespace {

namespace fs = std::filesystem;
using Use = Volume::Use;

const Waiter kWaiter;

void overwrite(const std::string& path, std::streamoff offset, std::string_view bytes) {
  std::fstream(path, std::ios::in | std::ios::out).seekp(offset) << bytes;
}

// Every placeholder is a prefix of `content`.
struct Rig : Fetcher {
  Rig() {
    rng.fill(std::as_writable_bytes(std::span(content)));
    restart();
  }

  Result<> fetch(const Source&, Range range, const Receiver& receive) override {
    for (ByteView rest = as_bytes(content).subspan(range.offset, range.length); !rest.empty();) {
      if (fetched >= fails_after) return Error(Errc::unavailable, "away");
      const std::size_t count = std::min<std::size_t>(rest.size(), 50'000);
      fetched += count;
      TRY_OK(receive(etag, rest.first(count)));
      rest = rest.subspan(count);
    }
    return {};
  }

  void restart() {
    volume.reset();
    const Spawn spawn = [this](std::function<void()> task) { pool ? pool->run(std::move(task)) : task(); };
    volume = Volume::open(options, {*this, spawn, clock, rng}).value();
  }
  FileSystem user() const { return FileSystem(*volume); }
  Row row(std::string_view path) const { return volume->catalog().resolve(path).value(); }

  Inode add(const std::string& name, std::uint64_t size) const {
    VirtualFiles files(*volume);
    files.place(files.stage_placeholder({"node", "content", "", name, "digest"}, size), {}, {}, name).value();
    files.flush().value();
    return row(name).inode;
  }

  // The bytes, or "errno N".
  std::string read(Inode inode, std::uint64_t offset, std::size_t length) const {
    if (!user().open(inode, Use::read)) return "not opened";
    std::string bytes(length, '\0');
    const auto count = user().read(inode, offset, std::as_writable_bytes(std::span(bytes)), &kWaiter);
    user().close(inode, Use::read);
    return count ? bytes.substr(0, *count) : "errno " + std::to_string(count.error().number);
  }
  bool reads_right(Inode inode, std::uint64_t offset, std::size_t length) const {
    return read(inode, offset, length) == content.substr(offset, length);
  }

  int write(Inode inode, std::uint64_t offset, std::string_view bytes) const {
    REQUIRE(user().open(inode, Use::write).has_value());
    const Answer<> written = user().write(inode, offset, as_bytes(bytes), &kWaiter);
    user().close(inode, Use::write);
    return written ? 0 : written.error().number;
  }

  test::TempDir directory;
  RealClock clock;
  SeededRng rng{1};
  VolumeOptions options{directory.path(), 64 * MiB, 0};
  std::string content = std::string(12 * MiB + 7, '\0');
  std::string etag = "first";
  std::atomic<std::uint64_t> fetched = 0;
  std::uint64_t fails_after = UINT64_MAX;
  std::unique_ptr<Volume> volume;
  std::optional<TaskPool> pool;
};

}  // namespace

TEST_CASE_METHOD(Rig, "reads fetch only what they need, and only once") {
  const Inode file = add("a", content.size());
  CHECK(reads_right(file, 0, 100));
  CHECK(fetched == 128 * KiB);
  CHECK(reads_right(file, 5 * MiB + 1, 100));
  CHECK(fetched == 128 * KiB + MiB);
  restart();
  CHECK(reads_right(file, 0, content.size() + 1));
  CHECK(fetched == content.size());
}

TEST_CASE_METHOD(Rig, "a damaged or missing block is fetched again, and is an error offline") {
  const Inode file = add("a", MiB);
  REQUIRE(reads_right(file, 0, MiB));
  const std::string blocks = directory.path() + "/blocks/" + std::to_string(file);
  SECTION("changed") { overwrite(blocks, 300'000, "damage"); }
  SECTION("cut short") { fs::resize_file(blocks, 300'000); }
  SECTION("deleted") { fs::remove(blocks); }
  fails_after = 0;
  CHECK(read(file, 300'000, 6) == "errno 5");
  CHECK(write(file, 0, "x") == EIO);
  fails_after = UINT64_MAX;
  CHECK(reads_right(file, 0, MiB));
}

TEST_CASE_METHOD(Rig, "the first write fetches the file, and continues an interrupted fetch") {
  const Inode file = add("a", content.size());
  fails_after = 6 * MiB;
  CHECK(write(file, 1, "new") == EIO);
  CHECK(row("a").has_source());
  fails_after = UINT64_MAX;
  CHECK(write(file, 1, "new") == 0);
  CHECK(fetched < content.size() + kBlockBytes);
  restart();
  content.replace(1, 3, "new");
  CHECK(reads_right(file, 0, content.size() + 100));
}

TEST_CASE_METHOD(Rig, "eviction takes the least recently used, and nothing that is open, pinned or edited") {
  for (const char* name : {"open", "pinned", "edited", "recent", "old"}) REQUIRE(reads_right(add(name, MiB), 0, MiB));
  REQUIRE(user().open(row("open").inode, Use::read).has_value());
  volume->set_pinned(row("pinned"), true);
  REQUIRE(write(row("edited").inode, MiB, "x") == 0);
  REQUIRE(reads_right(row("recent").inode, 0, 1));
  volume->set_cache_limit(2 * MiB + 512 * KiB);
  volume->clean_up().value();
  fails_after = 0;
  CHECK(read(add("offline", 4 * MiB), MiB, 1) == "errno 5");  // makes no room in vain
  for (const char* name : {"open", "pinned", "edited", "recent"}) CHECK(reads_right(row(name).inode, 0, MiB));
  CHECK(read(row("old").inode, 0, 1) == "errno 5");
}

TEST_CASE_METHOD(Rig, "reads bypass a cache or a drive that is full") {
  const Inode file = add("a", content.size());
  const bool is_drive_full = GENERATE(false, true);
  options = {directory.path(), 2 * MiB, is_drive_full ? UINT64_MAX / 2 : 0};
  restart();
  CHECK(reads_right(file, 0, content.size()));
  CHECK(fetched == content.size());
  CHECK(row("a").block_bytes <= (is_drive_full ? 0 : 2 * MiB + kBlockBytes));
  CHECK(write(file, 0, "x") == (is_drive_full ? ENOSPC : 0));
}

TEST_CASE_METHOD(Rig, "concurrent readers see the same bytes while the file becomes local") {
  const Inode file = add("a", content.size());
  volume->set_cache_limit(GENERATE(0, 64) * MiB);
  pool.emplace(8);
  std::atomic<int> wrong = 0;
  {
    TaskPool readers(4);
    for (std::uint64_t start = 0; start < 8 * MiB; start += MiB + 5) {
      readers.run([&, start] { wrong += reads_right(file, start, 4 * MiB) ? 0 : 1; });
    }
    CHECK(write(file, content.size(), "x") == 0);
  }
  CHECK(wrong == 0);
}

TEST_CASE_METHOD(Rig, "blocks with different ETags are not mixed in a file without a digest") {
  const Inode file = add("a", MiB);
  REQUIRE(reads_right(file, 0, 1));
  restart();
  etag = "second";
  content.replace(0, 5, "other");
  CHECK(read(file, 0, MiB).substr(0, 8) == "errno 5");
  CHECK(reads_right(file, 0, MiB));
}

TEST_CASE_METHOD(Rig, "the engine replaces no file that is open for writing, and nobody writes to a replaced one") {
  const Inode file = add("a", 10);
  VirtualFiles files(*volume);
  const Seen seen{"a", Kind::file, volume->stamp_of(row("a"))};
  const Staged next = files.stage_placeholder({"node", "next", "", "a", "next"}, 20);
  for (const Use use : {Use::read, Use::write}) REQUIRE(user().open(file, use).has_value());
  CHECK(files.replace(next, {}, seen).error().code == Errc::conflict);
  CHECK(files.remove(seen).error().code == Errc::conflict);
  user().close(file, Use::write);
  REQUIRE(files.replace(next, {}, seen).has_value());
  CHECK(user().open(file, Use::write).error().number == ESTALE);
  CHECK(user().describe(file)->size == 10);
}

TEST_CASE_METHOD(Rig, "an edit is recovered when the catalog is lost, damaged or put back") {
  const Inode file = add("a-rare-name", 4);
  const std::string catalog = directory.path() + "/tree.db";
  restart();
  fs::copy_file(catalog, catalog + ".old");
  REQUIRE(write(file, 0, "edited") == 0);
  volume->flush().value();
  const std::int64_t identity = volume->catalog().identity(), flushes = volume->catalog().flushes();
  volume.reset();
  SECTION("lost") { fs::remove(catalog); }
  SECTION("put back") { fs::rename(catalog + ".old", catalog); }
  SECTION("a changed name") {
    const std::string bytes = read_small_file(AT_FDCWD, catalog.c_str(), MiB, "").value();
    for (auto at = bytes.find("rare"); at != std::string::npos; at = bytes.find("rare", at + 1)) {
      overwrite(catalog, static_cast<std::streamoff>(at), "c");
    }
  }
  restart();
  volume->require_flushes(flushes);
  CHECK(volume->catalog().identity() != identity);
  CHECK(read(volume->catalog().children(row(kRecoveredFolder).inode).at(0), 0, 100) == "edited");
}

TEST_CASE_METHOD(Rig, "a local file that has vanished is neither a deletion nor an empty file") {
  const Inode file = add("a", 4);
  REQUIRE(write(file, 0, "edited") == 0);
  const std::int64_t identity = volume->catalog().identity();
  fs::remove(volume->local_path(file));
  restart();
  CHECK(volume->catalog().identity() != identity);
  CHECK(!volume->catalog().resolve("a"));
  CHECK(row(".gabion/Lost/a").size == 0);
}

}  // namespace gabion::sync::mount
