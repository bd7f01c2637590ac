// Drives of the mirrored log that are here at one time and away at another: what one of them acknowledged is in the log whenever
// it is here, or the log is refused because others went on without it.
// Invariants (docs/develop/simulation.md): D1, R4.
#include <catch2/catch_test_macros.hpp>
#include <fmt/ranges.h>

#include "metadata/log/log.h"
#include "tests/sim/metadata/quiet.h"
#include "tests/support/sim/sim.h"

namespace gabion::metadata::test {
namespace {

constexpr std::size_t kDrives = 3;
using Entries = std::vector<std::string>;
using Drives = std::vector<std::size_t>;

bool begins_with(const Entries& whole, const Entries& part) {
  return part.size() <= whole.size() && std::equal(part.begin(), part.end(), whole.begin());
}

struct Machine {
  explicit Machine(std::uint64_t seed) : world(seed) {
    be_quiet();
    for (std::size_t i = 0; i < kDrives; ++i) {
      disks.push_back(std::make_unique<sim::SimDisk>(world.rng()));
      ids.push_back(DriveId::random(world.rng()));
    }
  }
  Result<std::unique_ptr<MirroredLog>> open(const Drives& here, bool first = false) {
    LogOptions options;
    for (std::size_t i = 0; i < kDrives; ++i) {
      const bool is_here = std::find(here.begin(), here.end(), i) != here.end();
      options.drives.emplace_back(ids[i], is_here ? disks[i].get() : nullptr, world.executor());
    }
    options.allow_new = first;
    options.segment_bytes = 1 * KiB;
    return world.run(MirroredLog::open(std::move(options), world.rng()));
  }
  // The process runs once with these drives, writes something, and ends well.
  void run_with(const Drives& here, const std::string& text, bool first = false) {
    auto log = open(here, first);
    INFO((log ? std::string() : log.error().message));
    REQUIRE(log.has_value());
    REQUIRE(world.run((*log)->append({text})).has_value());
    world.run((*log)->close());
  }
  Entries all(MirroredLog& log) {
    Entries out;
    for (std::uint64_t next = log.first_index(); next <= log.last_index();) {
      for (auto& entry : world.run(log.read(next)).value()) out.push_back(entry.command);
      next = log.first_index() + out.size();
    }
    return out;
  }

  sim::SimWorld world;
  std::vector<std::unique_ptr<sim::SimDisk>> disks;
  std::vector<DriveId> ids;
};

// Runs with whichever drives are here, in which the power fails at any moment. Of each drive is known what was acknowledged while
// it took part, and in what it may have taken part.
class Lives {
 public:
  explicit Lives(std::uint64_t seed) : machine_(seed) { machine_.run_with({0, 1, 2}, "first", true); }

  void live() {
    for (std::size_t i = 0; i < kDrives; ++i) known_[i] = {{"first"}, {"first"}};
    for (int run = 0; run < 14; ++run) run_once(run % 4 == 3 ? Drives{0, 1, 2} : some());
  }
  int refused = 0, opened = 0;

