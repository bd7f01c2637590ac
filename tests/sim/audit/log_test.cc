// The audit log on simulated disks: what was promised durable is there after power cuts and failures, the chain goes on, and what
// could not be kept is said.
#include <fmt/format.h>

#include <algorithm>
#include <catch2/catch_test_macros.hpp>

#include "tests/sim/audit/rig.h"

namespace gabion::gateway::audit {
namespace {

using namespace std::chrono_literals;
using test::Rig;

bool has_finding(const Verdict& verdict, std::string_view text) {
  return std::ranges::any_of(verdict.findings,
                             [&](const Finding& finding) { return finding.text.find(text) != std::string::npos; });
}

bool has_only_power_cuts(const Verdict& verdict) {
  return std::ranges::all_of(verdict.findings, [](const Finding& finding) {
    return finding.kind == Finding::Kind::note || finding.text.find("lost power") != std::string::npos;
  });
}

bool reveals(sim::SimDisk& disk, std::string_view text) {
  return std::ranges::any_of(
      disk.files(), [&](const std::string& path) { return read_file(disk, path, MiB)->find(text) != std::string::npos; });
}

// In several segments.
std::set<std::string> record_many(Rig& rig) {
  std::set<std::string> names;
  for (int i = 0; i < 30; ++i) REQUIRE(rig.record_durably(*names.insert(fmt::format("secret-{}", i)).first));
  return names;
}

// Records from several requests at once, with power cuts at any moment. Gives what was promised and is not there.
std::size_t lost_by_power_cuts(std::uint64_t seed, bool syncs_lie) {
  Rig rig(seed);
  rig.options.keeping.segment_bytes = 3000;
  rig.options.checkpoint_records = 5;
  if (seed % 2 == 0) rig.set_key();
  std::set<std::string> durable;
  for (int life = 0; life < 6; ++life) {
    rig.open();
    rig.disk().ignore_syncs(syncs_lie);
    rig.disk().cut_power_after(rig.world.rng().below(60));
    Gate gate;
    for (int i = 0; i < 40; ++i) {
      const std::string name = fmt::format("{}-{}", life, i);
      if (rig.world.rng().below(3) == 0)
        rig.record(name + "-soon");
      else
        spawn(rig.world.executor(), gate, "request", rig.record_into(name, durable));
      if (rig.world.rng().below(4) == 0) rig.world.run_for(300ms);
    }
    rig.world.run(gate.close());
    rig.close();
    rig.disk().crash(sim::kCrashes[rig.world.rng().below(4)]);
  }
  rig.open();
  const Verdict verdict = rig.verify();
  std::size_t lost = 0;
  const auto kept = rig.keys();
  for (const std::string& name : durable) lost += kept.contains(name) ? 0 : 1;
  if (!syncs_lie) {
    INFO("seed " << seed);
    CHECK(has_only_power_cuts(verdict));
  }
  return lost;
}

TEST_CASE("what was promised durable is in the log after power cuts, and the chain goes on") {
  for (std::uint64_t seed = 1; seed <= 150; ++seed) {
    INFO("seed " << seed);
    REQUIRE(lost_by_power_cuts(seed, false) == 0);
  }
}

TEST_CASE("a disk that lies about syncs is noticed by this test") {
  std::size_t lost = 0;
  for (std::uint64_t seed = 1; seed <= 20; ++seed) lost += lost_by_power_cuts(seed, true);
  CHECK(lost != 0);
}

TEST_CASE("many that wait share a sync") {
  Rig rig(1);
  rig.open();
  const std::uint64_t before = rig.disk().operations();
  std::set<std::string> durable;
  Gate gate;
  for (int i = 0; i < 100; ++i) spawn(rig.world.executor(), gate, "request", rig.record_into(std::to_string(i), durable));
  rig.world.run(gate.close());
  CHECK(durable.size() == 100);
  CHECK(rig.disk().operations() - before < 50);
}

TEST_CASE("after an orderly stop a checkpoint vouches for everything") {
  Rig rig(1);
  rig.open();
  rig.record("a");
  rig.close();
  rig.open();
  const auto lines = rig.lines();
  std::vector<std::string> types;
  for (const std::string& line : lines) types.emplace_back(parse_record(line)->type);
  CHECK(types == std::vector<std::string>{"start", "checkpoint", "s3", "stop", "checkpoint", "start", "checkpoint"});
  CHECK(rig.verify().vouched == rig.log->status().last);
}

TEST_CASE("a torn tail is said by the record that follows it") {
  Rig rig(1);
  rig.open();
  REQUIRE(rig.record_durably("a"));
  rig.close();
  const std::string path = rig.disk().files().back();
  {
    auto file = rig.disk().open(path, OpenMode::update);
    REQUIRE(file.has_value());
    REQUIRE((*file)->write(rig.disk().file_size(path), as_bytes("{\"node\":\"n1\",\"se")).has_value());
  }
  rig.open();
  const Verdict verdict = rig.verify();
  CHECK(verdict.intact());
  REQUIRE(verdict.findings.size() == 1);
  CHECK(verdict.findings.front().text.find("after a torn write") != std::string::npos);
}

TEST_CASE("what a failed sync has lost is written anew, at once") {
  Rig rig(1);
  rig.open();
  REQUIRE(rig.record_durably("a"));
  rig.disk().fail_sync_after(0);
  CHECK(rig.record_durably("b"));
  CHECK(rig.record_durably("c"));
  rig.disk().cut_power_after(0);
  rig.close();
  rig.disk().crash(sim::Crash::drop_all);
  rig.open();
  CHECK(rig.keys() == std::set<std::string>{"a", "b", "c"});
  CHECK(rig.verify().problems == 1);
  CHECK(has_finding(rig.verify(), "lost power"));
  CHECK(rig.log->lost().value() == 1);
}

TEST_CASE("when a disk fails for good the log goes on on another one, at once") {
  Rig rig(1, 2);
  rig.open();
  REQUIRE(rig.record_durably("a"));
  rig.disk().cut_power_after(0);
  CHECK(rig.record_durably("b"));
  CHECK(rig.record_durably("c"));
  rig.disk().crash(sim::Crash::drop_all);
  CHECK(rig.keys() == std::set<std::string>{"a", "b", "c"});
  CHECK(rig.verify().intact());
}

TEST_CASE("records that find no room are counted, and said once there is room again") {
  Rig rig(1);
  rig.options.queue_bytes = 2000;
  rig.open();
  rig.disk().set_capacity(0);
  for (int i = 0; i < 100; ++i) {
    rig.record(std::to_string(i));
    rig.world.run_for(100ms);
  }
  const LogStatus full = rig.log->status();
  CHECK_FALSE(full.works);
  CHECK(full.lost > 20);
  CHECK(full.lost + full.records == 100);
  rig.disk().set_capacity(1ull << 40);
  rig.world.run_for(3s);
  CHECK(rig.log->works());
  CHECK(rig.keys().size() == full.records);
  std::uint64_t said = 0;
  for (const std::string& line : rig.lines()) {
    if (parse_record(line)->type == kLost) said += find_number(line, "records").value_or(0);
  }
  CHECK(said == full.lost);
  CHECK(rig.verify().problems == 1);
  CHECK(has_finding(rig.verify(), "could not be written"));
  CHECK(rig.disk().files().size() < 5);  // hundreds of attempts leave no files
}

TEST_CASE("old segments go by size and by age, and the log says so first") {
  Rig rig(1);
  rig.options.keeping.segment_bytes = 2000;
  rig.options.keeping.bytes = 10'000;
  rig.options.keeping.time = std::chrono::hours(48);
  rig.open();
  for (int i = 0; i < 200; ++i) REQUIRE(rig.record_durably(std::to_string(i)));
  rig.world.run_for(5s);
  std::uint64_t bytes = 0;
  for (const std::string& path : rig.disk().files()) bytes += rig.disk().file_size(path);
  CHECK(bytes <= 12'000);
  CHECK(rig.keys().contains("199"));
  CHECK_FALSE(rig.keys().contains("0"));
  CHECK(rig.verify().intact());
  rig.world.clock().jump_wall(std::int64_t{5} * 86400 * 1'000'000);
  REQUIRE(rig.record_durably("late"));
  rig.world.run_for(5s);
  CHECK(rig.keys() == std::set<std::string>{"late"});
  CHECK(rig.verify().intact());
}

TEST_CASE("a disk that was wiped is left alone once that is known, and verify says what is gone") {
  Rig rig(1, 2);
  rig.open();
  REQUIRE(rig.record_durably("a"));
  rig.disk().wipe();
  rig.use_disks_from(1);
  CHECK(rig.record_durably("b"));
  rig.world.run_for(2s);
  CHECK(rig.disk().files().empty());
  CHECK(rig.keys() == std::set<std::string>{"b"});
  CHECK_FALSE(rig.verify().intact());
}

TEST_CASE("a power cut at any point of the encryption loses no record, and the next run completes it") {
  bool was_cut = true;
  for (std::uint64_t cut = 0; was_cut; ++cut) {
    for (const sim::Crash how : sim::kCrashes) {
      INFO("cut " << cut);
      Rig rig(cut + 1, 2);
      rig.options.keeping.segment_bytes = 2000;
      rig.open();
      const auto names = record_many(rig);
      REQUIRE(reveals(rig.disk(), "secret"));
      REQUIRE(rig.disks[1]->files().empty());
      rig.set_key();
      rig.disk().cut_power_after(cut);
      rig.disks[1]->cut_power_after(cut);
      rig.world.run_for(5s);
      was_cut = !rig.disk().powered();
      rig.close();
      for (const auto& disk : rig.disks) disk->crash(how);
      rig.open();
      rig.world.run_for(5s);
      CHECK(rig.log->plaintext_bytes() == 0);
      for (const auto& disk : rig.disks) CHECK_FALSE(reveals(*disk, "secret"));
      rig.use_disks_from(1);
      rig.world.run_for(1s);
      REQUIRE(rig.keys() == names);
      CHECK(has_only_power_cuts(rig.verify()));
    }
  }
}

TEST_CASE("a reader keeps its place when the segment is encrypted") {
  Rig rig(1);
  rig.open();
  record_many(rig);
  const auto first = rig.log->read({}, 1000), before = rig.log->read(first->next, 1000);
  rig.set_key();
  rig.world.run_for(5s);
  REQUIRE(rig.log->plaintext_bytes() == 0);
  CHECK(rig.log->read(first->next, 1000)->lines == before->lines);
}

TEST_CASE("a damaged copy is neither read nor copied, and damage to all copies shows") {
  Rig rig(1, 4);
  rig.set_key();
  rig.open();
  const auto names = record_many(rig);
  rig.close();
  const auto damage = [&](std::size_t disk, std::uint64_t offset) {
    REQUIRE(rig.disks[disk]->flip_bit(rig.disks[disk]->files().front(), offset, 0));
  };
  for (std::size_t disk = 0; disk < 3; ++disk) damage(disk, 1000 * (disk + 1));
  rig.open();
  CHECK(rig.keys() == names);
  rig.use_disks_from(1);
  rig.world.run_for(5s);
  rig.use_disks_from(3);
  rig.world.run_for(1s);
  CHECK(rig.keys() == names);
  CHECK(rig.verify().intact());
  damage(3, 1000);
  CHECK_FALSE(rig.verify().intact());
}

TEST_CASE("segments that expired while a disk was absent do not return with it") {
  Rig rig(1, 2);
  rig.options.keeping.segment_bytes = 2000;
  rig.options.keeping.bytes = 10'000;
  rig.set_key();
  rig.open();
  REQUIRE(rig.record_durably("old"));
  rig.use_disks_from(1);
  for (int i = 0; i < 3; ++i) record_many(rig);
  rig.world.run_for(5s);
  rig.close();
  rig.open();
  CHECK_FALSE(rig.keys().contains("old"));
  CHECK(rig.verify().intact());
}

TEST_CASE("a log whose disk came back empty begins anew, with numbers that were never used") {
  Rig rig(1);
  rig.open();
  REQUIRE(rig.record_durably("a"));
  const std::string checkpoint = rig.log->status().checkpoint;
  const std::uint64_t last = rig.log->status().last;
  rig.close();
  rig.disk().wipe();
  rig.world.run_for(1s);
  rig.open();
  const Verdict verdict = rig.verify();
  CHECK(verdict.intact());
  CHECK(verdict.first > last);
}

TEST_CASE("checkpoints come with time when little happens, and none when nothing does") {
  Rig rig(1);
  rig.open();
  rig.world.run_for(30s);
  const std::uint64_t last = rig.log->status().last;
  CHECK(parse_record(rig.log->status().checkpoint)->place.sequence == last);
  rig.world.run_for(60s);
  CHECK(rig.log->status().last == last);
  rig.record("a");
  rig.world.run_for(30s);
  CHECK(rig.log->status().last == last + 2);
}

}  // namespace
}  // namespace gabion::gateway::audit
