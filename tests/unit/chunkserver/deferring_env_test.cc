// A database keeps working when its drive fills up at any byte, and the drive always holds a database that opens.
#include "common/rocks/deferring_env.h"

#include <rocksdb/file_system.h>

#include <catch2/catch_test_macros.hpp>

#include "chunkserver/rocks_index.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::test {
namespace {

using rocksdb::IODebugContext;
using rocksdb::IOOptions;
using rocksdb::IOStatus;

// Takes `room` more bytes. The write that does not fit is done in part.
struct FillingFileSystem final : rocksdb::FileSystemWrapper {
  struct File final : rocksdb::FSWritableFileOwnerWrapper {
    File(std::unique_ptr<FSWritableFile> file, FillingFileSystem& owner)
        : FSWritableFileOwnerWrapper(std::move(file)), drive(owner) {}
    using FSWritableFileOwnerWrapper::Append;
    using FSWritableFileOwnerWrapper::PositionedAppend;
    IOStatus Append(const rocksdb::Slice& data, const IOOptions& options, IODebugContext* debug) override {
      return PositionedAppend(data, GetFileSize(options, debug), options, debug);
    }
    IOStatus PositionedAppend(const rocksdb::Slice& data, std::uint64_t at, const IOOptions& options,
                              IODebugContext* debug) override {
      const std::size_t size = std::min(data.size(), drive.room.load());
      drive.room -= size;
      const IOStatus status = target()->PositionedAppend({data.data(), size}, at, options, debug);
      return size == data.size() ? status : IOStatus::NoSpace();
    }
    IOStatus Sync(const IOOptions&, IODebugContext*) override { return drive.fails_syncs ? IOStatus::NoSpace() : IOStatus::OK(); }
    FillingFileSystem& drive;
  };

  FillingFileSystem() : FileSystemWrapper(rocksdb::FileSystem::Default()) {}
  const char* Name() const override { return "FillingFileSystem"; }
  IOStatus NewWritableFile(const std::string& path, const rocksdb::FileOptions& options,
                           std::unique_ptr<rocksdb::FSWritableFile>* file, IODebugContext* debug) override {
    IOStatus status = target()->NewWritableFile(path, options, file, debug);
    if (status.ok()) *file = std::make_unique<File>(std::move(*file), *this);
    return status;
  }
  std::atomic<std::size_t> room{GiB};
  std::atomic<bool> fails_syncs{false};
};

struct FillingDatabase {
  // Drops what is deferred, as a crash does.
  void open(std::size_t room) {
    db.reset();
    drive->room = room;
    files = std::make_unique<DeferringEnv>(*base, directory.path() + "/db");
    rocksdb::Options options = chunkserver::RocksShared().options();
    options.env = files->env();
    rocksdb::DB* opened = nullptr;
    REQUIRE(rocksdb::DB::Open(options, directory.path() + "/db", &opened).ToString() == "OK");
    db.reset(opened);
  }
  void store(const std::string& key) const {
    rocksdb::WriteOptions options;
    options.disableWAL = true;
    REQUIRE(db->Put(options, key, key).ok());
    REQUIRE(db->Flush({}).ok());
  }
  bool has(const std::string& key) const {
    std::string value;
    return db->Get({}, key, &value).ok() && value == key;
  }

  TempDir directory;
  std::shared_ptr<FillingFileSystem> drive = std::make_shared<FillingFileSystem>();
  std::unique_ptr<rocksdb::Env> base = rocksdb::NewCompositeEnv(drive);
  std::unique_ptr<DeferringEnv> files;
  std::unique_ptr<rocksdb::DB> db;
};

}  // namespace

TEST_CASE("deferred changes are readable, and reach the drive in an order that survives a crash") {
  bool fitted = false;
  for (std::size_t room = 0, round = 0; !fitted; room += 113, ++round) {
    CAPTURE(room);
    FillingDatabase rig;
    rig.open(GiB);
    rig.store("old");
    rig.open(round % 3 == 0 ? 0 : room);
    rig.store("new");
    REQUIRE(rig.db->CompactRange({}, nullptr, nullptr).ok());
    rig.store("old");
    REQUIRE((rig.has("old") && rig.has("new")));
    fitted = rig.files->deferrals() == 0;
    rig.drive->room = round % 3 == 0 ? room : round % 3 == 1 ? GiB : 0;
    const bool is_durable = rig.files->write_back().ok();
    REQUIRE((is_durable || round % 3 != 1));
    REQUIRE(rig.has("new"));
    rig.open(GiB);
    REQUIRE((rig.has("old") && (rig.has("new") || !is_durable)));
  }
}

TEST_CASE("a deferred sync that fails is not retried") {
  FillingDatabase rig;
  rig.open(0);
  rig.store("key");
  rig.drive->room = GiB;
  rig.drive->fails_syncs = true;
  CHECK_FALSE(rig.files->write_back().ok());
  rig.drive->fails_syncs = false;
  CHECK_FALSE(rig.files->write_back().ok());
  CHECK(rig.files->has_failed());
}

}  // namespace gabion::test
