// Creating and opening a repository, and the recorded one that every release must read.
#include <catch2/catch_test_macros.hpp>

#include <cstdlib>

#include "common/text.h"
#include "tests/sim/backup_repository/rig.h"

namespace gabion::test {
namespace {

Error error_of_opening(Rig& rig, std::string passphrase) {
  const auto opened = rig.opened_by(Repository::open(rig.environment(), rig.target, std::move(passphrase)));
  REQUIRE(!opened.has_value());
  return opened.error();
}

void write_recorded_bucket(Rig& rig, const BucketInfo& info, const std::vector<Row>& scanned, const std::vector<Row>& changes) {
  const WallMicros start = parse_iso_date("2026-01-01T00:00:00Z").value();
  const auto writer = MUST(rig.world.run(Writer::open(*rig.repository, info)));
  writer->begin_scan();
  writer->end_scan(start);
  for (const bool are_changes : {false, true}) {
    std::vector<Row> rows = are_changes ? changes : scanned;
    for (Row& row : rows) {
      row.mutable_version()->set_modified_us(are_changes ? start + kHourUs : start - kHourUs);
      row.set_time_us(are_changes ? start + kHourUs : 0);
    }
    MUST(rig.world.run(writer->write(rows, leaves_of(rows, rig.opened))));
  }
  Commit commit;
  commit.through_us = start + kOneDayUs;
  MUST(rig.world.run(writer->commit(commit)));
}

}  // namespace

TEST_CASE("opening says what is wrong") {
  Rig rig(1, false);
  CHECK(error_of_opening(rig, "other").message.starts_with("wrong passphrase"));
  CHECK(rig.opened_by(Repository::create(rig.environment(), rig.target, "other")).error().code == Errc::denied);
  CHECK(rig.opened_by(Repository::open_with_key(rig.environment(), rig.target, SecretKey())).error().code == Errc::denied);
  CHECK(rig.world.run(rig.repository->config(std::nullopt)).error().code == Errc::not_found);
  CHECK(rig.read(Query()).error().code == Errc::not_found);
  for (const std::string& file : rig.files_in("unlock/")) REQUIRE(rig.disk->flip_bit(file, 9, 0));
  CHECK(error_of_opening(rig, kPassphrase).code == Errc::corrupt);
  for (const std::string& file : rig.files_in("format"))
    MUST(replace_file(*rig.disk, file, "Gabion backup repository\nformat 2\n"));
  CHECK(error_of_opening(rig, kPassphrase).message.starts_with("the repository has format 2"));

  rig.disk = std::make_shared<sim::SimDisk>(rig.world.rng());
  MUST(replace_file(*rig.disk, "holiday.jpg", "x"));
  CHECK(rig.reopen().error().message.ends_with("not empty: it has \"holiday.jpg\""));
  CHECK(rig.disk->files().size() == 1);
  MUST(rig.disk->remove("holiday.jpg"));
  MUST(rig.disk->make_dir("lost+found"));
  CHECK(error_of_opening(rig, kPassphrase).code == Errc::not_found);
  MUST(rig.reopen());
}

TEST_CASE("creation can be repeated after a power cut at any step") {
  Rig rig(2, false);
  for (std::uint64_t point = 0;; ++point) {
    INFO(point);
    rig.disk = std::make_shared<sim::SimDisk>(rig.world.rng());
    rig.disk->cut_power_after(point);
    const bool created = rig.reopen().has_value();
    const std::string id = rig.repository->id();
    rig.disk->crash(sim::kCrashes[point % std::size(sim::kCrashes)]);
    MUST(rig.reopen());
    CHECK(rig.verify_all().damaged == 0);
    if (!created) continue;
    CHECK(rig.repository->id() == id);
    break;
  }
}

TEST_CASE("a file under the name of another one does not open") {
  Rig rig(3, false);
  rig.change(5);
  rig.must_back_up();
  rig.must_back_up();
  const std::vector<std::string> heads = rig.files_in("heads/");
  const std::string older = MUST(read_file(*rig.disk, heads[2], MiB));
  for (const std::string& file : {heads[0], heads[1]}) MUST(replace_file(*rig.disk, file, older));
  CHECK(MUST(rig.world.run(rig.repository->bucket(rig.id))).problem.find("fails authentication") != std::string::npos);
}

// tests/integration/backup/backup_offline.py reads tests/integration/backup/recorded_backup/format-1, which this case wrote into
// the empty folder $GABION_RECORD. A later format gets another folder beside it.
TEST_CASE("record a repository", "[.record]") {
  Tuning tuning = tiny_tuning();
  tuning.block_bytes = 200;
  tuning.table_bytes = tuning.buffer_bytes = MiB;
  tuning.scrypt_log2_n = 10;
  Rig rig(1, false, tuning);
  const char* folder = std::getenv("GABION_RECORD");
  REQUIRE(folder != nullptr);
  const auto target = directory_target(MUST(PosixDisk::open_root(folder)), rig.world.executor());
  rig.repository = MUST(rig.opened_by(Repository::create(rig.environment(), target, kPassphrase)));
  MUST(rig.world.run(rig.repository->put_config(1, "opaque")));

  std::vector<Row> scanned = {make_row("cat.jpg", 1, 1, 4000), make_row("notes/a.txt", 2, 2, 700), make_row("empty", 3, 0, 0),
                              make_row("gone", 4, 3, 10)};
  std::vector<Row> changes = {make_row("notes/a.txt", 5, 5, 20), make_row("gone", 6, 0, 0), make_row("empty", 3, 0, 0)};
  changes[1].mutable_version()->set_delete_marker(true);
  changes[2].set_removed(true);
  std::uint64_t sequence = 10;
  for (const std::string& key : {std::string("odd/../../escape"), std::string("odd//twice"), "odd/" + std::string(300, 'n'),
                                 std::string("odd/file"), std::string("odd/file/below"), std::string("odd/link/inside"),
                                 std::string("odd/\x1b[2J\nline"), std::string("/absolute"), std::string("odd/sse-c")}) {
    changes.push_back(make_row(key, ++sequence, 7, 5));
  }
  changes.back().set_client_encrypted(true);
  write_recorded_bucket(rig, make_info("photos", 1, false), scanned, changes);

  scanned = {make_row("0000000000000000drafts/", 1, 0, 0), make_row("0000000000000007run.sh", 2, 9, 30)};
  scanned[0].mutable_version()->mutable_entry()->set_folder(7);
  scanned[1].mutable_version()->mutable_entry()->set_mode(04700);
  scanned[1].mutable_version()->mutable_entry()->set_mtime_ns(1'500'000'000'123'456'789);
  changes = {scanned[0], scanned[0]};
  changes[0].set_removed(true);
  changes[1].set_stored_key("0000000000000000final/");
  write_recorded_bucket(rig, make_info("team", 2, true), scanned, changes);
}

}  // namespace gabion::test
