#include "maintenance/repair/repair.h"

#include <algorithm>
#include <map>

#include "common/log.h"
#include "gateway/data/encode.h"
#include "gateway/data/group_walk.h"
#include "maintenance/blocks/record_repairs.h"
#include "maintenance/blocks/shard_risk.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kIntentsPerPage = 1024;
constexpr std::size_t kIntentsAtOnce = 32 * kIntentsPerPage;  // that are sorted and carried out
constexpr std::size_t kLookedMax = 200'000;
constexpr std::size_t kRepairLanes = 32;
constexpr Duration kRepairPauseMax = std::chrono::minutes(30);

std::optional<BlockRef> find_block(const metadata::Manifest& manifest, metadata::ManifestId id, const std::string& raw) {
  for (int i = 0; i < manifest.blocks_size(); ++i) {
    if (manifest.blocks(i).id() != raw) continue;
    const auto block = block_ref(manifest, id, i);
    if (block) return *block;
  }
  return std::nullopt;
}

// The shards that wait for repair or whose homes are down. An intent does not name its block's code, so `profile` stands for it.
std::size_t shards_out_of_reach(const Placement::View& view, const metadata::RepairIntent& intent, erasure::Profile profile) {
  BlockRef block;
  block.id = BlockId::from_raw(intent.block()).value_or(BlockId{});
  block.profile = profile;
  auto count = static_cast<std::size_t>(intent.shards_size());
  for (unsigned shard = 0; shard < profile.total(); ++shard) {
    const auto home = view.home(block, shard);
    if (home && !view.up(*home) && std::ranges::count(intent.shards(), shard) == 0) ++count;
  }
  return count;
}

Error ring_changed_in_repair() { return {Errc::conflict, "the ring changed while a block was repaired"}; }

}  // namespace

Repairer::Repairer(BlockStore& store, RepairOptions options)
    : Periodic(store.core().deps.clock, {"repair", "repair was interrupted", options.interval}),
      core_(store.core()),
      moving_(core_.pace, core_.deps.memory.capacity()),
      threads_(std::move(options.threads)) {}

void Repairer::start(const Executor& executor) {
  core_.repairs.on_add([this] { wake(); });
  Periodic::start(executor);
}

task<void> Repairer::stop() {
  core_.repairs.on_add(nullptr);
  co_await Periodic::stop();
}

Repairer::Progress Repairer::progress() const {
  Progress progress;
  progress.repaired_shards = shards_.value();
  progress.repaired_bytes = bytes_.value();
  progress.failed_blocks = failures_.value();
  progress.waiting_blocks = waiting_.load();
  progress.rounds_begun = rounds_begun_.load();
  progress.rounds_ended = rounds_ended_.load();
  progress.all_settled = settled_.load();
  return progress;
}

void Repairer::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_repair_shards_total", "Shards restored to their assigned drives.", "", shards_);
  registry.add("gabion_repair_bytes_total", "Plaintext bytes of the blocks that were repaired.", "", bytes_);
  registry.add("gabion_repair_failures_total", "Attempts to repair a block that failed.", "", failures_);
  registry.add("gabion_repair_waiting_blocks", "Blocks waiting for repair, as of the last scan.", "",
               [this] { return static_cast<double>(waiting_.load()); });
  registry.add("gabion_moving_blocks_at_once", "Blocks of full size that may be repaired or moved concurrently.", "",
               [this] { return moving_.limit(); });
  registry.add("gabion_background_share", "Part of the time in which background work may run; a rebuild gets at least 0.6.", "",
               [this] { return core_.pace.share(Pace::Work::routine); });
}

task<Result<void>> Repairer::step(Context ctx) {
  const bool idle = !was_woken() && settled_.load() && waiting_.load() == 0 && core_.repairs.empty();
  if (idle && !core_.deps.metadata.may_have_repairs()) {
    co_await core_.deps.placement.refresh_next(ctx);
    co_return Result<void>();
  }
  co_await core_.deps.placement.refresh(ctx);
  const auto flushed = co_await flush(ctx);
  if (!flushed) LOG(warn, "repair", "bad shards could not be recorded", field("error", flushed.error().message));
  CO_CHECK(co_await run_once(ctx));
  co_return flushed ? flushed : skipped();
}