 private:
  struct Known {
    Entries acknowledged, begun;
  };
  std::uint64_t below(std::uint64_t limit) { return machine_.world.rng().below(limit); }
  Drives some() {
    Drives here;
    for (std::size_t i = 0; i < kDrives; ++i) {
      if (below(2) == 0) here.push_back(i);
    }
    if (here.empty()) here.push_back(below(kDrives));
    return here;
  }
  void run_once(const Drives& here) {
    const bool cut_early = below(4) == 0;
    if (cut_early) machine_.disks[here[below(here.size())]]->cut_power_after(below(25));
    auto log = machine_.open(here);
    const std::string name = std::to_string(++names_);
    story_ += fmt::format("; run {} with {}{}", name, fmt::join(here, "+"), cut_early ? ", cut early" : "");
    if (log) {
      ++opened;
      go_on(**log, here, name);
    } else if (cut_early) {
      for (const std::size_t drive : here) known_[drive].begun.push_back(name);
    } else {
      check_refusal(log.error(), here);
    }
    for (const std::size_t drive : here) machine_.disks[drive]->crash(sim::kCrashes[below(std::size(sim::kCrashes))]);
  }
  void go_on(MirroredLog& log, const Drives& here, const std::string& name) {
    Entries entries = machine_.all(log);
    Entries begun;
    for (const std::size_t drive : here) {
      if (!log.healthy(drive)) continue;
      CAPTURE(drive, known_[drive].acknowledged, entries, story_);
      REQUIRE(begins_with(entries, known_[drive].acknowledged));
      if (known_[drive].begun.size() > begun.size()) begun = known_[drive].begun;
    }
    note(log, here, entries, begun);
    if (below(2) == 0) machine_.disks[here[below(here.size())]]->cut_power_after(below(25));
    for (std::uint64_t i = below(6); i <= 6; ++i) {
      const std::string text = name + "-" + std::to_string(i) + std::string(below(300), '.');
      if (!machine_.world.run(log.append({text}))) break;
      entries.push_back(text);
      note(log, here, entries, begun);
    }
    note(log, here, entries, begun);
    if (below(2) != 0) return;
    machine_.world.run(log.close());
    note(log, here, entries, begun);  // one may have failed at that, and the others agreed to go on without it
  }
  void note(const MirroredLog& log, const Drives& here, const Entries& entries, Entries& begun) {
    begun.push_back(std::to_string(++names_));
    for (const std::size_t drive : here) {
      if (log.healthy(drive)) known_[drive] = {entries, begun};
      else story_ += fmt::format(" without {}", drive);
    }
  }
  // Two of them may have gone on without each other; then one is emptied. Or all that are here were left behind.
  void check_refusal(const Error& error, const Drives& here) {
    CAPTURE(error.message, here, story_);
    if (error.code != Errc::invalid) {
      REQUIRE((emptied_ || (error.code == Errc::unavailable && here.size() < kDrives)));
      return;
    }
    bool apart = false;
    for (const std::size_t a : here) {
      for (const std::size_t b : here) {
        apart |= !begins_with(known_[a].begun, known_[b].begun) && !begins_with(known_[b].begun, known_[a].begun);
      }
    }
    REQUIRE(apart);
    ++refused;
    emptied_ = true;
    const std::size_t gone = here[below(here.size())];
    machine_.disks[gone]->wipe();
    known_[gone] = {};
  }

