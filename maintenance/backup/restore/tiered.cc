#include "maintenance/backup/restore/tiered.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "common/text.h"
#include "maintenance/backup/restore/space.h"

namespace gabion::backup::restore {
namespace {

constexpr std::uint64_t kBatchesInFreeSpace = 4, kBatchBytesMax = 16 * GiB;
constexpr Duration kStagingPoll = std::chrono::milliseconds(500);
// Until the garbage collector has freed what a batch leaves on the drives, and they have reported that.
constexpr Duration kCollectionTime = std::chrono::seconds(15);

}  // namespace

bool has_tiered(const Job& job, const SourceBucket& bucket) {
  return std::ranges::count(job.progress().tiered_buckets(), bucket.saved.id()) != 0;
}

void keep_for_phase(Phase phase, std::vector<repository::Entry>& entries) {
  const auto is_tiered = [](const repository::Entry& entry) { return entry.row.version().tier() != 0; };
  const bool all_wait = std::ranges::any_of(entries, [&](const auto& entry) { return entry.latest && is_tiered(entry); });
  std::erase_if(entries, [&](const auto& entry) { return (all_wait || is_tiered(entry)) != (phase == PHASE_TIERED); });
}

task<Result<std::uint64_t>> Staging::admit(const metadata::Version& version) {
  if (version.tier() == 0) co_return std::uint64_t{0};
  CO_CHECK(co_await wait_for_class(version.storage_class()));
  const std::uint64_t tier = services_.data.tier_of(version.storage_class());
  if (tier == 0) co_return tier;
  if (version.size() > batch_left_) CO_CHECK(co_await begin_batch(tier, version));
  batch_left_ -= version.size();
  co_return tier;
}

// Without the class, its objects would take the space that clients need. Added drives end the wait too.
task<Result<void>> Staging::wait_for_class(const std::string& name) {
  Progress& progress = tracker_.progress();
  while (progress.space().fit() > FIT_YES && !services_.data.takes_transitions(name)) {
    CO_TRY(const std::uint64_t available, co_await services_.free_space(services_.soon()));
    if (available + progress.tally().passed_bytes() >= progress.total_bytes()) {
      progress.mutable_space()->set_fit(FIT_YES);
      tracker_.note(fmt::format("the drives have room for the objects of {} after all, which are restored as STANDARD", name));
      break;
    }
    CO_CHECK(co_await pause(fmt::format("only objects of remote classes are left, and they do not fit on the drives; run: {}",
                                        class_command(source_.then, name))));
  }
  co_return Result<void>();
}

task<Result<metadata::TierTotal>> Staging::read_queue(std::uint64_t tier) const {
  CO_TRY(const auto groups, co_await services_.metadata.groups(services_.soon()));
  metadata::TierTotal sum;
  for (const metadata::GroupId group : groups) {
    CO_TRY(const auto page, co_await services_.metadata.tiering(services_.soon(), group, metadata::TierRequest()));
    const auto total = std::ranges::find(page.totals(), tier, &metadata::TierTotal::tier);
    if (total == page.totals().end()) continue;
    sum.set_waiting(sum.waiting() + total->waiting() + total->failing());
    if (total->failing() != 0) sum.set_problem(total->problem());
  }
  co_return sum;
}

task<Result<void>> Staging::begin_batch(std::uint64_t tier, const metadata::Version& first) {
  CO_CHECK(co_await window_.drain());
  for (;;) {
    CO_TRY(const metadata::TierTotal queue, co_await read_queue(tier));
    if (queue.waiting() == 0) break;
    CO_CHECK(co_await pause(
        queue.problem().empty() ? "" : fmt::format("uploads to {} fail: {}", first.storage_class(), queue.problem())));
  }
  while (services_.clock.now() < next_batch_) CO_CHECK(co_await pause(""));
  for (;;) {
    CO_TRY(const std::uint64_t available, co_await services_.free_space(services_.soon()));
    if (first.size() <= available) {
      const std::uint64_t share = available / kBatchesInFreeSpace;
      batch_left_ = std::max(first.size(), std::min(share, kBatchBytesMax));
      if (batch_left_ >= share) next_batch_ = services_.clock.now() + kCollectionTime;
      co_return Result<void>();
    }
    CO_CHECK(
        co_await pause(fmt::format("an object of {} must pass through the drives, which are too full; add drives or delete data",
                                   format_size(first.size()))));
  }
}

task<Result<void>> Staging::pause(std::string problem) {
  tracker_.set_problem(std::move(problem));
  co_await services_.clock.sleep(kStagingPoll);
  co_return tracker_.check();
}

}  // namespace gabion::backup::restore
