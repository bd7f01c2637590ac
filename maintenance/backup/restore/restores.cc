#include "maintenance/backup/restore/restores.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "common/log.h"
#include "maintenance/backup/backups.h"
#include "maintenance/backup/restore/closed_disks.h"
#include "maintenance/backup/restore/run.h"
#include "maintenance/backup/restore/source.h"
#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remotes.h"

namespace gabion::backup::restore {
namespace {

constexpr Duration kIdleLookInterval = std::chrono::seconds(3);
constexpr Duration kDiskCheckInterval = std::chrono::minutes(5);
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

// The lease of a restore is in the job's own record: `worker` names the node, which counts `beats` up with each save.
class RestoreJob final : public gabion::jobs::LeasedJob {
 public:
  RestoreJob(const Services& services, Jobs& jobs, std::shared_ptr<const Job> listed)
      : services_(services), jobs_(jobs), listed_(std::move(listed)), beats_(listed_->beats()), since_(services.clock.now()) {}

  task<Result<bool>> acquire(Context, SharedStopFlag) override {
    const Job seen = *listed_;
    if (!is_free(seen)) co_return false;
    const Jobs::Edit edit = [&](Job& job) -> Result<void> {
      if (job.state() != STATE_RUNNING || job.attempt() != seen.attempt() || job.beats() != seen.beats()) {
        return Error(Errc::conflict, "the job has changed");
      }
      job.set_worker(services_.self);
      job.set_beats(job.beats() + 1);
      return {};
    };
    auto taken = co_await jobs_.change(services_.soon(), seen.id(), edit);
    if (!taken && taken.error().code != Errc::conflict) co_return taken.error();
    if (!taken) co_return false;
    taken_ = *std::move(taken);
    co_return true;
  }

  // The tracker's saves renew the lease.
  task<Result<bool>> renew(Context ctx) override {
    CO_TRY(const Job now, co_await jobs_.find(lagging(ctx), taken_.id()));
    co_return now.beats() < taken_.beats() || (now.worker() == services_.self && now.attempt() == taken_.attempt());
  }

  task<void> run(SharedStopFlag stopping) override {
    Tracker tracker(services_, jobs_, taken_, std::move(stopping));
    co_await run_job(services_, jobs_, tracker);
    if (tracker.job().state() != STATE_RUNNING) co_return;
    Context ctx;
    ctx.deadline = services_.clock.now() + std::chrono::seconds(1);  // the node may be stopping
    const auto stored = co_await jobs_.find(ctx, taken_.id());
    if (!stored || stored->state() == STATE_RUNNING) co_return;
    const auto opened = co_await open_remaining_disks(services_, jobs_);
    if (!opened) LOG(warn, "restore", "cannot open the disks, will retry", field("error", opened.error().message));
  }

  // A job stays with its node, which continues it after a restart.
  task<void> release() override { co_return; }

 private:
  // As with Claims, by this node's monotonic clock.
  bool is_free(const Job& job) {
    if (job.worker() == services_.self) return true;
    if (job.node() != 0 && job.node() != services_.self && !job.has_ended_as()) return false;
    if (std::exchange(beats_, job.beats()) != job.beats()) since_ = services_.clock.now();
    return services_.clock.now() - since_ >= gateway::upkeep::Claims::kPatience;
  }