  Machine machine_;
  Known known_[kDrives];
  int names_ = 0;
  std::string story_;
  bool emptied_ = false;
};

}  // namespace

TEST_CASE("a running log admits a drive that was absent only if it has no history of its own") {
  Machine machine(5);
  machine.run_with({0, 1, 2}, "one", true);
  machine.run_with({2}, "apart");
  const auto log = machine.open({0}).value();
  const auto check = [&](std::size_t i) {
    return machine.world.run(log->check_new({machine.ids[i], machine.disks[i].get(), machine.world.executor()}));
  };
  CHECK(check(1).has_value());
  CHECK(check(2).error().code == Errc::conflict);
}

TEST_CASE("drives that went on without each other are refused, however often either side was used since") {
  for (const int runs : {1, 2, 5}) {
    Machine machine(5);
    machine.run_with({0, 1, 2}, "one", true);
    machine.run_with({0}, "on the first alone");
    for (int i = 0; i < runs; ++i) machine.run_with({1, 2}, "on the others");
    const auto together = machine.open({0, 1, 2});
    REQUIRE_FALSE(together.has_value());
    CHECK(together.error().code == Errc::invalid);
    CHECK(together.error().message.find("different histories") != std::string::npos);
    // As it says: one side goes, and comes back empty.
    const std::size_t kept = runs == 2 ? 0 : 1;
    for (const std::size_t drive : kept == 0 ? Drives{1, 2} : Drives{0}) machine.disks[drive]->wipe();
    const auto log = machine.open({0, 1, 2});
    INFO((log ? std::string() : log.error().message));
    REQUIRE(log.has_value());
    CHECK(machine.all(**log).size() == (kept == 0 ? 2 : 1 + static_cast<std::size_t>(runs)));
  }
}

TEST_CASE("a drive that was used alone and wrote nothing is brought up to date, however far the others went on") {
  for (const std::size_t entries : {1, 20}) {
    for (const Drives& first : {Drives{0}, Drives{1, 2}}) {
      CAPTURE(entries, first);
      const Drives then = first.size() == 1 ? Drives{1, 2} : Drives{0};
      Machine machine(9);
      machine.run_with({0, 1, 2}, "one", true);
      for (int i = 0; i < 3; ++i) machine.world.run(machine.open(first).value()->close());
      {
        const auto log = machine.open(then).value();
        for (std::size_t i = 0; i < entries; ++i) REQUIRE(machine.world.run(log->append({std::string(300, 'x')})));
        machine.world.run(log->truncate(log->last_index()));
      }
      for (int i = 0; i < 2; ++i) machine.world.run(machine.open(first).value()->close());
      const auto together = machine.open({0, 1, 2});
      INFO((together ? std::string() : together.error().message));
      REQUIRE(together.has_value());
      CHECK((*together)->last_index() == 1 + entries);
      CHECK(machine.all(**together).back() == std::string(300, 'x'));
    }
  }
}

TEST_CASE("what a drive alone was left with, and showed, is not dropped") {
  Machine machine(10);
  machine.run_with({0, 1, 2}, "one", true);
  {
    const auto log = machine.open({0, 1, 2}).value();
    machine.disks[0]->cut_power_after(3);  // it writes, prefills and syncs, and the power fails
    for (const std::size_t drive : {1, 2}) machine.disks[drive]->cut_power_after(0);
    REQUIRE_FALSE(machine.world.run(log->append({"in doubt"})).has_value());
  }
  for (auto& disk : machine.disks) disk->crash(sim::Crash::drop_all);
  CHECK(machine.all(*machine.open({0}).value()) == Entries{"one", "in doubt"});
  machine.run_with({1, 2}, "on the others");
  const auto together = machine.open({0, 1, 2});
  REQUIRE_FALSE(together.has_value());
  CHECK(together.error().code == Errc::invalid);
}

TEST_CASE("a drive that was away is brought up to date, also when others took turns without it") {
  Machine machine(6);
  machine.run_with({0, 1, 2}, "1", true);
  machine.run_with({1, 2}, "2");
  machine.run_with({2}, "3");
  machine.run_with({1, 2}, "4");
  machine.run_with({0, 1}, "5");
  machine.run_with({0}, "6");
  CHECK(machine.all(*machine.open({0, 1, 2}).value()) == Entries{"1", "2", "3", "4", "5", "6"});
}

TEST_CASE("what a drive acknowledged alone is not dropped, wherever the power failed at its end") {
  for (std::uint64_t operations = 0; operations < 15; ++operations) {
    INFO("operation " << operations);
    Machine machine(7);
    machine.run_with({0, 1, 2}, "one", true);
    {
      const auto alone = machine.open({0}).value();
      REQUIRE(machine.world.run(alone->append({"on the first alone"})).has_value());
      machine.disks[0]->cut_power_after(operations);
      machine.world.run(alone->close());
    }
    machine.disks[0]->crash(sim::Crash::drop_all);
    machine.run_with({1, 2}, "on the others");
    const auto together = machine.open({0, 1, 2});
    REQUIRE_FALSE(together.has_value());
    CHECK(together.error().code == Errc::invalid);
  }
}

TEST_CASE("what drives acknowledged without another is not dropped, wherever the power failed when they began") {
  for (std::uint64_t operations = 0; operations < 60; ++operations) {
    INFO("operation " << operations);
    Machine machine(8);
    machine.run_with({0, 1, 2}, "one", true);
    for (const std::size_t drive : {0, 1}) machine.disks[drive]->cut_power_after(operations);
    { const auto begun = machine.open({0, 1}); }
    for (const std::size_t drive : {0, 1}) machine.disks[drive]->crash(sim::Crash::drop_all);
    {
      const auto both = machine.open({0, 1}).value();
      REQUIRE(machine.world.run(both->append({"on two"})).has_value());
    }
    for (const std::size_t drive : {0, 1}) machine.disks[drive]->crash(sim::Crash::drop_all);
    machine.run_with({2}, "on the third alone");
    const auto together = machine.open({0, 1, 2});
    REQUIRE_FALSE(together.has_value());
    CHECK(together.error().code == Errc::invalid);
  }
}

TEST_CASE("whichever drives are here, nothing that they acknowledged is dropped without a word") {
  int refused = 0, opened = 0;
  for (std::uint64_t seed = 1; seed <= 400; ++seed) {
    INFO("seed " << seed);
    Lives lives(seed);
    lives.live();
    refused += lives.refused;
    opened += lives.opened;
  }
  CHECK(refused > 100);
  CHECK(opened > 1500);
}

}  // namespace gabion::metadata::test
