// Files are lost at random, with the repair that a backup does; the repository and the cluster are put back.
#include <array>
#include <catch2/catch_test_macros.hpp>

#include "maintenance/backup/repository/repair.h"
#include "tests/sim/backup_repository/rig.h"

namespace gabion::test {
namespace {

Verified verify_for_repair(Rig& rig) {
  VerifyOptions options;
  options.read_share = 1;
  options.repairs = true;
  return MUST(rig.world.run(verify(*rig.repository, std::move(options), Pace())));
}

void repair(Rig& rig, Loss loss) {
  for (const auto& [id, harm] : verify_for_repair(rig).harm) {
    rig.wait(1);
    if (MUST(rig.world.run(note_harm(*rig.repository, id, harm, loss)))) rig.must_back_up(true);
  }
  if (loss == Loss::accept) rig.must_prune("1d");
}

// True if a file of the kind is gone with all its copies.
bool lose_files(Rig& rig, const std::string& kind) {
  bool is_lost = false;
  for (const std::string& file : rig.files_in(kind)) {
    if (file.ends_with(".copy") || rig.dice.below(3) != 0) continue;
    MUST(rig.disk->remove(file));
    is_lost = is_lost || kind == "packs/" || (rig.dice.below(2) == 0 && rig.disk->remove(file + ".copy"));
  }
  return is_lost;
}

std::shared_ptr<sim::SimDisk> copy_of(Rig& rig) {
  auto copy = std::make_shared<sim::SimDisk>(rig.world.rng());
  const auto target = directory_target(copy, rig.world.executor());
  for (const std::string& file : rig.disk->files()) {
    Bytes content = MUST(rig.world.run(rig.target->get(file, 0, rig.disk->file_size(file))));
    MUST(rig.world.run(target->put(file, std::move(content))));
  }
  return copy;
}

}  // namespace

TEST_CASE("a full read that coincides with the daily verification reads everything") {
  Rig rig(1, false);
  for (int round = 0; round < 4; ++round) {
    rig.change(30);
    rig.must_back_up();
  }
  VerifyOptions both;
  both.read_share = 1;
  both.turns = 30;
  const Verified verified = MUST(rig.world.run(verify(*rig.repository, std::move(both), Pace())));
  CHECK(verified.read_versions == verify_for_repair(rig).read_versions);
}

TEST_CASE("a new scan is the latest point although a clock was ahead during the previous one") {
  for (const WallMicros ahead : {3'000'000ULL, 400 * 86'400'000'000ULL}) {
    INFO("ahead by " << ahead);
    Rig rig(1, false);
    Commit commit;
    commit.through_us = rig.now() + ahead;  // times in the journal never go back
    for (const char* key : {"abandoned", "current"}) {
      const auto writer = MUST(rig.world.run(Writer::open(*rig.repository, rig.info)));
      const std::vector<Row> rows(1, make_row(key, 1, 2, 100));
      writer->begin_scan();
      MUST(rig.world.run(writer->write(rows, leaves_of(rows, rig.opened))));
      writer->end_scan(rig.now());
      MUST(rig.world.run(writer->commit(commit)));
      const Contents latest = MUST(rig.read(Query()));
      REQUIRE(latest.size() == 1);
      CHECK(latest.begin()->first.first == key);
      rig.wait(1'000'000);
    }
  }
}

TEST_CASE("a bucket keeps its name and its points when a later one gets its number") {
  Rig rig(1, false);
  rig.change(30);
  rig.must_back_up();
  const WallMicros before = rig.now();
  rig.wait(kHourUs);
  rig.info.mutable_bucket()->set_name("later");
  rig.info.mutable_bucket()->set_created_us(rig.now());
  rig.must_back_up(true);
  rig.must_back_up();
  const auto both = with_former_buckets(MUST(rig.world.run(rig.repository->buckets())));
  REQUIRE(both.size() == 2);
  CHECK(both[0].info.bucket().name() == "photos");
  CHECK(both[0].info.deleted_us() != 0);
  CHECK(both[1].info.bucket().name() == "later");
  WallMicros at = before;
  CHECK(interval_at(both[0], at).has_value());
  CHECK(!interval_at(both[1], at).has_value());
}

TEST_CASE("with two disks in rotation, older copies and clocks that jump, every point of a repository is right") {
  for (std::uint64_t seed = 1; seed <= number_from("GABION_SIM_SEEDS", 12); ++seed) {
    INFO("seed " << seed);
    Rig rig(seed, seed % 2 == 0);
    std::shared_ptr<sim::SimDisk> other = copy_of(rig);
    for (int round = 0; round < 10; ++round) {
      const std::uint64_t event = rig.dice.below(5);
      if (event == 0) other = copy_of(rig);
      if (event == 1 || event == 2) std::swap(other, rig.disk);
      if (event == 3) rig.wait(rig.dice.below(400) * kOneDayUs);
      MUST(rig.reopen());
      rig.change(15);
      rig.must_back_up(rig.dice.below(4) == 0);
      if (event == 4) rig.must_prune("30d");
      CHECK(MUST(rig.read(Query())) == rig.expected(rig.now()));
      rig.check();
    }
  }
}

TEST_CASE("after any loss of files the latest point is whole again, and no earlier one is silently wrong") {
  for (std::uint64_t seed = 1; seed <= number_from("GABION_SIM_SEEDS", 24); ++seed) {
    INFO("seed " << seed);
    Rig rig(seed, seed % 2 == 0);
    for (int round = 0; round < 4; ++round) {
      rig.change(30);
      rig.must_back_up();
    }
    const WallMicros before = rig.points().back().to_us();
    const std::string kind = std::array{"packs/", "tables/", "keys/"}[seed % 3];
    if (lose_files(rig, kind) && kind != "tables/") {
      CHECK(MUST(rig.world.run(check_presence(*rig.repository, rig.id))) == Presence::lacking);
    }
    repair(rig, kind == "keys/" ? Loss::accept : Loss::keep);
    CHECK(MUST(rig.read(Query())) == rig.expected(rig.now()));
    repair(rig, Loss::accept);
    CHECK(verify_for_repair(rig).damaged == 0);
    CHECK(MUST(rig.world.run(check_presence(*rig.repository, rig.id))) == Presence::complete);

    Query earlier;
    earlier.at = before;
    const auto then = rig.read(earlier);
    if (then) {
      Contents expected = rig.expected(before);
      for (const auto& [version, content] : *then) {
        if (content.starts_with('!') && expected.contains(version)) expected[version] = content;
      }
      CHECK(*then == expected);
    }
    CHECK((then || kind != "packs/"));
    rig.change(30);
    rig.must_back_up();
    CHECK(MUST(rig.read(Query())) == rig.expected(rig.now()));
  }
}

}  // namespace gabion::test
