#include "maintenance/scrub/loss_watch.h"

#include <algorithm>

namespace gabion::gateway::data {
namespace {

constexpr Duration kLossPoll = std::chrono::seconds(1);
constexpr int kLossRestFactor = 10;  // each activity takes about a tenth of the time
constexpr Duration kLossReviewRestMax = std::chrono::minutes(1);
constexpr Duration kFirstTierPause = std::chrono::seconds(15);
constexpr Duration kLossFullReviewInterval = std::chrono::hours(24);

}  // namespace

LossWatch::LossWatch(Core& core, ObjectScrubber& objects, Repairer& repairer, std::function<bool()> leads)
    : Periodic(core.deps.clock, {"lost-objects", "", kLossPoll}),
      core_(core),
      objects_(objects),
      repairer_(repairer),
      leads_(std::move(leads)),
      next_full_review_(core.deps.clock.now() + kLossFullReviewInterval) {}

void LossWatch::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_lost_objects", "Object versions on the list of unreadable objects. Reported by the leader.", "",
               [this] { return static_cast<double>(lost_.load()); });
}

task<bool> LossWatch::is_running() { co_return !stopping(); }

task<Result<void>> LossWatch::step(Context ctx) {
  Clock& clock = core_.deps.clock;
  Result<void> done;
  // Health and the checks before a stop must learn of bad shards even while repair is paused or busy.
  if (!core_.repairs.empty()) {
    done = co_await repairer_.flush(ctx);
    repairer_.wake();
  }
  if (const TimePoint began = clock.now(); began >= next_search_) {
    done = co_await list_unrepairable(ctx);
    next_search_ = clock.now() + (clock.now() - began) * kLossRestFactor;
  }
  if (!leads_()) {
    lost_ = 0;
  } else if (const TimePoint began = clock.now(); began >= next_review_) {
    const auto reviewed = co_await review(ctx);
    if (!reviewed) done = reviewed;
    next_review_ = clock.now() + std::min<Duration>((clock.now() - began) * kLossRestFactor, kLossReviewRestMax);
  }
  co_return done;
}

task<Result<void>> LossWatch::list_unrepairable(Context ctx) {
  if (unrepairable_.empty()) unrepairable_ = repairer_.take_unrepairable();
  unrepairable_.merge(core_.damaged_in_tiers.take());
  if (unrepairable_.empty()) co_return Result<void>();
  ObjectScrubber::Scan scan;
  scan.manifests = &unrepairable_;
  scan.may_continue = [this] { return is_running(); };
  ScrubReport report;
  CO_CHECK(co_await objects_.scan(ctx, std::move(scan), report));
  unrepairable_.clear();
  co_return Result<void>();
}

task<Result<void>> LossWatch::review(Context ctx) {
  CO_TRY(auto entries, co_await objects_.records().read<LostObject>(lagging(ctx), std::string(kLostRecords)));
  const std::uint64_t before = lost_;
  lost_ =
      std::count_if(entries.begin(), entries.end(), [](const Entry& entry) { return entry.value.damage() != DAMAGE_SUSPECT; });
  // Shards that were nowhere can come back only with a drive.
  const auto view = core_.deps.placement.view();
  if (review_wanted_.exchange(false)) reviewed_by_.reset();
  Reread reread = view == reviewed_by_ ? Reread::unavailable : Reread::also_corrupt;
  const TimePoint now = core_.deps.clock.now();
  if (lost_ > before || now >= next_tier_review_) {
    if (lost_ <= before) reread = std::max(reread, Reread::also_in_tiers);
    tier_pause_ = lost_ > before ? kFirstTierPause : std::clamp(2 * tier_pause_, kFirstTierPause, kLossFullReviewInterval);
    next_tier_review_ = now + tier_pause_;
  }
  if (now >= next_full_review_) reread = Reread::all;
  Result<void> outcome;
  for (Entry& entry : entries) {
    if (stopping() || !leads_()) co_return Result<void>();
    const auto reviewed = co_await review_entry(ctx, std::move(entry), reread);
    if (!reviewed) outcome = reviewed;  // entries of other groups do not wait for this one
  }
  CO_CHECK(outcome);
  reviewed_by_ = view;
  if (reread == Reread::all) next_full_review_ = core_.deps.clock.now() + kLossFullReviewInterval;
  co_return co_await clear_overflow(ctx);
}

task<Result<void>> LossWatch::review_entry(Context ctx, Entry entry, Reread reread) {
  CO_TRY(const bool moved, co_await objects_.follow_move(ctx, entry));
  if (moved) co_return Result<void>();
  LostObject& lost = entry.value;
  const bool due = reread == Reread::all || lost.damage() == DAMAGE_UNAVAILABLE ||
                   (reread == Reread::also_corrupt && lost.damage() == DAMAGE_CORRUPT);
  if (!due) {
    const auto now = co_await core_.deps.metadata.version(ctx, lost.bucket_id(), lost.key(), lost.version_id(),
                                                          metadata::Metadata::With::manifest);
    if (!now && now.error().code != Errc::not_found && !is_damaged_row(now.error())) co_return now.error();
    const bool unchanged =
        now ? now->version.sequence() == lost.sequence() && !core_.deps.keys.is_destroyed(now->manifest.wrapped_key())
            : is_damaged_row(now.error());
    const bool is_rewritten = now && lost.wrong_manifest() != 0 && lost.wrong_manifest() != now->version.manifest();
    const bool may_be_back =
        reread == Reread::also_in_tiers && lost.damage() == DAMAGE_CORRUPT && now && now->version.tier() != 0;
    if (unchanged && !is_rewritten && !may_be_back) co_return Result<void>();
  }
  // Also after an overwrite: an append changes the sequence and keeps the damage.
  const ObjectName name{lost.bucket_id(), lost.key(), lost.version_id()};
  const MayContinue running = [this] { return is_running(); };
  CO_TRY(const ObjectVerdict verdict, co_await check_object(core_, ctx, name, running));
  if (verdict.state != ObjectVerdict::State::damaged) {
    CO_TRY(const bool moved_meanwhile, co_await objects_.follow_move(ctx, entry));
    if (moved_meanwhile) co_return Result<void>();
    co_return co_await objects_.records().erase(ctx, entry.key, entry.revision);
  }
  if (!update_finding(lost, verdict)) co_return Result<void>();
  co_return co_await objects_.records().write(ctx, entry.key, lost.SerializeAsString());
}

// The list is complete again when a scrub that began after the overflow has ended without another one.
task<Result<void>> LossWatch::clear_overflow(Context ctx) {
  CO_TRY(const auto overflows, co_await objects_.records().read<LostOverflow>(lagging(ctx), std::string(kLostOverflowRecord)));
  if (overflows.empty()) co_return Result<void>();
  const LostOverflow& overflow = overflows.front().value;
  CO_TRY(const auto current, co_await core_.deps.metadata.cluster_state(ctx));
  const bool repeated = std::any_of(current.state.jobs().begin(), current.state.jobs().end(), [&](const metadata::Job& job) {
    return job.kind() == metadata::JOB_SCRUB && job.state() == metadata::JOB_DONE && job.started_us() > overflow.found_us() &&
           (job.deep() || !overflow.deep());
  });
  if (!repeated) co_return Result<void>();
  co_return co_await objects_.records().erase(ctx, overflows.front().key, overflows.front().revision);
}

}  // namespace gabion::gateway::data