task<Result<void>> Repairer::flush(Context ctx) {
  const auto intents = core_.repairs.take();
  if (intents.empty()) co_return Result<void>();
  metadata::AddRepairs repairs;
  repairs.mutable_intents()->Add(intents.begin(), intents.end());
  const auto recorded = co_await record_repairs(core_.deps.metadata, [ctx] { return ctx; }, std::move(repairs));
  if (!recorded) core_.repairs.put_back(intents);
  co_return recorded;
}

void Repairer::set_share(Share share) {
  const std::lock_guard lock(mutex_);
  share_ = share;
}

Share Repairer::share() const {
  const std::lock_guard lock(mutex_);
  return share_;
}

void Repairer::note_unrepairable(metadata::ManifestId manifest) {
  const std::lock_guard lock(mutex_);
  if (unrepairable_known_.size() < kLookedMax && unrepairable_known_.insert(manifest).second) unrepairable_.insert(manifest);
}

std::set<metadata::ManifestId> Repairer::take_unrepairable() {
  const std::lock_guard lock(mutex_);
  return std::exchange(unrepairable_, {});
}

void Repairer::forget_unrepairable() {
  const std::lock_guard lock(mutex_);
  unrepairable_known_ = unrepairable_;
}

task<Result<bool>> Repairer::run_once(Context ctx) {
  rounds_begun_.fetch_add(1);
  const auto settled = co_await run_round(ctx);
  settled_.store(settled && *settled && !stopping());
  rounds_ended_.fetch_add(1);
  if (!settled) co_return settled.error();
  co_return waiting_.load() == 0;
}

task<Result<bool>> Repairer::run_round(Context ctx) {
  Left all;
  std::optional<Error> unanswered;
  const Share mine = share();
  GroupWalk groups(core_.deps.metadata);
  while (!stopping()) {
    CO_TRY(const auto group, co_await groups.next(ctx));
    if (!group) break;
    const auto left = co_await run_round_in(ctx, *group, mine);
    if (!left) {
      unanswered = left.error();  // the blocks of other groups do not wait for this one
      continue;
    }
    all.kept += left->kept;
    all.settled &= left->settled;
  }
  if (unanswered) co_return *unanswered;
  waiting_.store(all.kept);
  co_return all.settled;
}

task<Result<Repairer::Left>> Repairer::run_round_in(Context ctx, metadata::GroupId group, Share mine) {
  Left left;
  std::string after;
  for (bool more = true; more && !stopping();) {
    Batch batch;
    batch.group = group;
    CO_TRY(more, co_await fill(ctx, batch, after, mine));
    std::vector<task<bool>> lanes;
    for (std::size_t i = 0; i < std::min(kRepairLanes, batch.intents.size()); ++i) lanes.push_back(work_on(ctx, batch));
    co_await gather(std::move(lanes));
    if (!batch.outcome) co_return batch.outcome.error();
    left.kept += batch.left.kept;
    left.settled &= batch.left.settled;
  }
  co_return left;
}

// The next intents that are this member's, those first whose blocks have the most shards gone: they have the least to spare.
// Gives whether there may be more.
task<Result<bool>> Repairer::fill(Context ctx, Batch& batch, std::string& after, Share mine) {
  std::multimap<std::size_t, metadata::RepairIntent, std::greater<>> sorted;
  const auto view = core_.deps.placement.view();
  const erasure::Profile profile = core_.profile();
  bool more = true;
  while (more && sorted.size() < kIntentsAtOnce) {
    CO_TRY(auto page, co_await core_.deps.metadata.repairs(ctx, batch.group, after, kIntentsPerPage));
    more = !page.empty();
    if (more) after = page.back().block();
    for (metadata::RepairIntent& intent : page) {
      if (const auto block = BlockId::from_raw(intent.block()); block && !mine.owns(*block)) continue;
      const std::size_t gone = shards_out_of_reach(*view, intent, profile);
      sorted.emplace(gone, std::move(intent));
    }
  }
  for (auto& [gone, intent] : sorted) batch.intents.push_back(std::move(intent));
  co_return more;
}

// One after the other, beside others that do the same.
task<bool> Repairer::work_on(Context ctx, Batch& batch) {
  while (batch.outcome && !batch.intents.empty() && !stopping()) {
    const metadata::RepairIntent intent = std::move(batch.intents.front());
    batch.intents.pop_front();
    Result<Outcome> outcome = Outcome::kept;
    if (!hopeless(intent)) outcome = co_await carry_out(ctx, batch.group, intent);
    if (!outcome) batch.outcome = outcome.error();
    if (!outcome || *outcome == Outcome::done || *outcome == Outcome::gone) continue;
    ++batch.left.kept;
    if (*outcome == Outcome::kept) batch.left.settled = false;
  }
  co_return true;
}

