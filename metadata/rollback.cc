#include "metadata/rollback.h"

#include <algorithm>

#include "common/async.h"
#include "common/log.h"
#include "common/text.h"
#include "metadata/record_follower.h"

namespace gabion::metadata {
namespace {

constexpr Duration kNumberSkipTime = std::chrono::seconds(10);
constexpr const char* kSkipsRecord = "skips-after-rollback";

task<Result<Stored<Rollback>>> read_rollback(Metadata& metadata, Context ctx) {
  CO_TRY(const auto found, co_await metadata.follower().read<Rollback>(ctx, kRollbackRecord));
  co_return found.empty() ? Stored<Rollback>() : found.front();
}

// A commit that fails is not repeated, as it may still happen.
task<bool> skip_numbers_of(Metadata& metadata, Context ctx, GroupId group) {
  Command command;
  command.set_group(group);
  command.mutable_skip_lost_numbers();
  const auto skipped = co_await metadata.commit(ctx, std::move(command));
  if (skipped) co_return true;
  LOG(warn, "metadata", "a group may use the numbers of lost changes again", field("group", group),
      field("error", skipped.error().message));
  co_return false;
}

// The first node may have crashed, so each witness does it until one has finished. A group has room for only 255 skips, so the
// attempts are counted: the record has the time at which the rollback was noticed, and a '+' for each.
task<Result<void>> skip_numbers_after(Metadata& metadata, Context ctx, Clock& clock, WallMicros noticed) {
  CO_TRY(const std::vector<GroupId> groups, co_await metadata.groups(ctx));
  const std::string none = std::to_string(noticed), all = none + "+++";
  for (;;) {
    Record attempts;
    const auto read = [&attempts](const RecordFollower::Records& records, RecordFollower::Version) {
      if (const auto found = records.find(kSkipsRecord); found != records.end()) attempts = found->second;
    };
    CO_CHECK(co_await metadata.follower().look(ctx, read));
    if (attempts.value() == all) co_return Result<void>();
    const std::string next = (attempts.value().starts_with(none) ? attempts.value() : none) + "+";
    const auto written = co_await metadata.follower().replace(ctx, kSkipsRecord, attempts.revision(), next);
    if (written) break;
    if (written.error().code != Errc::conflict) co_return written;
  }
  std::vector<task<bool>> skips;
  skips.reserve(groups.size());
  for (const GroupId group : groups)
    skips.push_back(skip_numbers_of(metadata, {.deadline = clock.now() + kNumberSkipTime}, group));
  co_await gather(std::move(skips));
  // If this fails, a later witness only skips more numbers.
  (void)co_await metadata.follower().write({.deadline = clock.now() + kNumberSkipTime}, kSkipsRecord, all);
  co_return Result<void>();
}

// The clock may be wrong now or in the lost period, so a time in the future hides the next rollback for at most a day.
bool is_known(const Rollback& last, WallMicros until, WallMicros now) {
  constexpr WallMicros kFutureTrusted = 86'400'000'000;
  if (last.noticed_us() == 0 || last.noticed_us() > now + kFutureTrusted) return false;
  return until <= last.noticed_us() || (until <= last.until_us() && now < last.noticed_us() + kFutureTrusted);
}

}  // namespace

task<Result<void>> note_rollback(Metadata& metadata, Context ctx, Clock& clock, std::string witness, WallMicros from,
                                 WallMicros until) {
  for (;;) {
    CO_TRY(const Stored<Rollback> last, co_await read_rollback(metadata, ctx));
    const WallMicros now = clock.wall();
    const bool is_new = !is_known(last.value, until, now);
    Rollback next = is_new ? Rollback() : last.value;
    if (from < until) next.set_from_us(std::max<WallMicros>(next.from_us(), from));
    next.set_until_us(std::max<WallMicros>(next.until_us(), until));
    if (is_new) {
      next.set_noticed_us(now);
      next.set_witness(witness);
    } else if (next.from_us() == last.value.from_us() && next.until_us() == last.value.until_us()) {
      co_return co_await skip_numbers_after(metadata, ctx, clock, next.noticed_us());
    }
    const auto written = co_await metadata.follower().replace(ctx, kRollbackRecord, last.revision, next.SerializeAsString());
    if (!written && written.error().code == Errc::conflict) continue;
    CO_CHECK(written);
    if (is_new) {
      LOG(error, "metadata", "the cluster was rolled back, and has lost changes", field("witness", witness),
          field("from", iso_date(from)), field("until", iso_date(until)));
    }
    co_return co_await skip_numbers_after(metadata, ctx, clock, next.noticed_us());
  }
}

task<Result<Rollback>> last_rollback(Metadata& metadata, Context ctx) {
  CO_TRY(Stored<Rollback> last, co_await read_rollback(metadata, ctx));
  co_return std::move(last.value);
}

task<Result<bool>> acknowledge_rollback(Metadata& metadata, Context ctx) {
  CO_TRY(Stored<Rollback> last, co_await read_rollback(metadata, ctx));
  if (last.revision == 0 || last.value.acknowledged()) co_return false;
  last.value.set_acknowledged(true);
  CO_CHECK(co_await metadata.follower().replace(ctx, kRollbackRecord, last.revision, last.value.SerializeAsString()));
  co_return true;
}

}  // namespace gabion::metadata
