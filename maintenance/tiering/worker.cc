#include "maintenance/tiering/worker.h"

#include "common/check.h"
#include "common/log.h"
#include "gateway/data/group_walk.h"
#include "maintenance/tiering/recall.h"

namespace gabion::tiering {
namespace {

constexpr int kIdlePauseFactor = 20;
constexpr Duration kIdlePauseMax = std::chrono::seconds(30);
constexpr Duration kPauseMax = std::chrono::minutes(10);
constexpr Duration kCheckInterval = std::chrono::minutes(1), kFailedCheckInterval = std::chrono::seconds(5);
constexpr Duration kRenewInterval = std::chrono::hours(1);
constexpr WallMicros kMinute = 60'000'000;
constexpr WallMicros kVerifyInterval = kMinute * 60 * 24 * 7, kFailedVerifyInterval = kMinute * 60;
constexpr std::size_t kManifestsPerPage = 256;
constexpr std::size_t kErasuresAtOnce = 8;

std::map<std::string, bool> unchecked_of(const Verification& verification) {
  std::map<std::string, bool> out;
  for (const auto& unchecked : verification.first_unchecked()) out[unchecked.block()] |= unchecked.reads();
  return out;
}

}  // namespace

Worker::Worker(Needs needs, std::uint64_t tier)
    : needs_(std::move(needs)),
      core_(needs_.blocks.core()),
      id_(tier),
      mover_(core_, needs_.remotes, needs_.ledger, [this] { return is_interrupted(); }),
      collector_(needs_.blocks, collector_options()) {}

data::Collector::CollectorOptions Worker::collector_options() {
  data::Collector::CollectorOptions options = needs_.collection;
  options.is_full = nullptr;
  options.led_groups = nullptr;
  options.tier = id_;
  options.erase_in_tier = [this](Context ctx, std::vector<data::Discard> blocks) -> task<bool> {
    if (!has_checked_) co_return false;
    const auto erased = co_await erase(ctx, std::move(blocks));
    co_await report(ctx, "erase", erased);
    co_return erased.has_value();
  };
  return options;
}

void Worker::start(const Executor& executor) {
  spawn(executor, gate_, "tier token", repeat(&Worker::keep_token, 0));
  spawn(executor, gate_, "tier moves", repeat(&Worker::move, 0));
  spawn(executor, gate_, "tier recall", repeat(&Worker::recall, 10));
  spawn(executor, gate_, "tier verification", repeat(&Worker::verify_if_due, 0));
  collector_.start(executor);
}

task<void> Worker::stop() {
  stop_.set();
  co_await collector_.stop();
  co_await gate_.close();
  co_await mover_.close();
}

bool Worker::is_interrupted() const { return stop_.is_set() || !needs_.collection.collects_here() || needs_.is_paused(); }

task<void> Worker::repeat(Step step, int pause_factor) {
  Clock& clock = core_.deps.clock;
  Context ctx;
  ctx.priority = Priority::background;
  while (!stop_.is_set()) {
    const TimePoint began = clock.now();
    const auto view = core_.deps.placement.view();
    const Tier* const tier = view->tier(id_);
    if (tier != nullptr && needs_.collection.collects_here()) co_await (this->*step)(ctx, *tier);
    co_await stop_.sleep(clock, std::clamp<Duration>((clock.now() - began) * pause_factor, needs_.tick, kPauseMax));
  }
}

task<void> Worker::report(Context ctx, std::string work, Result<void> outcome) {
  if (!stop_.is_set()) co_await needs_.ledger.report(ctx, id_, std::move(work), std::move(outcome));
}

// A new token follows each start and each upload, so that an older copy of either side lacks it.
task<void> Worker::keep_token(Context ctx, Tier tier) {
  const TimePoint now = core_.deps.clock.now();
  if (mover_.take_uploaded()) check_at_ = renew_at_ = now;
  if (tier.removed()) check_at_ = std::min(check_at_, now + needs_.collection.interval);
  if (now < check_at_) co_return;
  Result<void> outcome;
  if (!tier.abandoned()) outcome = co_await check_and_renew(ctx, tier, now);
  if (outcome && has_mismatch_) needs_.review_lost();
  if (outcome) has_mismatch_ = false;
  if (!outcome && outcome.error().code == Errc::denied) {
    co_await needs_.ledger.contest(ctx, tier);  // tried again at the next check
    if (!has_mismatch_) has_mismatch_ = (co_await needs_.ledger.order_verification(ctx, id_, 0)).has_value();
  }
  if (outcome && tier.removed()) {
    const auto retired = co_await retire(core_, needs_.remotes, needs_.ledger, ctx, tier);
    if (!retired)
      outcome = retired.error();
    else if (*retired)
      stop_.set();
  }
  has_checked_ = true;
  check_at_ = now + (outcome ? kCheckInterval : kFailedCheckInterval);
  co_await report(ctx, "contact", outcome);
}

task<Result<void>> Worker::check_and_renew(Context ctx, Tier tier, TimePoint now) {
  CO_TRY(remotes::Standing standing, co_await needs_.ledger.check_token(ctx, tier));
  if (now < renew_at_ && !standing.needs_renewal) co_return Result<void>();
  const auto renewed = co_await needs_.ledger.renew_token(ctx, tier, std::move(standing));
  if (renewed) renew_at_ = now + kRenewInterval;
  // A remote that is full must not keep a removed class from being emptied.
  co_return tier.removed() ? Result<void>() : renewed;
}

task<void> Worker::move(Context ctx, Tier tier) {
  while (has_checked_ && !is_interrupted()) {
    const TimePoint began = core_.deps.clock.now();
    const auto has_moved = co_await mover_.run_once(ctx, tier);
    const auto view = core_.deps.placement.view();
    const Tier* const current = view->tier(id_);
    if (!has_moved) LOG(debug, "tiering", "cannot read the queue, will retry", field("error", has_moved.error().message));
    if (!has_moved || !*has_moved || current == nullptr) {
      // Asking many idle groups, or a remote that fails, takes only a small part of the time.
      co_await stop_.sleep(core_.deps.clock, std::min(kIdlePauseFactor * (core_.deps.clock.now() - began), kIdlePauseMax));
      break;
    }
    tier = *current;
  }
}

task<void> Worker::recall(Context ctx, Tier tier) {
  if (!tier.recalled() && tier.recalled_buckets().empty()) co_return;
  const auto done = co_await recall_once(core_, ctx, std::move(tier), [this] { return is_interrupted(); });
  if (!done) LOG(info, "tiering", "the recall was interrupted, will retry", field("error", done.error().message));
}

task<Result<void>> Worker::erase(Context ctx, std::vector<data::Discard> blocks) {
  const auto view = core_.deps.placement.view();
  const Tier* const tier = view->tier(id_);
  if (tier == nullptr || tier->abandoned()) co_return Result<void>();
  CO_TRY(const remotes::Standing standing, co_await needs_.ledger.check_token(ctx, *tier));
  GABION_CHECK(standing.token == remotes::Standing::Token::own || standing.was_handed_over,
               "only the owner of a tier erases there");
  while (!blocks.empty()) {
    std::vector<task<Result<void>>> erasures;
    for (; !blocks.empty() && erasures.size() < kErasuresAtOnce; blocks.pop_back()) {
      erasures.push_back(needs_.remotes.erase(ctx, *tier, blocks.back().block.to_hex()));
    }
    const auto results = co_await gather(std::move(erasures));
    for (const Result<void>& result : results) CO_CHECK(result);
  }
  check_at_ = renew_at_ = TimePoint::min();
  co_return Result<void>();
}

task<void> Worker::verify_if_due(Context ctx, Tier tier) {
  const auto last = co_await needs_.ledger.verification(lagging(ctx), id_);
  if (!last || tier.removed()) co_return;
  const WallMicros now = core_.deps.clock.believed();
  const bool is_ordered = last->ordered() > last->done();
  const auto is_due = [now](WallMicros since, WallMicros interval) { return now >= since + interval || since >= now + interval; };
  const bool checks_all = is_ordered || is_due(last->finished_us(), kVerifyInterval);
  const WallMicros tried = last->retried_us() != 0 ? last->retried_us() : last->finished_us();
  if (!checks_all && (last->unchecked_blocks() == 0 || !is_due(tried, kFailedVerifyInterval))) co_return;
  if (!is_ordered && needs_.is_paused()) co_return;
  if (is_ordered) check_at_ = TimePoint::min();
  auto work =
      checks_all ? verify_all(ctx, is_ordered ? last->read_percent() : kUsualReadPercent, *last) : retry_unchecked(ctx, *last);
  auto result = co_await std::move(work);
  if (!result) co_return;  // it is still due
  result->set_done(last->ordered());
  needs_.review_lost();
  co_await needs_.ledger.finish_verification(ctx, id_, *std::move(result));
}

task<Result<Verification>> Worker::verify_all(Context ctx, std::uint64_t read_percent, Verification last) {
  data::TierCheck::Scope scope;
  scope.read_percent = read_percent;
  scope.unchecked = unchecked_of(last);
  CO_TRY(Verification out, co_await verify(ctx, std::move(scope)));
  out.set_percent_read(read_percent);
  out.set_finished_us(core_.deps.clock.believed());
  co_return out;
}

// If more blocks are unchecked than are named, the named ones tell when it is worth checking all again.
task<Result<Verification>> Worker::retry_unchecked(Context ctx, Verification last) {
  data::TierCheck::Scope scope;
  scope.unchecked = unchecked_of(last);
  scope.only_unchecked = true;
  const std::uint64_t unnamed = last.unchecked_blocks() - last.first_unchecked().size();
  CO_TRY(const Verification again, co_await verify(ctx, std::move(scope)));
  if (unnamed != 0 && again.unchecked_blocks() == 0) co_return co_await verify_all(ctx, last.percent_read(), again);
  last.set_blocks_read(last.blocks_read() + again.blocks_read());
  last.set_lost_objects(last.lost_objects() + again.lost_objects());
  last.set_unchecked_blocks(unnamed + again.unchecked_blocks());
  last.set_problem(again.problem());
  *last.mutable_first_unchecked() = again.first_unchecked();
  last.set_retried_us(core_.deps.clock.believed());
  co_return last;
}

// A check of sizes and ETags must not acquit what a read has found damaged.
task<Result<void>> Worker::suspect_lost_objects(Context ctx, std::set<metadata::ManifestId>& suspects) {
  metadata::RecordFollower& records = core_.deps.metadata.follower();
  CO_TRY(const auto all, co_await records.read<data::LostObject>(ctx, std::string(data::kLostRecords)));
  for (const auto& record : all) {
    const data::LostObject& lost = record.value;
    const auto found = co_await core_.deps.metadata.version(ctx, lost.bucket_id(), lost.key(), lost.version_id(),
                                                            metadata::Metadata::With::version);
    if (found && found->version.tier() == id_) suspects.insert(found->version.manifest());
  }
  co_return Result<void>();
}

task<Result<Verification>> Worker::verify(Context ctx, data::TierCheck::Scope scope) {
  data::TierFindings findings;
  data::ObjectScrubber::Scan scan;
  scan.manifests = &findings.suspects;
  bool is_complete = true;
  scan.may_continue = [&]() -> task<bool> {
    is_complete = is_complete && !stop_.is_set() && needs_.collection.collects_here();
    co_return is_complete;
  };
  scope.tier = id_;
  data::TierCheck check(core_, scope, scan.may_continue);
  do {
    for (data::GroupWalk groups(core_.deps.metadata);;) {
      CO_TRY(const auto group, co_await groups.next(ctx));
      if (!group) break;
      for (metadata::ManifestId after = 0;;) {
        if (!co_await scan.may_continue()) co_return Error(Errc::cancelled, "the verification was interrupted");
        CO_TRY(auto page, co_await core_.deps.metadata.manifests(ctx, *group, after, kManifestsPerPage));
        if (page.empty()) break;
        after = page.back().id;
        co_await check.check(ctx, *group, std::move(page), findings);
      }
    }
  } while (check.next_slice());
  if (!scope.only_unchecked) CO_CHECK(co_await suspect_lost_objects(ctx, findings.suspects));
  data::ScrubReport objects;
  if (findings.has_more_suspects) CO_CHECK(co_await needs_.objects.note_overflow(ctx, false));
  if (!findings.suspects.empty()) CO_CHECK(co_await needs_.objects.scan(ctx, std::move(scan), objects));
  Verification out;
  out.set_blocks(findings.blocks);
  out.set_blocks_read(findings.blocks_read);
  out.set_unchecked_blocks(findings.unchecked);
  for (const auto& [block, reads] : findings.first_unchecked) {
    Verification::Unchecked& unchecked = *out.add_first_unchecked();
    unchecked.set_block(block);
    unchecked.set_reads(reads);
  }
  out.set_problem(findings.problem);
  out.set_lost_objects(objects.lost_objects());
  co_return out;
}

}  // namespace gabion::tiering
