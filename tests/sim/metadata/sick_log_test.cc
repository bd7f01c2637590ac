// Drives of the mirrored log pause, fill up, return and are added, and the power fails at any step. Each drive that counted as a
// member then has everything that was acknowledged, whatever the others finished late.
// Invariants (docs/develop/simulation.md): D1, D2.
#include <array>
#include <catch2/catch_test_macros.hpp>
#include <cstdlib>

#include "common/planted_bugs.h"
#include "metadata/log/log.h"
#include "tests/sim/metadata/quiet.h"
#include "tests/support/sim/sim.h"

namespace gabion::metadata::test {
namespace {

class SickLog {
 public:
  explicit SickLog(std::uint64_t seed) : world_(seed) {
    be_quiet();
    for (Drive& drive : drives_) {
      drive.id = DriveId::random(world_.rng());
      drive.disk = std::make_unique<sim::SimDisk>(world_.rng());
    }
  }

  // What went wrong; empty if nothing did.
  std::string run() {
    Gate gate;
    spawn(world_.executor(), gate, "the life of a log", live());
    for (std::uint64_t steps = 1 + below(3000); steps != 0; steps -= log_ ? 1 : 0) step();
    std::vector<std::size_t> members;
    for (std::size_t i = 0; i < added_; ++i) {
      if (i != returning_ && log_->healthy(i)) members.push_back(i);
    }
    const std::vector<std::string> acknowledged = acknowledged_;
    is_over_ = true;
    for (Drive& drive : drives_) drive.disk->cut_power_after(0);
    while (!has_ended_) step();
    for (Drive& drive : drives_) {
      while (run_call(drive)) continue;
      drive.disk->set_capacity(GiB);
    }
    world_.run(gate.close());
    log_.reset();
    for (Drive& drive : drives_) drive.disk->crash(sim::kCrashes[below(std::size(sim::kCrashes))]);
    if (members.empty()) return acknowledged.empty() ? "" : "no member is left";
    members.erase(members.begin() + static_cast<std::ptrdiff_t>(below(members.size())));
    return check_without(members, acknowledged);
  }
  unsigned resumed = 0;

 private:
  struct Drive {
    DriveId id;
    std::unique_ptr<sim::SimDisk> disk;
    asio::io_context calls;
  };

  std::uint64_t below(std::uint64_t limit) { return world_.rng().below(limit); }
  LogDrive log_drive(std::size_t i) { return {drives_[i].id, drives_[i].disk.get(), drives_[i].calls.get_executor()}; }
  static bool run_call(Drive& drive) {
    drive.calls.restart();
    return drive.calls.poll_one() != 0;
  }

  void step() {
    world_.step();
    if (const std::size_t i = below(drives_.size()); i != paused_ || is_over_) run_call(drives_[i]);
    if (!log_ || is_over_) return;
    if (below(100) == 0) paused_ = below(2 * drives_.size());
    if (paused_ >= added_ || late_ || below(10) != 0 || (log_->healthy(paused_) && log_->healthy_count() < 3)) return;
    late_ = paused_;
    log_->stop_waiting_for(paused_);
  }

  task<void> live() {
    LogOptions options;
    for (std::size_t i = 0; i < added_; ++i) options.drives.push_back(log_drive(i));
    options.allow_new = true;
    options.segment_bytes = KiB;
    options.can_spare = [this](std::size_t) { return log_->healthy_count() > 2; };
    if (auto opened = co_await MirroredLog::open(std::move(options), world_.rng())) log_ = *std::move(opened);
    while (!is_over_) {
      const std::vector<std::string> entry{std::to_string(acknowledged_.size()) + std::string(below(300), '.')};
      if (co_await log_->append(entry)) acknowledged_.push_back(entry.front());
      if (late_) co_await log_->suspend(*std::exchange(late_, std::nullopt));
      if (below(8) == 0) drives_[0].disk->set_capacity(below(3) == 0 ? 1 : GiB);
      if (added_ < drives_.size() && below(20) == 0) {
        if (co_await log_->check_new(log_drive(added_))) log_->add(log_drive(added_++));
      }
      returning_ = below(added_);
      if (co_await log_->resume(returning_)) ++resumed;
      returning_ = SIZE_MAX;
      co_await let_others_run();
    }
    has_ended_ = true;
  }

  std::string check_without(const std::vector<std::size_t>& lost, const std::vector<std::string>& acknowledged) {
    LogOptions options;
    for (std::size_t i = 0; i < drives_.size(); ++i) {
      options.drives.emplace_back(drives_[i].id, std::ranges::count(lost, i) != 0 ? nullptr : drives_[i].disk.get(),
                                  world_.executor());
    }
    options.segment_bytes = KiB;
    const auto log = world_.run(MirroredLog::open(std::move(options), world_.rng()));
    if (!log) return log.error().message;
    for (std::size_t next = 0; next < acknowledged.size();) {
      const auto entries = world_.run((*log)->read(next + 1));
      if (!entries || entries->empty()) return fmt::format("entry {} is lost", next + 1);
      for (const LogEntry& entry : *entries) {
        if (next < acknowledged.size() && entry.command != acknowledged[next++]) return fmt::format("entry {} differs", next);
      }
    }
    return {};
  }

  sim::SimWorld world_;
  std::array<Drive, 4> drives_;
  std::size_t added_ = 3, paused_ = SIZE_MAX;
  std::optional<std::size_t> late_;   // and not suspended yet
  std::size_t returning_ = SIZE_MAX;  // it counts as a copy only once resume() has returned
  bool is_over_ = false, has_ended_ = false;
  std::unique_ptr<MirroredLog> log_;
  std::vector<std::string> acknowledged_;
};

}  // namespace

TEST_CASE("a log that writes around sick drives loses nothing in a power cut") {
  const char* const wanted = std::getenv("GABION_SIM_SEEDS");
  const std::uint64_t seeds = wanted != nullptr ? std::strtoull(wanted, nullptr, 10) : 300;
  std::uint64_t resumed = 0;
  for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
    SickLog life(seed);
    const std::string failure = life.run();
    INFO("seed " << seed << ": " << failure);
    REQUIRE(failure.empty());
    resumed += life.resumed;
  }
  CHECK(resumed > seeds / 2);
}

TEST_CASE("mistakes with sick drives of the log are noticed") {
  for (const Bug bug : {Bug::keep_late_member, Bug::resume_without_copy}) {
    const PlantedBug planted_bug(bug);
    std::uint64_t seed = 1;
    while (seed < 3000 && SickLog(seed).run().empty()) ++seed;
    INFO("bug " << static_cast<int>(bug));
    CHECK(seed < 3000);
  }
}

}  // namespace gabion::metadata::test
