// SimDrive is one whole drive of the simulation: a SimDisk, its index and the drive engine on them, which can be reopened
// after a crash. Link chunkserver to use it.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "chunkserver/drive_store.h"
#include "common/check.h"
#include "tests/support/fakes/memory_index.h"
#include "tests/support/sim/sim.h"

namespace gabion::sim {

struct SimDrive {
  SimDrive(SimWorld& w, const chunkserver::DriveOptions& o) : world(w), disk(w.rng()), options(o) {
    identity.cluster = ClusterId::random(world.rng());
    identity.drive = DriveId::random(world.rng());
    GABION_CHECK(chunkserver::format_drive(disk, identity).has_value(), "an empty simulated disk can be formatted");
  }

  // The engine of before must be gone.
  Result<void> open() {
    TRY(engine, chunkserver::DriveStore::open(options, identity, disk, index, world.executor(), world.executor(), world.clock(),
                                              metrics));
    return {};
  }
  void close() {
    world.run(engine->stop());
    engine.reset();
  }
  // The power goes and comes back. open() follows.
  void crash(Crash how) {
    engine.reset();
    disk.crash(how);
    index.crash(world.rng());
  }

  using Copy = std::map<std::string, std::string>;  // contents by path
  Copy copy() {
    Copy files;
    for (const std::string& path : disk.files()) {
      std::string& content = files[path];
      content.resize(disk.file_size(path));
      disk.open(path, OpenMode::read).value()->read(0, std::as_writable_bytes(std::span(content)), ReadMode::wait).value();
    }
    return files;
  }
  // While it is closed. The index is rebuilt from the files.
  void put_back(const Copy& files) {
    for (const std::string& path : disk.files()) disk.remove(path).value();
    for (const auto& [path, content] : files) {
      const auto file = disk.open(path, OpenMode::create).value();
      file->write(0, as_bytes(content)).value();
      file->sync().value();
    }
    for (const char* folder : {"", "segments"}) disk.sync_dir(folder).value();
    index.clear().value();
  }

  SimWorld& world;
  SimDisk disk;
  MemoryIndex index{[this] { return disk.powered(); }};
  chunkserver::DriveOptions options;
  chunkserver::DriveMetrics metrics;
  chunkserver::Identity identity;
  std::unique_ptr<chunkserver::DriveStore> engine;
};

}  // namespace gabion::sim
