#include "maintenance/health/time_keeper.h"

#include <cstdlib>

#include "common/log.h"

namespace gabion::gateway::data {
namespace {

constexpr std::int64_t kTimeSavedEvery = 600'000'000;            // microseconds
constexpr Duration kIdleTimeSavedEvery = std::chrono::hours(7);  // it usually goes along with the usage ledger, after six
constexpr Duration kIdleAfter = std::chrono::minutes(2);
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
  saved_at_ = reading.now;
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
  if (record.key().starts_with(kRunRecords)) note_activity();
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
  saved_at_ = clock_.now();
  co_return Result<void>();
}

bool TimeKeeper::is_idle() const { return clock_.now() - active_at_.load() > kIdleAfter; }

// Only while time passes as it should.
bool TimeKeeper::can_postpone_saving(WallMicros believed) const {
  const Duration elapsed = clock_.now() - saved_at_.load();
  const std::int64_t step = static_cast<std::int64_t>(believed - saved_) - elapsed / std::chrono::microseconds(1);
  return elapsed < kIdleTimeSavedEvery && std::abs(step) < kTimeSavedEvery && clock_.judge().jump(clock_.reading()) == 0;
}

task<void> TimeKeeper::poll(bool leads) {
  // load() came before the node knew the cluster's time, and may have believed a wrong clock.
  if (const auto record = std::exchange(at_start_, {}); record && record->accepts() == accepts_) restore(*record);
  clock_.judge().observe(clock_.reading());
  const WallMicros believed = clock_.judge().memory(clock_.reading()).believed;
  if (is_idle() && can_postpone_saving(believed)) co_return;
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

task<Result<void>> TimeWatch::step(Context) {
  const bool had_jumped = jumped_.value_or(has_jumped());
  co_await keeper_.poll(leads_());
  jumped_ = has_jumped();
  if (had_jumped && !*jumped_) corrected_();
  co_return Result<void>();
}

task<void> TimeWatch::stop() {
  co_await Periodic::stop();
  keeper_.note_activity();
  co_await keeper_.poll(leads_());
}

}  // namespace gabion::gateway::data