  const Services& services_;
  Jobs& jobs_;
  const std::shared_ptr<const Job> listed_;
  std::uint64_t beats_;  // unchanged since `since_`
  TimePoint since_;
  Job taken_;
};

}  // namespace

Restores::Restores(Services services, WallMicros day)
    : services_(std::move(services)),
      day_(day),
      jobs_(services_),
      runner_(services_.clock,
              {"restore", [this](Context ctx) { return list_running(ctx); },
               [this](const std::string& name) { return std::make_unique<RestoreJob>(services_, jobs_, listed_.at(name)); },
               kIdleLookInterval}) {}

// --- Operators ---

task<Result<std::optional<Job>>> Restores::begin(Job job, const std::vector<Job>& known) {
  const auto runs = [](const Job& each) { return each.state() == STATE_RUNNING; };
  const Jobs::Edit repeat = [&](Job& stored) -> Result<void> {
    // A running job takes a location that is given again: it may be on another node, or have new credentials.
    if (stored.state() == STATE_DONE || (runs(stored) && (!job.has_location() || stored.has_ended_as()))) return {};
    if (stored.state() == STATE_INCOMPLETE) {
      Progress again;
      again.set_repeats(true);
      again.set_held(stored.progress().held());
      *stored.mutable_progress() = std::move(again);
    }
    stored.clear_acknowledged();
    stored.set_node(job.node());
    if (job.has_location()) *stored.mutable_location() = job.location();
    run_again(stored, services_.self);
    return {};
  };
  std::optional<Job> begun;
  if (job.id() != 0) {
    CO_TRY(begun, co_await jobs_.change(services_.soon(), job.id(), repeat));
  } else if (std::ranges::count_if(known, runs) < kRunningJobsMax) {
    run_again(job, services_.self);
    CO_TRY(begun, co_await jobs_.add(services_.soon(), std::move(job), known));
  } else {
    co_return Error(Errc::conflict, fmt::format("{} restores are running; wait for one to end", kRunningJobsMax));
  }
  runner_.wake();
  co_return begun;
}

task<Result<Plan>> Restores::restore(Wish wish, bool confirmed) {
  remotes::Holds& holds = services_.remotes.places().ownership().holds();
  CO_TRY(const bool rehearses, co_await holds.is_rehearsal(services_.soon()));
  if (rehearses && !wish.rehearsal && wish.backup.empty()) {
    co_return Error(Errc::denied,
                    "this cluster stays a rehearsal: add --rehearsal, or start on empty drives for a real recovery");
  }
  const bool begins_rehearsal = wish.rehearsal && !rehearses;
  for (;;) {
    CO_TRY(const std::vector<Job> known, co_await jobs_.list(services_.soon()));
    CO_TRY(Plan plan, co_await plan_restore(services_, wish, known));
    if (begins_rehearsal && (plan.job.merges() || plan.job.id() != 0)) {
      co_return Error(Errc::denied, "a rehearsal needs an empty cluster, because the cluster stays one for good");
    }
    if (!plan.question.empty() && !confirmed) co_return plan;
    plan.question.clear();
    if (begins_rehearsal && !plan.job.dry_run()) CO_CHECK(co_await holds.declare_rehearsal(services_.soon()));
    CO_TRY(std::optional<Job> begun, co_await begin(std::move(plan.job), known));
    if (!begun) continue;
    plan.job = *std::move(begun);
    co_return plan;
  }
}

task<Result<Job>> Restores::drill(std::string backup) {
  for (;;) {
    CO_TRY(const std::vector<Job> known, co_await jobs_.list(services_.soon()));
    CO_TRY(Plan plan, co_await plan_drill(services_, backup, known));
    if (plan.job.id() != 0) co_return plan.job;
    CO_TRY(std::optional<Job> begun, co_await begin(std::move(plan.job), known));
    if (begun) co_return *std::move(begun);
  }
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
  runner_.wake();
  if (cancelled) CO_CHECK(co_await open_remaining_disks(services_, jobs_));
  co_return cancelled;
}

task<Result<Job>> Restores::turn_rules_on(std::uint64_t id) {
  const Jobs::Edit edit = [this](Job& job) -> Result<void> {
    if (job.state() == STATE_RUNNING && !job.has_ended_as()) {
      return Error(Errc::conflict,
                   fmt::format("{} is still running; its rules can be turned on once it has ended", job_name(job.id())));
    }
    if (job.state() == STATE_RUNNING || job.progress().held() == 0) return {};
    const State ended_as = job.state();
    run_again(job, services_.self);
    job.set_worker(services_.self);
    job.set_ended_as(ended_as);
    return {};
  };
  auto changed = co_await jobs_.change(services_.soon(), id, edit);
  runner_.wake();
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

task<Result<gabion::jobs::JobRunner::Names>> Restores::list_running(Context ctx) {
  CO_TRY(const std::vector<Job> known, co_await jobs_.list(lagging(ctx)));
  if (services_.clock.now() >= schedule_at_) {
    schedule_at_ = services_.clock.now() + std::chrono::microseconds(std::min(day_, kScheduleIntervalMax));
    auto scheduled = co_await jobs_.forget_old(ctx);
    if (scheduled) scheduled = co_await schedule_drills(known);
    if (!scheduled) LOG(warn, "restore", "cannot schedule the drills, will retry", field("error", scheduled.error().message));
  }
  // A worker may close a disk before it notices that its job has ended, and a node may die while it cancels one.
  const auto is_restore = [](const Job& job) { return job.kind() != KIND_DRILL && !job.dry_run(); };
  if (services_.clock.now() >= check_disks_at_ && std::ranges::any_of(known, is_restore)) {
    const auto opened = co_await open_remaining_disks(services_, jobs_);
    if (opened) check_disks_at_ = services_.clock.now() + kDiskCheckInterval;
  }
  services_.set_staging(std::ranges::any_of(
      known, [](const Job& job) { return job.state() == STATE_RUNNING && job.progress().phase() == PHASE_TIERED; }));
  gabion::jobs::JobRunner::Names names;
  for (const Job& job : known) {
    if (job.state() != STATE_RUNNING) continue;
    names.push_back(job_name(job.id()));
    std::shared_ptr<Job>& listed = listed_[names.back()];
    if (!listed) listed = std::make_shared<Job>();
    *listed = job;
  }
  std::erase_if(listed_, [&](const auto& entry) { return std::ranges::find(names, entry.first) == names.end(); });
  co_return names;
}

task<Result<void>> Restores::schedule_drills(const std::vector<Job>& known) {
  Context ctx;
  ctx.deadline = services_.clock.now() + kLookTime;
  CO_TRY(const std::vector<Backup> backups, co_await services_.backups.list(ctx));
  for (const Backup& backup : backups) {
    const Definition& definition = backup.definition;
    if (definition.removed_us() != 0 || backup.status.protected_until_us() == 0) continue;
    if (backup.status.ejected_us() != 0 || backup.status.returned_us() != 0) continue;
    if ((definition.node() != 0 && definition.node() != services_.self) ||
        services_.clock.believed() < drill_due(backup, known, day_))
      continue;
    CO_TRY(const std::string held, co_await services_.backups.places().ownership().refusal(ctx, place_of(definition)));
    if (!held.empty()) continue;
    // One at a time. If another node has started one since `known` was read, this starts none.
    CO_TRY(Plan plan, co_await plan_drill(services_, definition.name(), known));
    if (plan.job.id() != 0) continue;
    const auto begun = co_await begin(std::move(plan.job), known);
    co_return begun || begun.error().code == Errc::conflict ? Result<void>() : begun.error();
  }
  co_return Result<void>();
}

}  // namespace gabion::backup::restore
