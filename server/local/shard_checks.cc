#include "server/local/shard_checks.h"

#include <algorithm>

#include "common/log.h"

namespace gabion::serve {
namespace {

constexpr Duration kDoubtPoll = std::chrono::seconds(1);
constexpr Duration kFirstCheckWait = std::chrono::seconds(1);

// The drives are checked together, from the position of the one that has got furthest. Returns its progress.
CheckProgress align_checks(const std::vector<LocalDrive*>& drives) {
  CheckProgress furthest;
  for (LocalDrive* const drive : drives) {
    const std::uint64_t suspicions = drive->suspicions();
    if (std::exchange(drive->check_suspicions, suspicions) != suspicions) drive->check.checked = 0;
    if (std::pair(drive->check.checked, drive->check.next) > std::pair(furthest.checked, furthest.next)) furthest = drive->check;
  }
  for (LocalDrive* const drive : drives) {
    if (drive->check.next != furthest.next) drive->check = {furthest.next, 0};
  }
  return furthest;
}

task<void> advance_checks(std::vector<LocalDrive*> drives, std::uint64_t reached) {
  for (LocalDrive* const drive : drives) {
    if (drive->check.advance(reached)) drive->doubts_checked = drive->check_suspicions;
  }
  co_return;
}

}  // namespace

ShardChecks::ShardChecks(NodeBase& node, Searcher searcher)
    : Periodic(node.clock, {"shard-checks", "cannot check drives for missing shards, will retry", kDoubtPoll}),
      node_(node),
      searcher_(std::move(searcher)),
      backoff_(kDoubtPoll, std::chrono::seconds(30)) {}

task<Result<void>> ShardChecks::step(Context) {
  const Result<void> done = co_await complete_drives();
  if (done) backoff_.reset();
  if (!done) rest(backoff_.next(node_.clock.now()));
  co_return done;
}

task<Result<void>> ShardChecks::complete_drives() {
  while (!stopping()) {
    std::vector<LocalDrive*> doubted;
    std::set<DriveId> ids;
    for (const auto& drive : node_.drives.all()) {
      if (!drive->awaits_check()) continue;
      doubted.push_back(drive.get());
      ids.insert(drive->id());
    }
    if (doubted.empty()) break;
    const CheckProgress from = align_checks(doubted);
    LOG(debug, "serve", "checking drives for missing shards", field("drives", ids.size()), field("position", from.next),
        field("percent_done", from.percent()));
    const auto reached = [&](std::uint64_t last) { return run_on(node_.executor(), advance_checks(doubted, last)); };
    CO_CHECK(co_await searcher_({ids, from, [this] { return stopping(); }, reached}));
  }
  co_return Result<void>();
}

task<void> ShardChecks::wait_for_first_check() {
  const TimePoint end = node_.clock.now() + kFirstCheckWait;
  while (std::ranges::any_of(node_.drives.all(), &LocalDrive::awaits_check) && node_.clock.now() < end) {
    co_await node_.clock.sleep(std::chrono::milliseconds(5));
  }
}

}  // namespace gabion::serve
