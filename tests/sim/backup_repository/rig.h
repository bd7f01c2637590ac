// A backup repository on a simulated disk, a bucket that changes at random, and a model of that bucket at every time.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "maintenance/backup/repository/care.h"
#include "maintenance/backup/repository/reader.h"
#include "maintenance/backup/repository/writer.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {

using namespace gabion::repository;

inline constexpr WallMicros kHourUs = 3'600'000'000;
inline constexpr WallMicros kOneDayUs = 24 * kHourUs;
inline constexpr const char* kPassphrase = "correct horse";

// Delays calls at random, so that concurrent ones interleave, and counts them. It can fail one call, before or after its effect.
class WatchedTarget final : public Target {
 public:
  WatchedTarget(sim::SimWorld& world, std::shared_ptr<Target> inner) : world_(world), inner_(std::move(inner)) {}
  task<Result<void>> put(std::string name, Bytes content) override;
  task<Result<Bytes>> get(std::string name, std::uint64_t offset, std::size_t length) override;
  task<Result<std::vector<FileInfo>>> list(std::string folder, std::size_t limit) override;
  task<Result<void>> remove(std::string name) override;
  task<Result<void>> erase_deleted(std::string folder) override { return inner_->erase_deleted(std::move(folder)); }

  std::uint64_t calls = 0, read_bytes = 0, written_bytes = 0;
  std::optional<std::uint64_t> failing_call;
  bool locked = false;

 private:
  task<bool> fails();
  sim::SimWorld& world_;
  const std::shared_ptr<Target> inner_;
};

// What a manifest contains: text for even numbers, and random bytes for odd ones.
std::string leaf_bytes(std::uint64_t manifest, std::uint64_t offset, std::uint64_t length);
std::string bytes_of(const Row& row);
Row make_row(std::string stored_key, std::uint64_t sequence, std::uint64_t manifest, std::uint64_t size);
BucketInfo make_info(std::string name, std::uint64_t id, bool disk);
// Counts its calls in `opened`.
OpenExtent leaves_of(const std::vector<Row>& rows, std::uint64_t& opened);
Tuning tiny_tuning();

// Key and sequence -> "content type|content", or "!" and why it cannot be read.
using Contents = std::map<std::pair<std::string, std::uint64_t>, std::string>;

struct Rig {
  Rig(std::uint64_t seed, bool is_disk, Tuning sizes = tiny_tuning());

  Environment environment();
  // SimWorld::run() needs a value that has a default.
  Result<Repository> opened_by(task<Result<Repository>> opening);
  // As after a restart of the process.
  Result<void> reopen();
  WallMicros now() { return world.clock().wall(); }
  void wait(WallMicros time) { world.clock().jump_wall(static_cast<std::int64_t>(time)); }

  // Puts, copies, tags, deletes and moves at random. Each change is a microsecond or more after the one before.
  void change(int count);
  void record(Row row);
  // Opens a writer, writes what the journal has after its cursor, and commits. Without a cursor, or if asked, it scans first.
  task<Result<void>> back_up(bool scan_again = false);
  void must_back_up(bool scan_again = false);
  Removed must_prune(std::string_view keep);

  Contents expected(WallMicros at) const;
  Result<Contents> read(Query query, std::vector<Damage>* damage = nullptr);
  std::vector<Interval> points();
  // Compares the ends of each interval and random times within, with random prefixes, and verifies.
  void check();
  Verified verify_all();
  std::vector<std::string> files_in(std::string_view folder) const;

  sim::SimWorld world;
  SeededRng dice;  // apart from the world's, so that faults do not change the history
  const Tuning tuning;
  std::shared_ptr<sim::SimDisk> disk;
  std::shared_ptr<WatchedTarget> target;
  std::optional<Repository> repository;
  BucketInfo info;
  std::string id;

  using Rows = std::map<std::pair<std::string, std::uint64_t>, Row>;
  Rows rows;
  std::vector<Row> journal;
  std::uint64_t counter = 0;
  std::uint64_t opened = 0;
};

std::uint64_t number_from(const char* variable, std::uint64_t otherwise);

}  // namespace gabion::test

// The value of a Result, or the test fails with its error.
#define MUST(...)                                            \
  [](auto result) {                                          \
    INFO((result ? std::string() : result.error().message)); \
    REQUIRE(result.has_value());                             \
    return std::move(result).value();                        \
  }(__VA_ARGS__)
