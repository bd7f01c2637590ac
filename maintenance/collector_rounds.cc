// How the collector works through the queues of the metadata groups. A round has entries of any number of groups. It takes these
// steps, in this order, and no step begins before the previous one has succeeded for the whole round:
//
//   1. all groups reject late copies      3. all nodes report their readers          5. the drives erase
//   2. each group confirms its entries    4. the other groups report what they have  6. each group drops its entries
//
// An entry that two groups have is never in work for both at once, or each would leave it to the other.
#include <algorithm>
#include <optional>
#include <unordered_set>
#include <utility>

#include "common/log.h"
#include "common/planted_bugs.h"
#include "gateway/data/group_walk.h"
#include "maintenance/collector.h"

namespace gabion::gateway::data {
namespace {

using metadata::ManifestId;

constexpr unsigned kEntryShardsMax = 40;    // of any profile
constexpr std::size_t kBlocksPerEntry = 2;  // on average; a batch of larger entries has fewer of them
constexpr std::size_t kBatchesPerPageMax = 16;
constexpr std::size_t kBatchesPerQuestion = 8;  // to another group
constexpr std::size_t kErasesAtOnce = 4;        // they share the drives' syncs; more would delay the writes of clients
// With several groups: the others are asked meanwhile, and copies by gateways whose clocks are late continue. A full store
// cannot wait for those: step 1 makes them fail, and their clients retry.
constexpr Duration kSharedGraceMin = metadata::kLoanAge / 2;
// While a drive is down, entries that were tried before cannot be finished, and are tried again only this often.
constexpr Duration kBlockedRetry = std::chrono::minutes(30);

struct QueueEntry {
  ManifestId manifest = 0;
  ManifestId pinned_as = 0;
  std::vector<Discard> blocks;
  bool malformed = false;
};

QueueEntry queue_entry(const metadata::Doomed& doomed) {
  QueueEntry entry;
  entry.manifest = doomed.manifest();
  entry.pinned_as = doomed.pinned_as();
  const unsigned total = doomed.data_shards() + doomed.parity_shards();
  for (const metadata::Block& block : doomed.blocks()) {
    const auto id = BlockId::from_raw(block.id());
    if (id && total <= kEntryShardsMax)
      entry.blocks.push_back({*id, block.copies() ? doomed.parity_shards() + 1 : total});
    else
      entry.malformed = true;
  }
  return entry;
}

WallMicros wall_span(Duration duration) { return static_cast<WallMicros>(duration / std::chrono::microseconds(1)); }

// Both ascending.
void remove_ids(std::vector<ManifestId>& ids, const std::vector<ManifestId>& unwanted) {
  std::erase_if(ids, [&](ManifestId id) { return std::binary_search(unwanted.begin(), unwanted.end(), id); });
}

}  // namespace

struct Collector::Batch {
  metadata::GroupId group = 0;
  std::vector<QueueEntry> entries;  // ascending; until decide()
  std::size_t block_count = 0;
  std::vector<ManifestId> unreferenced;  // ascending: confirmed; after exclude_shared(), in no other group
  // What decide() makes of them.
  std::vector<ManifestId> dead, living;
  bool has_blocks = false;      // the dead have
  std::vector<Discard> blocks;  // of the dead; after sort_blocks(), as many blocks of any batch
  bool erased = false;          // `blocks` are
};

struct Collector::Round {
  std::vector<Batch> batches;
  std::size_t entries = 0, blocks = 0;
  std::vector<std::pair<ManifestId, metadata::GroupId>> confirmed;  // of all batches, ascending
  std::vector<ManifestId> shared;                                   // of those, what other groups have
  bool has_others = false;                                          // there are several groups
  WallMicros newest = 0;                                            // when its last entry was queued
  std::size_t next = 0;                                             // the batch that for_each_batch() takes next
};

// One pass over the queues of all groups.
struct Collector::Pass {
  explicit Pass(metadata::Metadata& metadata) : groups(metadata) {}
  GroupWalk groups;
  std::optional<metadata::GroupId> group;  // whose queue is being read
  Duration grace{};
  ManifestId after = 0;                               // everything up to here was read
  bool at_end = false;                                // of the last queue
  std::unordered_set<ManifestId> erasing, preparing;  // the entries of the two rounds in work
  bool skip_tried = false;                            // entries that an earlier pass confirmed
  std::uint64_t erased = 0;
  std::int64_t lag_seconds = 0;
};

task<Result<std::uint64_t>> Collector::collect_groups(Context ctx) {
  Pass pass(core_.deps.metadata);
  const auto view = core_.deps.placement.view();
  const TimePoint began = core_.deps.clock.now();
  pass.skip_tried = options_.tier == 0 && view->up_count() < view->drives.size() && began < retry_blocked_at_;
  Round ready;
  while (!background_.stopping() && collects_here()) {
    Round next;
    const std::uint64_t erased_before = pass.erased;
    pass.erasing = std::exchange(pass.preparing, {});
    std::vector<task<Result<void>>> stages;
    if (!ready.batches.empty()) stages.push_back(erase_round(ctx, pass, ready));
    if (!pass.at_end) stages.push_back(prepare_round(ctx, pass, next));
    if (stages.empty()) break;
    const auto results = co_await gather(std::move(stages));
    for (const Result<void>& result : results) {
      if (!result) co_return result.error();
    }
    if (!ready.batches.empty() || !next.batches.empty()) co_await follow_backlog(ctx, pass.erased - erased_before);
    ready = std::move(next);
  }
  if (!pass.skip_tried) retry_blocked_at_ = core_.deps.clock.now() + kBlockedRetry;
  lag_seconds_.set(pass.lag_seconds);
  co_return pass.erased;
}

// The collector's commands queue with those of clients, so its share of the commits is its share of the queue. It takes a larger
// share only while a long queue is not erased at least twice as fast as clients add to it.
task<void> Collector::follow_backlog(Context ctx, std::uint64_t erased) {
  const auto known = co_await core_.deps.metadata.statistics(ctx);
  if (!known) co_return;
  const auto backlog = static_cast<std::int64_t>(known->doomed_pending), done = static_cast<std::int64_t>(erased);
  const std::int64_t added = backlog + done - backlog_.value();
  backlog_.set(backlog);
  if (erased == 0) co_return;
  const bool falls_behind = erased > commands_at_once_ * options_.batch && 2 * added > done;
  commands_at_once_ =
      std::clamp(falls_behind ? 4 * commands_at_once_ : commands_at_once_ / 2, kCommandsAtOnceMin, kCommandsAtOnceMax);
}

task<Result<void>> Collector::read_round(Context ctx, Pass& pass, Round& round) {
  // In a cluster a read waits for the commits before it, so pages grow with the collector's share of those.
  const std::size_t page_size = std::min(commands_at_once_, kBatchesPerPageMax) * options_.batch;
  while (!background_.stopping()) {
    if (!pass.group) {
      CO_TRY(pass.group, co_await pass.groups.next(ctx));
      pass.at_end = !pass.group;
      if (!pass.group) break;
      constexpr Duration kGraceWhenFull = std::chrono::seconds(10);
      pass.grace = pass.groups.several() ? std::max(options_.grace, kSharedGraceMin) : options_.grace;
      if (options_.is_full && options_.is_full()) pass.grace = std::min(pass.grace, kGraceWhenFull);
      pass.after = 0;
    }
    CO_TRY(const auto page, co_await core_.deps.metadata.doomed(ctx, *pass.group, pass.after, page_size));
    if (page.empty()) pass.group.reset();
    if (!take_page(pass, round, page)) break;
  }
  co_return Result<void>();
}

// A snapshot of the drives does not include the remote, so deleted blocks stay there for a while.
bool Collector::is_held_in_tier(const metadata::Doomed& doomed) const {
  if (doomed.reserved()) return core_.pins.pinned(doomed.pinned_as());
  const auto view = core_.deps.placement.view();
  const metadata::Tier* const tier = view->tier(doomed.tier());
  if (tier == nullptr) return true;
  const WallMicros kept_until = doomed.doomed_us() + wall_span(std::chrono::seconds(tier->keep_deleted_seconds()));
  return !tier->abandoned() && kept_until > core_.deps.clock.believed();
}

bool Collector::take_page(Pass& pass, Round& round, const std::vector<metadata::Doomed>& page) const {
  const auto fills = [this](std::size_t batches, std::size_t entries, std::size_t blocks) {
    return entries >= batches * options_.batch || blocks >= batches * options_.batch * kBlocksPerEntry;
  };
  const WallMicros now = core_.deps.clock.believed();
  for (const metadata::Doomed& doomed : page) {
    const Batch* const last = round.batches.empty() ? nullptr : &round.batches.back();
    const bool needs_batch = last == nullptr || last->group != pass.group || fills(1, last->entries.size(), last->block_count);
    if (needs_batch && fills(options_.round_batches, round.entries, round.blocks)) return false;
    if (pass.erasing.contains(doomed.manifest()) || pass.preparing.contains(doomed.manifest())) return false;
    pass.after = doomed.manifest();
    const WallMicros due = doomed.doomed_us() + wall_span(pass.grace);
    if (due > now || doomed.tier() != options_.tier || (doomed.tier() != 0 && is_held_in_tier(doomed))) continue;
    pass.lag_seconds = std::max(pass.lag_seconds, static_cast<std::int64_t>((now - due) / 1'000'000));
    if (pass.skip_tried && doomed.confirmed()) continue;
    Batch& batch = needs_batch ? round.batches.emplace_back() : round.batches.back();
    batch.group = pass.group.value_or(0);
    batch.entries.push_back(queue_entry(doomed));
    batch.block_count += batch.entries.back().blocks.size();
    pass.preparing.insert(doomed.manifest());
    ++round.entries;
    round.blocks += batch.entries.back().blocks.size();
    round.newest = std::max(round.newest, doomed.doomed_us());
  }
  return true;
}

task<Result<void>> Collector::prepare_round(Context ctx, Pass& pass, Round& round) {
  CO_CHECK(co_await read_round(ctx, pass, round));
  lag_seconds_.set(std::max(lag_seconds_.value(), pass.lag_seconds));
  if (round.batches.empty()) co_return Result<void>();
  CO_CHECK(co_await refuse_late_copies(ctx, round.newest));
  const BatchStep confirm_one = [this, ctx](Batch& batch) { return confirm(ctx, batch); };
  CO_CHECK(co_await for_each_batch(round, commands_at_once_, confirm_one));
  // Asked after the confirmation: from then on no new reader can find the manifests in their groups.
  CO_TRY(const auto pinned, co_await pinned_elsewhere(ctx));
  // A manifest that moves between groups while they are asked cannot slip through: where it was live a moment ago it is doomed
  // now, for as long as the grace period, and that counts as well.
  const WallMicros asked = core_.deps.clock.wall();
  if (!planted(Bug::collect_shared)) CO_CHECK(co_await exclude_shared(ctx, round));
  // What went from a group that was asked late to one that was asked early is forgotten by the former after the grace period.
  if (round.has_others && core_.deps.clock.wall() - asked > wall_span(pass.grace) / 2) {
    co_return Error(Errc::unavailable, "the metadata groups took too long to report their references");
  }
  for (Batch& batch : round.batches) decide(batch, pinned);
  co_return Result<void>();
}

task<Result<void>> Collector::confirm(Context ctx, Batch& batch) {
  if (planted(Bug::collect_unconfirmed)) {
    for (const QueueEntry& entry : batch.entries) batch.unreferenced.push_back(entry.manifest);
    co_return Result<void>();
  }
  metadata::Command command;
  command.set_group(batch.group);
  for (const QueueEntry& entry : batch.entries) command.mutable_confirm_doomed()->add_manifests(entry.manifest);
  CO_TRY(const auto result, co_await core_.deps.metadata.commit(ctx, std::move(command)));
  batch.unreferenced.assign(result.confirmed().begin(), result.confirmed().end());
  std::sort(batch.unreferenced.begin(), batch.unreferenced.end());
  co_return Result<void>();
}

task<Result<void>> Collector::exclude_shared(Context ctx, Round& round) {
  for (const Batch& batch : round.batches) {
    for (const ManifestId id : batch.unreferenced) round.confirmed.emplace_back(id, batch.group);
  }
  std::ranges::sort(round.confirmed);
  const GroupStep ask = [this, ctx, &round](metadata::GroupId other) { return find_shared(ctx, other, round); };
  CO_CHECK(co_await for_all_groups(ctx, ask));
  std::ranges::sort(round.shared);
  for (Batch& batch : round.batches) remove_ids(batch.unreferenced, round.shared);
  co_return Result<void>();
}

// First the live manifests and then the queue: a manifest can only go from the former to the latter meanwhile.
task<Result<void>> Collector::find_shared(Context ctx, metadata::GroupId other, Round& round) {
  round.has_others = true;
  for (auto next = round.confirmed.begin(); next != round.confirmed.end();) {
    if (background_.stopping()) co_return Error(Errc::cancelled, "garbage collection is stopping");
    std::vector<ManifestId> ids;
    for (; next != round.confirmed.end() && ids.size() < kBatchesPerQuestion * options_.batch; ++next) {
      if (next->second != other) ids.push_back(next->first);
    }
    if (ids.empty()) break;
    CO_TRY(const auto live, co_await core_.deps.metadata.live_manifests(ctx, other, ids));
    remove_ids(ids, live);
    CO_TRY(const auto doomed, co_await doomed_in(ctx, other, std::move(ids)));
    round.shared.insert(round.shared.end(), live.begin(), live.end());
    round.shared.insert(round.shared.end(), doomed.begin(), doomed.end());
  }
  co_return Result<void>();
}

void Collector::decide(Batch& batch, const std::vector<ManifestId>& pinned_elsewhere) {
  const auto pinned = [&](ManifestId id) {
    return core_.pins.pinned(id) || std::binary_search(pinned_elsewhere.begin(), pinned_elsewhere.end(), id);
  };
  for (const QueueEntry& entry : std::exchange(batch.entries, {})) {
    if (!std::binary_search(batch.unreferenced.begin(), batch.unreferenced.end(), entry.manifest)) {
      batch.living.push_back(entry.manifest);
      continue;
    }
    // Readers of blocks that were replaced have pinned the manifest that had them.
    const bool read = pinned(entry.manifest) || (entry.pinned_as != 0 && pinned(entry.pinned_as));
    if (read && !planted(Bug::collect_pinned)) {
      postponed_.add();
    } else if (entry.malformed) {
      LOG(error, "gc", "skipping a malformed garbage collection entry", field("manifest", entry.manifest));
    } else {
      batch.dead.push_back(entry.manifest);
      batch.blocks.insert(batch.blocks.end(), entry.blocks.begin(), entry.blocks.end());
    }
  }
  batch.has_blocks = !batch.blocks.empty();
}

// Block IDs are random. In their order, a drive reads each page of its index once in a round, and not once for each shard.
void Collector::sort_blocks(Round& round) {
  std::vector<Discard> all;
  for (const Batch& batch : round.batches) all.insert(all.end(), batch.blocks.begin(), batch.blocks.end());
  std::ranges::sort(all, {}, &Discard::block);
  auto next = all.begin();
  for (Batch& batch : round.batches) {
    for (Discard& block : batch.blocks) block = *next++;
  }
}

task<Result<void>> Collector::erase_round(Context ctx, Pass& pass, Round& round) {
  sort_blocks(round);
  const BatchStep erase_one = [this, ctx](Batch& batch) { return erase_batch(ctx, batch); };
  CO_CHECK(co_await for_each_batch(round, kErasesAtOnce, erase_one));
  // The blocks of an entry may have been in any batch.
  const bool all_erased = std::ranges::all_of(round.batches, &Batch::erased);
  for (Batch& batch : round.batches) {
    batch.erased = batch.erased && (all_erased || !batch.has_blocks);
    if (!batch.erased) postponed_.add(batch.dead.size());
  }
  const BatchStep finish_one = [this, ctx, &pass](Batch& batch) { return finish_batch(ctx, pass, batch); };
  co_return co_await for_each_batch(round, commands_at_once_, finish_one);
}

task<Result<void>> Collector::erase_batch(Context ctx, Batch& batch) {
  // Another node may have begun to collect since the round was prepared.
  if (!collects_here()) co_return Result<void>();
  batch.erased = co_await erase(ctx, std::move(batch.blocks));
  co_return Result<void>();
}

task<Result<void>> Collector::finish_batch(Context ctx, Pass& pass, Batch& batch) {
  if (!batch.erased) co_return Result<void>();
  metadata::Command command;
  command.set_group(batch.group);
  auto& finished = *command.mutable_finish_doomed()->mutable_manifests();
  finished.Add(batch.dead.begin(), batch.dead.end());
  if (!batch.living.empty() && collects_here()) {
    // Asked at the last moment, and after the entries were read: an entry that exists during an orphan scan stays until its end.
    CO_TRY(const bool sought, co_await orphans_are_sought(ctx));
    if (!sought) finished.Add(batch.living.begin(), batch.living.end());
  }
  if (finished.empty()) co_return Result<void>();
  CO_CHECK(co_await core_.deps.metadata.commit(ctx, std::move(command)));
  erased_entries_.add(batch.dead.size());
  pass.erased += batch.dead.size();
  co_return Result<void>();
}

task<Result<void>> Collector::for_each_batch(Round& round, std::size_t at_once, BatchStep step) {
  round.next = 0;
  std::vector<task<Result<void>>> workers;
  for (std::size_t i = 0; i < std::min(at_once, round.batches.size()); ++i) workers.push_back(take_batches(round, step));
  const auto results = co_await gather(std::move(workers));
  for (const Result<void>& result : results) {
    if (!result) co_return result.error();
  }
  co_return Result<void>();
}

task<Result<void>> Collector::take_batches(Round& round, const BatchStep& step) {
  while (round.next < round.batches.size()) {
    if (background_.stopping()) co_return Error(Errc::cancelled, "garbage collection is stopping");
    const auto done = co_await step(round.batches[round.next++]);
    if (done) continue;
    round.next = round.batches.size();  // the other workers stop too
    co_return done.error();
  }
  co_return Result<void>();
}

}  // namespace gabion::gateway::data
