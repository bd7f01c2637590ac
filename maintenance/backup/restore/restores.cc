#include "maintenance/backup/restore/restores.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/log.h"
#include "gateway/upkeep/claims.h"
#include "maintenance/backup/backups.h"
#include "maintenance/backup/restore/run.h"
#include "maintenance/backup/restore/source.h"

namespace gabion::backup::restore {
namespace {

constexpr Duration kLookGap = std::chrono::milliseconds(200);
constexpr Duration kIdleLookInterval = std::chrono::seconds(3);
constexpr Duration kLookTime = std::chrono::seconds(5);
constexpr WallMicros kScheduleIntervalMax = 60'000'000;
constexpr WallMicros kDaysBetweenDrills = 7;
constexpr long kRunningJobsMax = 8;

void run_again(Job& job, std::uint32_t self) {
  job.set_state(STATE_RUNNING);
  job.set_attempt(job.attempt() + 1);
  job.set_worker(job.node() != 0 ? job.node() : self);
  job.clear_finished_us();
  job.clear_problem();
  job.clear_ended_as();
}

// The first drill is a day after the backup was added, and so is the one after a failure or a cancellation.
WallMicros drill_due(const Backup& backup, const std::vector<Job>& known, WallMicros day) {
  WallMicros due = backup.definition.created_us() + day;
  if (backup.drill.finished_us() != 0)
    due = backup.drill.finished_us() + day * (backup.drill.error().empty() ? kDaysBetweenDrills : 1);
  for (const Job& job : known) {
    if (job.kind() == KIND_DRILL && job.backup() == backup.definition.name()) due = std::max(due, job.started_us() + day);
  }
  return due;
}

}  // namespace

Restores::Restores(Services services, WallMicros day)
    : services_(std::move(services)), day_(day), jobs_(services_), background_(services_.clock, kIdleLookInterval, kLookGap) {}

Restores::~Restores() = default;

void Restores::start(const Executor& executor) {
  background_.start(executor, [this] { return cycle(); });
}

task<void> Restores::stop() {
  co_await background_.stop();
  for (const auto& [id, tracker] : running_) tracker->stop();
  co_await gate_.close();
}

// --- Operators ---

void Restores::wake() { background_.wake(); }

task<Result<Job>> Restores::begin(Job job, const std::vector<Job>& known) {
  const auto runs = [](const Job& each) { return each.state() == STATE_RUNNING; };
  Result<Job> begun = Error(Errc::conflict, fmt::format("{} restores are running; wait for one to end", kRunningJobsMax));
  const Jobs::Edit repeat = [&](Job& stored) -> Result<void> {
    // A running job takes a location that is given again: it may be on another node, or have new credentials.
    if (stored.state() == STATE_DONE || (runs(stored) && (!job.has_location() || stored.has_ended_as()))) return {};
    if (stored.state() == STATE_INCOMPLETE) {
      Progress again;
      again.set_repeats(true);
      again.set_held(stored.progress().held());
      *stored.mutable_progress() = std::move(again);
    }
    stored.set_node(job.node());
    if (job.has_location()) *stored.mutable_location() = job.location();
    run_again(stored, services_.self);
    return {};
  };
  if (job.id() != 0) {
    begun = co_await jobs_.change(services_.soon(), job.id(), repeat);
  } else if (std::ranges::count_if(known, runs) < kRunningJobsMax) {
    run_again(job, services_.self);
    begun = co_await jobs_.add(services_.soon(), std::move(job), known);
  }
  wake();
  co_return begun;
}

task<Result<Plan>> Restores::restore(Wish wish, bool confirmed) {
  CO_TRY(const std::vector<Job> known, co_await jobs_.list(services_.soon()));
  CO_TRY(Plan plan, co_await plan_restore(services_, std::move(wish), known));
  if (!plan.question.empty() && !confirmed) co_return plan;
  plan.question.clear();
  CO_TRY(plan.job, co_await begin(std::move(plan.job), known));
  co_return plan;
}

task<Result<Job>> Restores::drill(std::string backup) {
  CO_TRY(const std::vector<Job> known, co_await jobs_.list(services_.soon()));
  CO_TRY(Plan plan, co_await plan_drill(services_, std::move(backup), known));
  if (plan.job.id() != 0) co_return plan.job;
  co_return co_await begin(std::move(plan.job), known);
}

task<Result<Job>> Restores::cancel(std::uint64_t id) {
  const Jobs::Edit edit = [this](Job& job) -> Result<void> {
    if (job.state() == STATE_CANCELLED) return {};
    if (job.state() != STATE_RUNNING) return Error(Errc::conflict, fmt::format("{} has ended", job_name(job.id())));
    job.set_state(job.has_ended_as() ? job.ended_as() : STATE_CANCELLED);
    job.set_finished_us(services_.clock.wall());
    job.clear_problem();
    if (job.has_location()) job.mutable_location()->clear_sealed();
    return {};
  };
  auto cancelled = co_await jobs_.change(services_.soon(), id, edit);
  wake();
  co_return cancelled;
}

task<Result<Job>> Restores::turn_rules_on(std::uint64_t id) {
  const Jobs::Edit edit = [this](Job& job) -> Result<void> {
    if (job.state() == STATE_RUNNING && !job.has_ended_as()) {
      return Error(Errc::conflict,
                   fmt::format("{} is still running; --resume turns rules on once it has ended", job_name(job.id())));
    }
    if (job.state() == STATE_RUNNING || job.progress().held() == 0) return {};
    const State ended_as = job.state();
    run_again(job, services_.self);
    job.set_worker(services_.self);
    job.set_ended_as(ended_as);
    return {};
  };
  auto changed = co_await jobs_.change(services_.soon(), id, edit);
  wake();
  co_return changed;
}

task<Result<void>> Restores::reseal(Context ctx) {
  CO_TRY(const std::vector<Job> known, co_await jobs_.list(ctx));
  const Jobs::Edit edit = [this](Job& job) -> Result<void> {
    if (!job.location().sealed().empty()) TRY_OK(reseal_location(services_, *job.mutable_location()));
    return {};
  };
  for (const Job& job : known) {
    if (!job.location().sealed().empty()) CO_CHECK(co_await jobs_.change(ctx, job.id(), edit));
  }
  co_return Result<void>();
}

// --- The worker ---

task<void> Restores::cycle() {
  const auto looked = co_await look();
  const std::string problem = looked || background_.stopping() ? "" : looked.error().message;
  if (std::exchange(logged_, problem) == problem || problem.empty()) co_return;
  LOG(warn, "restore", "cannot look for restores and drills, will retry", field("error", problem));
}

task<Result<void>> Restores::look() {
  Context ctx;
  ctx.deadline = services_.clock.now() + kLookTime;
  CO_TRY(const std::vector<Job> known, co_await jobs_.list(lagging(ctx)));
  for (const Job& job : known) {
    if (job.state() != STATE_RUNNING) sightings_.erase(job.id());
    if (const auto own = running_.find(job.id()); own != running_.end()) {
      const bool is_replaced = job.attempt() != own->second->job().attempt() || job.worker() != services_.self;
      if (job.state() != STATE_RUNNING || is_replaced) own->second->stop();
    } else if (job.state() == STATE_RUNNING && is_free(job)) {
      CO_CHECK(co_await take(job));
    }
  }
  if (services_.clock.now() < schedule_at_) co_return Result<void>();
  schedule_at_ = services_.clock.now() + std::chrono::microseconds(std::min(day_, kScheduleIntervalMax));
  CO_CHECK(co_await jobs_.forget_old(ctx));
  co_return co_await schedule_drills(known);
}

// As with Claims, by this node's monotonic clock.
bool Restores::is_free(const Job& job) {
  if (job.worker() == services_.self) return true;
  if (job.node() != 0 && job.node() != services_.self && !job.has_ended_as()) return false;
  const TimePoint now = services_.clock.now();
  const auto [at, is_new] = sightings_.try_emplace(job.id(), Sighting{job.beats(), now});
  if (at->second.beats != job.beats()) at->second = {job.beats(), now};
  return now - at->second.since >= gateway::upkeep::Claims::kPatience;
}

task<Result<void>> Restores::take(Job seen) {
  const Jobs::Edit edit = [&](Job& job) -> Result<void> {
    if (job.state() != STATE_RUNNING || job.beats() != seen.beats()) return Error(Errc::conflict, "the job has changed");
    job.set_worker(services_.self);
    job.set_beats(job.beats() + 1);
    return {};
  };
  auto taken = co_await jobs_.change(services_.soon(), seen.id(), edit);
  if (!taken) co_return taken.error().code == Errc::conflict ? Result<void>() : taken.error();
  const auto tracker = std::make_shared<Tracker>(services_, jobs_, *std::move(taken));
  running_.emplace(seen.id(), tracker);
  const Executor executor = co_await asio::this_coro::executor;
  spawn(executor, gate_, "restore", run(tracker));
  co_return Result<void>();
}

task<void> Restores::run(std::shared_ptr<Tracker> tracker) {
  co_await run_job(services_, jobs_, *tracker);
  running_.erase(tracker->job().id());
  wake();
}

task<Result<void>> Restores::schedule_drills(const std::vector<Job>& known) {
  Context ctx;
  ctx.deadline = services_.clock.now() + kLookTime;
  CO_TRY(const std::vector<Backup> backups, co_await services_.backups.list(ctx));
  for (const Backup& backup : backups) {
    const Definition& definition = backup.definition;
    if (definition.removed_us() != 0 || backup.status.protected_until_us() == 0) continue;
    if ((definition.node() != 0 && definition.node() != services_.self) ||
        services_.clock.wall() < drill_due(backup, known, day_))
      continue;
    // One at a time. If another node has started one since `known` was read, this fails with conflict.
    CO_TRY(Plan plan, co_await plan_drill(services_, definition.name(), known));
    if (plan.job.id() != 0) continue;
    const auto begun = co_await begin(std::move(plan.job), known);
    co_return begun || begun.error().code == Errc::conflict ? Result<void>() : begun.error();
  }
  co_return Result<void>();
}

}  // namespace gabion::backup::restore