task<Result<Repairer::Outcome>> Repairer::carry_out(Context ctx, metadata::GroupId group, metadata::RepairIntent intent) {
  const auto outcome = co_await repair(ctx, group, intent, Strays::remove);
  if (!outcome) {
    failures_.add();
    LOG(warn, "repair", "block could not be repaired now", field("error", outcome.error().message));
    co_return outcome.error().code == Errc::corrupt ? Outcome::lost : Outcome::kept;
  }
  if (*outcome == Outcome::kept) co_return Outcome::kept;
  looked_.erase(intent.block());
  if (const auto id = BlockId::from_raw(intent.block())) core_.repairs.forget(*id);
  metadata::Command finish;
  finish.set_group(group);
  finish.mutable_finish_repair()->set_block(intent.block());
  *finish.mutable_finish_repair()->mutable_shards() = intent.shards();
  CO_CHECK(co_await core_.deps.metadata.commit(ctx, std::move(finish)));
  co_return *outcome;
}

task<Result<bool>> Repairer::make_whole(Context ctx, metadata::GroupId group, metadata::ManifestId manifest, BlockId block,
                                        std::vector<unsigned> shards) {
  metadata::RepairIntent intent;
  intent.set_manifest(manifest);
  intent.set_block(std::string(block.raw()));
  for (const unsigned shard : shards) intent.add_shards(shard);
  CO_TRY(const Outcome outcome, co_await repair(ctx, group, std::move(intent), Strays::leave));
  if (outcome == Outcome::kept) co_return Error(Errc::unavailable, "a drive that the block belongs to is down");
  co_return outcome == Outcome::done;
}

bool Repairer::hopeless(const metadata::RepairIntent& intent) {
  auto view = core_.deps.placement.view();
  if (view != looked_view_) {
    looked_.clear();
    looked_view_ = std::move(view);
  }
  const auto looked = looked_.find(intent.block());
  if (looked == looked_.end() || looked->second.shards != intent.shards_size()) return false;
  if (core_.deps.clock.now() < looked->second.retry_at) return true;
  return looked->second.is_kept && std::none_of(intent.shards().begin(), intent.shards().end(), [&](unsigned shard) {
    const auto home = looked_view_->home(looked->second.block, shard);
    return home && looked_view_->up(*home);
  });
}

// While drives are away, which may last for days, the block is left alone for as long as it has been failing.
void Repairer::postpone(const metadata::RepairIntent& intent, const BlockRef& block, bool is_kept) {
  if (!lacks_drives(*looked_view_) || (looked_.size() >= kLookedMax && !looked_.contains(intent.block()))) return;
  const TimePoint now = core_.deps.clock.now();
  Looked& looked = looked_[intent.block()];
  const TimePoint since = looked.shards == intent.shards_size() ? looked.since : now;
  looked = {block, intent.shards_size(), is_kept, since, now + std::min(now - since, kRepairPauseMax)};
}

task<Result<Repairer::Outcome>> Repairer::repair(Context ctx, metadata::GroupId group, metadata::RepairIntent intent,
                                                 Strays strays) {
  const auto view = strays == Strays::remove ? looked_view_ : nullptr;  // only run_once() removes strays
  // Pinned before it is looked up: a shard written now cannot cross the collector's removal of the block.
  const Pins::Pin pin = core_.pins.pin(intent.manifest());
  auto manifest = co_await core_.deps.metadata.manifest(ctx, group, intent.manifest());
  if (!manifest && manifest.error().code == Errc::not_found) co_return Outcome::gone;
  if (!manifest) co_return manifest.error();
  const auto block = find_block(*manifest, intent.manifest(), intent.block());
  if (!block) co_return Outcome::gone;
  // Nobody can read it any more: it is garbage that still has a name.
  if (core_.deps.keys.is_destroyed(manifest->wrapped_key())) co_return Outcome::gone;
  CO_TRY(auto open, co_await open_manifest(core_, ctx, intent.manifest(), std::move(*manifest)));
  std::vector<unsigned> shards;
  const unsigned count = BlockLayout(*block).shards();
  for (const unsigned shard : intent.shards()) {
    if (shard < count) shards.push_back(shard);
  }
  MovingBlocks::Slot slot;
  if (strays == Strays::remove) slot = co_await moving_.enter(block->length);
  auto work = repair_block(ctx, std::move(open), *block, std::move(shards), strays);
  auto placed = threads_.empty() ? std::move(work) : run_on(threads_[next_thread_++ % threads_.size()], std::move(work));
  auto outcome = co_await std::move(placed);
  if (!outcome && outcome.error().code == Errc::corrupt) note_unrepairable(intent.manifest());
  const bool waits = outcome ? *outcome == Outcome::kept : outcome.error().code == Errc::unavailable;
  if (waits && view != nullptr && view == looked_view_) postpone(intent, *block, outcome.has_value());
  co_return outcome;
}

