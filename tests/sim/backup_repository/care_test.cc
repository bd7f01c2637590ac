// Deduplication, gaps, retention, purges, configuration snapshots, and the cost of a large bucket.
#include <sys/resource.h>

#include <fmt/format.h>
#include <catch2/catch_test_macros.hpp>

#include "common/text.h"
#include "tests/sim/backup_repository/rig.h"
#include "tests/support/helpers/temp_dir.h"

namespace gabion::test {
namespace {

std::uint64_t bytes_in(const Rig& rig, std::string_view folder) {
  std::uint64_t bytes = 0;
  for (const std::string& file : rig.files_in(folder)) bytes += rig.disk->file_size(file);
  return bytes;
}

Query as_of(WallMicros time) {
  Query query;
  query.at = time;
  return query;
}

void remove_row(Rig& rig, Row row) {
  rig.wait(1);
  row.set_removed(true);
  rig.record(std::move(row));
}

void set_clock(Rig& rig, std::string_view time) { rig.wait(parse_iso_date(time).value() - rig.now()); }

}  // namespace

TEST_CASE("a slice is stored once across copies, commits, a prune and a new scan, and text is compressed") {
  Rig rig(1, false);
  for (std::uint64_t i = 1; i <= 60; ++i) rig.record(make_row(fmt::format("key {}", i), i, 2 * (1 + i % 30), 1000));
  rig.must_back_up();
  CHECK(rig.opened == 30);
  CHECK(bytes_in(rig, "packs/") < 30 * 1000 / 2);
  rig.wait(1);
  rig.record(make_row("copy", 61, 2, 1000));
  rig.must_back_up();
  rig.must_prune("1d");
  const WallMicros before_gap = rig.now();
  rig.wait(kHourUs);
  rig.must_back_up(true);
  CHECK(rig.opened == 30);
  CHECK(rig.points().size() == 2);
  CHECK(rig.read(as_of(before_gap + kHourUs / 2)).error().message.find("its nearest points are") != std::string::npos);
  CHECK(rig.read(as_of(1)).error().message.find("its earliest point is") != std::string::npos);

  Row reused_number = make_row("other", 62, 2, 1000);
  reused_number.mutable_extents(0)->set_witness("another leaf");
  rig.wait(1);
  rig.record(reused_number);
  rig.must_back_up();
  CHECK(rig.opened == 31);
  rig.check();
}

TEST_CASE("content that is lost at the source is named, and a later write fills it in") {
  Rig rig(2, false);
  const auto writer = MUST(rig.world.run(Writer::open(*rig.repository, rig.info)));
  const std::vector<Row> rows = {make_row("good", 1, 1, 100), make_row("lost", 2, 2, 5000)};
  const OpenExtent leaves = leaves_of(rows, rig.opened);
  const OpenExtent some = [&](std::size_t row, int extent) -> task<Result<Source>> {
    if (row == 1) co_return Error(Errc::corrupt, "too few shards");
    co_return co_await leaves(row, extent);
  };
  writer->begin_scan();
  const Written written = MUST(rig.world.run(writer->write(rows, some)));
  REQUIRE(written.missing.size() == 1);
  CHECK(describe(written.missing[0]) == "photos/lost (version 2): too few shards");
  Commit commit;
  MUST(rig.world.run(writer->commit(commit)));
  CHECK(rig.read(Query()).error().message.find("has not finished") != std::string::npos);
  rig.must_prune("1d");
  CHECK(rig.world.run(writer->commit(commit)).error().code == Errc::conflict);

  const auto next = MUST(rig.world.run(Writer::open(*rig.repository, rig.info)));
  commit.through_us = rig.now();
  next->end_scan(commit.through_us);
  MUST(rig.world.run(next->commit(commit)));
  CHECK(MUST(rig.read(Query())).at({"lost", 2}) == "!its content was not backed up: too few shards");
  CHECK(rig.verify_all().damage.at(0).key == "lost");
  MUST(rig.world.run(next->write(rows, leaves)));
  MUST(rig.world.run(next->commit(commit)));
  CHECK(MUST(rig.read(Query())).at({"lost", 2}) == "|" + bytes_of(rows[1]));
}

TEST_CASE("retention keeps the window and the starts of weeks and months, with their configuration") {
  Rig rig(3, false);
  set_clock(rig, "2030-12-20T12:00:00Z");
  for (int day = 0; day < 60; ++day) {
    rig.change(2);
    rig.must_back_up();
    MUST(rig.world.run(rig.repository->put_config(rig.now(), iso_date(rig.now()).substr(0, 10))));
    rig.wait(kOneDayUs);
    if (day % 3 != 2) continue;
    rig.must_prune("3d,2w,1m,1y");
    MUST(rig.world.run(prune_config(*rig.repository, MUST(parse_keep("3d,2w,1m,1y")), Pace())));
  }
  std::string points;
  for (const Interval& point : rig.points()) {
    const Config config = MUST(rig.world.run(rig.repository->config(point.from_us())));
    points += fmt::format("{}..{} ({}) ", iso_date(point.from_us()).substr(5, 8), iso_date(point.to_us()).substr(5, 8),
                          config.content.substr(5));
  }
  CHECK(points == "01-01T00..01-01T00 (12-31) 02-01T00..02-01T00 (01-31) 02-10T00..02-10T00 (02-09) 02-15T12..02-17T12 (02-15) ");
  CHECK(MUST(rig.world.run(rig.repository->config(0))).content == "2030-12-31");
  CHECK(MUST(rig.world.run(rig.repository->config(std::nullopt))).content == "2031-02-17");
  rig.check();
}

TEST_CASE("prune frees space a day after it finds it unused, and keeps the last point until the bucket is deleted") {
  Rig rig(4, false);
  for (std::uint64_t i = 1; i <= 50; ++i) rig.record(make_row(fmt::format("key {}", i), i, 2 * i + 1, 200));
  rig.must_back_up();
  for (const auto& [name, row] : Rig::Rows(rig.rows)) {
    if (name.second % 10 != 0) remove_row(rig, row);
  }
  rig.must_back_up();
  rig.wait(400 * kOneDayUs);
  MUST(replace_file(*rig.disk, "packs/" + rig.id + "/notes.txt", ""));
  const Removed first = rig.must_prune("1d");
  CHECK(first.rows == 45 + 45 + 2);  // versions, their removals, and the two changes that the rig repeats
  CHECK(first.files == 0);
  CHECK(first.rewritten_packs > 0);
  rig.wait(kOneDayUs - kHourUs);
  CHECK(rig.must_prune("1d").files == 0);
  rig.wait(2 * kHourUs);
  rig.target->locked = true;
  CHECK(rig.must_prune("1d").locked_files == first.waiting_files);
  rig.target->locked = false;
  CHECK(rig.must_prune("1d").files == first.waiting_files);
  CHECK(bytes_in(rig, "packs/") == 5 * 220);
  CHECK(MUST(rig.read(Query())).size() == 5);

  rig.info.set_deleted_us(rig.now());
  rig.must_back_up();
  for (int round = 0; round < 2; ++round) {
    rig.wait(2 * kOneDayUs);
    rig.must_prune("1d");
  }
  CHECK(rig.points().empty());
  CHECK(rig.files_in("packs/") == std::vector{"packs/" + rig.id + "/notes.txt"});
}

TEST_CASE("prune deletes nothing when a pack is missing, and stops when it is told to") {
  Rig rig(5, false);
  rig.change(30);
  rig.must_back_up();
  rig.must_prune("1d");
  rig.wait(2 * kOneDayUs);
  const Pace stop = [](std::uint64_t) -> task<Result<void>> { co_return Error(Errc::cancelled, "stopping"); };
  CHECK(rig.world.run(prune_bucket(*rig.repository, rig.id, Keep(), stop)).error().code == Errc::cancelled);
  CHECK(rig.world.run(verify(*rig.repository, VerifyOptions(), stop)).error().code == Errc::cancelled);
  MUST(rig.disk->remove(rig.files_in("packs/").front()));
  const std::vector<std::string> before = rig.disk->files();
  CHECK(rig.world.run(prune_bucket(*rig.repository, rig.id, Keep(), Pace())).error().code == Errc::corrupt);
  CHECK(std::ranges::includes(rig.disk->files(), before));
}

TEST_CASE("purging a KMS key makes only its contents unreadable") {
  Rig rig(6, false);
  Row secret = make_row("secret", 1, 1, 500);
  secret.mutable_extents(0)->set_kms_key("payroll");
  rig.record(secret);
  rig.record(make_row("plain", 2, 3, 100));
  rig.must_back_up();
  rig.target->locked = true;
  CHECK(rig.world.run(purge_key(*rig.repository, rig.id, "payroll")).error().code == Errc::denied);
  rig.target->locked = false;
  CHECK(MUST(rig.world.run(purge_key(*rig.repository, rig.id, "payroll"))).files == 2);
  for (int round = 0; round < 3; ++round) {
    const Contents found = MUST(rig.read(Query()));
    CHECK(found.at({"secret", 1}) == "!its content was purged with its KMS key");
    CHECK(found.at({"plain", 2}) == "|" + leaf_bytes(3, 0, 100));
    CHECK(rig.verify_all().damaged == 0);
    rig.wait(2 * kOneDayUs);
    rig.must_prune("1d");
  }
  CHECK(bytes_in(rig, "packs/") == 120);
}

TEST_CASE("purging a file of a disk takes its earlier names and its bytes, but neither a copy nor a later file") {
  Rig rig(7, true);
  const auto file = [&](std::string name, std::uint64_t sequence, std::uint64_t manifest, std::string node) {
    rig.wait(10);
    Row row = make_row(std::string(16, '0') + name, sequence, manifest, 100);
    row.mutable_version()->set_modified_us(rig.now());
    row.mutable_version()->mutable_entry()->set_node(std::move(node));
    rig.record(row);
    return row;
  };
  const Row draft = file("draft", 1, 1, "a");
  file("copy", 2, 3, "b");
  rig.must_back_up();
  const WallMicros early = rig.now();
  remove_row(rig, draft);
  file("final", 3, 1, "a");
  file("final", 4, 3, "a");
  const WallMicros ordered = rig.now();
  file("final", 5, 5, "c");
  rig.must_back_up();
  MUST(rig.world.run(purge_object(*rig.repository, rig.id, "final", ordered, Pace())));
  const Contents then = MUST(rig.read(as_of(early)));
  const Contents after = MUST(rig.read(Query()));
  CHECK((then.size() == 1 && then.at({"copy", 2}) == "|" + leaf_bytes(3, 0, 100)));
  CHECK((after.size() == 2 && after.contains({"final", 5})));
  CHECK(bytes_in(rig, "packs/") == 2 * 120);
}

TEST_CASE("retention is read as people write it") {
  const Keep keep = MUST(parse_keep(" 14D, 8 weeks ,12m,1y\n"));
  CHECK((keep.seconds == 14 * 86400 && keep.weeks == 8 && keep.months == 12 && keep.years == 1));
  CHECK(MUST(parse_keep("36h")).seconds == 36 * 3600);
  CHECK(kept_until(keep, 5) == 5 + 372 * kOneDayUs);
  for (const char* text : {"", "14", "d", "14d,", "14d,2h", "-1d", "1.5d", "10000d", "30min", "99999999999999999999w"}) {
    INFO(text);
    CHECK(parse_keep(text).error().message.find("is no retention") != std::string::npos);
  }
}

// GABION_BACKUP_OBJECTS=1000000 runs it at full size, and prints the figures.
TEST_CASE("100 changes in a large bucket read and write little, and small objects take few requests") {
  const std::uint64_t objects = number_from("GABION_BACKUP_OBJECTS", 20'000);
  Tuning usual;
  usual.scrypt_log2_n = 4;
  Rig rig(12, false, usual);
  const TempDir directory;
  const auto on_disk = directory_target(MUST(PosixDisk::open_root(directory.path())), rig.world.executor());
  WatchedTarget& target = *(rig.target = std::make_shared<WatchedTarget>(rig.world, on_disk));
  rig.repository = MUST(rig.opened_by(Repository::create(rig.environment(), rig.target, kPassphrase)));
  auto started = std::chrono::steady_clock::now();
  const auto measure = [&](std::string_view what) {
    rusage usage{};
    ::getrusage(RUSAGE_SELF, &usage);
    const std::chrono::duration<double> time = std::chrono::steady_clock::now() - started;
    if (objects > 20'000) {
      fmt::print("{}: {:.2f} s, {} calls, {} read, {} written, peak memory {} MiB\n", what, time.count(), target.calls,
                 format_size(target.read_bytes), format_size(target.written_bytes), usage.ru_maxrss / 1024);
    }
    started = std::chrono::steady_clock::now();
    target.calls = target.read_bytes = target.written_bytes = 0;
  };
  const auto write = [&](std::uint64_t count, bool scans) {
    const auto writer = MUST(rig.world.run(Writer::open(*rig.repository, rig.info)));
    if (scans) writer->begin_scan();
    for (std::uint64_t done = 0; done < count;) {
      std::vector<Row> rows;
      for (; done < count && rows.size() < 1000; ++done) {
        const std::string key = fmt::format("some/folder/{:09}", scans ? done : rig.dice.below(objects));
        rows.push_back(make_row(key, ++rig.counter, rig.dice.next() | 1, 200));
      }
      MUST(rig.world.run(writer->write(rows, leaves_of(rows, rig.opened))));
    }
    Commit commit;
    commit.through_us = rig.now();
    if (scans) writer->end_scan(commit.through_us);
    MUST(rig.world.run(writer->commit(commit)));
  };
  write(objects, true);
  CHECK(target.calls < objects / 100);
  measure("first backup");
  write(100, false);
  CHECK(target.written_bytes < 64 * KiB);
  CHECK(target.read_bytes < 64 * KiB + 5 * objects);  // the filters of the index, at most
  measure("100 changes");

  Query query;
  query.contents = true;
  const auto reader = MUST(rig.world.run(Reader::open(*rig.repository, rig.id, query)));
  std::uint64_t bytes = 0;
  for (bool more = true; more;) {
    const Batch batch = MUST(rig.world.run(reader->next()));
    for (const Entry& entry : batch.entries) bytes += rig.world.run(reader->content(entry)()).value().size();
    more = !batch.last;
  }
  CHECK(bytes == 200 * (objects + 100));
  CHECK(target.calls < objects / 100);
  measure("reading everything");
  rig.must_prune("1d");
  measure("prune");
}

}  // namespace gabion::test
