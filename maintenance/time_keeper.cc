#include "maintenance/time_keeper.h"

#include <cstdlib>

#include "common/log.h"

namespace gabion::gateway::data {
namespace {

constexpr std::int64_t kTimeSavedEvery = 600'000'000;  // microseconds
constexpr Duration kTimeSavingTime = std::chrono::seconds(1);

}  // namespace

task<Result<TimeKeeper::Stored>> TimeKeeper::read(Context ctx) {
  CO_TRY(const auto found, co_await records_.read<ClockRecord>(ctx, std::string(kClockRecord)));
  co_return found.empty() ? Stored() : found.front();
}

void TimeKeeper::restore(const ClockRecord& record) {
  const TimeJudge::Reading reading = clock_.reading();
  const WallMicros believed = record.believed_us() != 0 ? record.believed_us() : reading.wall;
  clock_.judge().restore({believed, record.wall_us(), record.jump_lasted_us()}, reading);
  accepts_ = record.accepts();
  saved_ = record.believed_us();
}

task<Result<void>> TimeKeeper::load(Context ctx) {
  CO_TRY(const Stored stored, co_await read(ctx));
  restore(stored.value);
  at_start_ = stored.value;
  loaded_ = true;
  co_return Result<void>();
}

void TimeKeeper::follow_accepts(const ClockRecord& record) {
  if (loaded_ && record.accepts() > accepts_) restore(record);
}

void TimeKeeper::follow(const metadata::Record& record) {
  ClockRecord value;
  if (record.key() == kClockRecord && value.ParseFromString(record.value())) follow_accepts(value);
}

task<Result<void>> TimeKeeper::save(Context ctx) {
  CO_TRY(Stored stored, co_await read(ctx));
  follow_accepts(stored.value);
  const TimeJudge::Memory memory = clock_.judge().memory(clock_.reading());
  stored.value.set_believed_us(memory.believed);
  stored.value.set_wall_us(memory.wall);
  stored.value.set_jump_lasted_us(memory.jump_lasted);
  CO_CHECK(co_await records_.replace(ctx, std::string(kClockRecord), stored.revision, stored.value.SerializeAsString()));
  saved_ = memory.believed;
  co_return Result<void>();
}

task<void> TimeKeeper::poll(bool leads) {
  // load() came before the node knew the cluster's time, and may have believed a wrong clock.
  if (const auto record = std::exchange(at_start_, {}); record && record->accepts() == accepts_) restore(*record);
  clock_.judge().observe(clock_.reading());
  const WallMicros believed = clock_.judge().memory(clock_.reading()).believed;
  if (!leads || !loaded_ || std::abs(static_cast<std::int64_t>(believed - saved_)) < kTimeSavedEvery) co_return;
  Context ctx;
  ctx.deadline = clock_.now() + kTimeSavingTime;
  const auto saved = co_await save(ctx);
  if (!saved) LOG(debug, "clock", "cannot store the believed time, will retry", field("error", saved.error().message));
}

task<Result<void>> TimeKeeper::accept(Context ctx) {
  CO_TRY(const Stored stored, co_await read(ctx));
  ClockRecord accepted;
  accepted.set_believed_us(clock_.wall());
  accepted.set_wall_us(accepted.believed_us());
  accepted.set_accepts(stored.value.accepts() + 1);
  CO_CHECK(co_await records_.replace(ctx, std::string(kClockRecord), stored.revision, accepted.SerializeAsString()));
  restore(accepted);
  co_return Result<void>();
}

}  // namespace gabion::gateway::data