task<Result<Repairer::Outcome>> Repairer::repair_block(Context ctx, std::shared_ptr<OpenManifest> open, BlockRef block,
                                                       std::vector<unsigned> shards, Strays strays) {
  const RingsInUse::Mark mark = core_.move_rings.mark(core_.deps.placement.view()->epoch());
  CO_TRY(const bool away, co_await all_safe_away_from_dead_homes(ctx, block, shards));
  if (away) co_return Outcome::kept;
  co_await core_.pace.take(block.length, Pace::Work::urgent);
  const std::set<unsigned> doubtful(shards.begin(), shards.end());
  const std::size_t made = shards.size() * BlockLayout(block).shard_bytes();
  CO_TRY(auto sealed, co_await read_sealed_block(core_, ctx, std::move(open), block, made, doubtful));
  std::vector<Bytes> coded = encode_shards(core_, block, sealed.pieces, shards);
  sealed.pieces.clear();
  std::vector<task<Result<Outcome>>> placing;
  for (std::size_t i = 0; i < shards.size(); ++i) {
    placing.push_back(place(ctx, block, shards[i], std::move(coded[i]), strays));
  }
  Outcome outcome = Outcome::done;
  for (const auto& one : co_await gather(std::move(placing))) {
    if (!one) co_return one.error();
    if (*one == Outcome::kept) outcome = Outcome::kept;
  }
  co_return outcome;
}

// Whether a drive other than the home has the shard.
task<Result<bool>> Repairer::is_away(Context ctx, BlockRef block, unsigned shard) {
  const auto view = core_.deps.placement.view();
  const auto home = view->home(block, shard);
  for (std::size_t drive = 0; drive < view->drives.size(); ++drive) {
    if (drive == home || !view->up(drive)) continue;
    const chunkserver::ShardKey key{block.id, static_cast<std::uint8_t>(shard)};
    const auto info = co_await view->drives[drive].store->stat(ctx, key);
    if (info) co_return true;
  }
  co_return false;
}

task<Result<bool>> Repairer::all_safe_away_from_dead_homes(Context ctx, BlockRef block, std::vector<unsigned> shards) {
  const auto view = core_.deps.placement.view();
  for (const unsigned shard : shards) {
    const auto home = view->home(block, shard);
    if (home && view->up(*home)) co_return false;
  }
  for (const unsigned shard : shards) {
    CO_TRY(const bool away, co_await is_away(ctx, block, shard));
    if (!away) co_return false;
  }
  co_return true;
}

task<Result<bool>> Repairer::holds(Context ctx, std::shared_ptr<const Placement::View> view, std::size_t drive,
                                   chunkserver::ShardKey key, chunkserver::ShardSum sum) {
  const auto stored = co_await view->drives[drive].store->sum(ctx, key);
  if (stored) co_return *stored == sum;
  const Errc code = stored.error().code;
  if (code == Errc::not_found || code == Errc::corrupt || code == Errc::invalid) co_return false;
  core_.deps.placement.call_failed(ctx, view->drives[drive].id, stored.error());
  co_return stored.error();
}

task<Result<Repairer::Outcome>> Repairer::place(Context ctx, BlockRef block, unsigned shard, Bytes bytes, Strays strays) {
  const auto view = core_.deps.placement.view();
  ctx.ring_epoch = view->epoch();
  const auto home = view->home(block, shard);
  if (!home || !view->up(*home)) co_return co_await keep_away_from_home(ctx, block, shard, std::move(bytes));
  const chunkserver::ShardKey key{block.id, static_cast<std::uint8_t>(shard)};
  const chunkserver::ShardSum sum = chunkserver::sum_of(bytes);
  CO_TRY(const bool good, co_await holds(ctx, view, *home, key, sum));
  if (!good) {
    if (!core_.deps.placement.current(*view)) co_return ring_changed_in_repair();
    const auto put = co_await view->drives[*home].store->put(ctx, key, std::vector<Bytes>(1, bytes));
    if (!put) {
      if (put.error().code == Errc::conflict) co_return put.error();  // by a ring that is not current: later
      core_.deps.placement.call_failed(ctx, view->drives[*home].id, put.error());
      co_return co_await keep_away_from_home(ctx, block, shard, std::move(bytes));
    }
    if (strays == Strays::remove) {
      CO_TRY(const bool is_stored, co_await holds(ctx, view, *home, key, sum));
      if (!is_stored) co_return Error(Errc::unavailable, "a shard reads back differently from what was repaired");
    }
    shards_.add();
    bytes_.add(block.length);
  }
  if (!core_.deps.placement.current(*view)) co_return ring_changed_in_repair();
  if (strays == Strays::remove) co_await remove_strays(ctx, view, block, shard);
  co_return Outcome::done;
}

task<Result<Repairer::Outcome>> Repairer::keep_away_from_home(Context ctx, BlockRef block, unsigned shard, Bytes bytes) {
  CO_TRY(const bool away, co_await is_away(ctx, block, shard));
  if (away) co_return Outcome::kept;
  const auto view = core_.deps.placement.view();
  const unsigned shards = BlockLayout(block).shards();
  Targets targets(view, block);
  if (const auto home = view->home(block, shard)) targets.avoid(*home);
  std::set<unsigned> found;
  for (std::size_t drive = 0; drive < view->drives.size(); ++drive) {
    if (!view->up(drive)) continue;
    const auto page = co_await view->drives[drive].store->list(ctx, {block.id, 0}, shards);
    if (!page) {
      targets.avoid(drive);
      continue;
    }
    for (const chunkserver::ShardInfo& info : page->shards) {
      if (info.key.block != block.id || (info.key.index == shard && drive == view->home(block, shard))) continue;
      targets.hold(drive);
      found.insert(info.key.index);
    }
  }
  // Other shards of the block are being placed at the same time, each by this same calculation.
  for (unsigned other = 0; other < shards; ++other) {
    const auto home = view->home(block, other);
    if (other != shard && home && view->up(*home) && found.insert(other).second) targets.hold(*home);
  }
  for (unsigned other = 0; other < shard; ++other) {
    if (!found.contains(other)) (void)targets.assign(other);
  }
  const std::optional<std::size_t> best = targets.assign(shard);
  if (!best) co_return Error(Errc::unavailable, "a shard's assigned drive is down and no other drive can take it");
  if (!core_.deps.placement.current(*view)) co_return ring_changed_in_repair();
  const chunkserver::ShardKey key{block.id, static_cast<std::uint8_t>(shard)};
  CO_CHECK(co_await view->drives[*best].store->put(ctx, key, std::vector<Bytes>(1, bytes)));
  co_return Outcome::kept;
}

task<void> Repairer::remove_strays(Context ctx, std::shared_ptr<const Placement::View> view, BlockRef block,
                                   unsigned shard) {
  const std::size_t home = *view->home(block, shard);
  const chunkserver::ShardKey key{block.id, static_cast<std::uint8_t>(shard)};
  std::vector<task<bool>> removals;
  for (std::size_t drive = 0; drive < view->drives.size(); ++drive) {
    if (drive != home && view->up(drive)) removals.push_back(remove_stray(ctx, view, drive, home, key));
  }
  co_await gather(std::move(removals));
}

// Whether there was one.
task<bool> Repairer::remove_stray(Context ctx, std::shared_ptr<const Placement::View> view, std::size_t drive,
                                  std::size_t home, chunkserver::ShardKey key) {
  chunkserver::ShardStore* const store = view->drives[drive].store;
  const auto info = co_await store->stat(ctx, key);
  if (!info) co_return false;
  // Whoever works by a newer ring may have taken the shard from home since it was read: its node would say so now.
  const auto still = co_await view->drives[home].store->stat(ctx, key);
  if (!still || !core_.deps.placement.current(*view)) co_return false;
  // Should this fail, the spare copy does no harm: it goes with the block.
  const auto removed = co_await store->remove(ctx, std::vector<chunkserver::ShardKey>(1, key));
  co_return removed.has_value();
}

}  // namespace gabion::gateway::data
