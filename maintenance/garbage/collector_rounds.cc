// How the collector works through the queues of the metadata groups. A round has entries of any number of groups. It takes these
// steps, in this order. A group that fails takes only the entries that depend on it out of the round.
//
//   1. each group confirms its entries    3. their other holders are found    5. each group drops its entries
//   2. all nodes report their readers     4. the drives erase
#include <algorithm>
#include <map>
#include <utility>

#include "common/for_each_index.h"
#include "common/log.h"
#include "common/planted_bugs.h"
#include "maintenance/garbage/collector.h"

namespace gabion::gateway::data {
namespace {

using metadata::ManifestId;

constexpr unsigned kEntryShardsMax = 40;    // of any profile
constexpr std::size_t kBlocksPerEntry = 2;  // on average; a batch of larger entries has fewer of them
constexpr std::size_t kBatchesPerPageMax = 16;
constexpr unsigned kPassesMax = 4;        // in a row, for entries that waited for older ones
constexpr std::size_t kErasesAtOnce = 4;  // they share the drives' syncs; more would delay the writes of clients
// Of contents that other groups may hold, so that copies by gateways whose clocks are late continue. A full store cannot wait
// for those: step 3 makes them fail, and their clients retry.
constexpr Duration kSharedGraceMin = metadata::kLoanAge / 2;
constexpr Duration kGraceWhenFull = std::chrono::seconds(10);
// While a drive is down, entries that were tried before cannot be finished, and are tried again only this often.
constexpr Duration kBlockedRetry = std::chrono::minutes(30);
// Instead of that, if some were confirmed and then not erased from the drives that are up. A long queue waits for
// ten times its pass.
constexpr Duration kHeldRetry = std::chrono::minutes(1);

struct QueueEntry : GcCandidate {
  ManifestId pinned_as = 0;
  std::vector<Discard> blocks;
  bool malformed = false;
  bool is_confirmed = false;  // in this round
};

QueueEntry queue_entry(const metadata::Doomed& doomed) {
  QueueEntry entry;
  entry.contents = doomed.manifest();
  entry.doomed_us = doomed.doomed_us();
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

metadata::FinishDoomed::Release release_of(const GcCandidate& entry) {
  metadata::FinishDoomed::Release release;
  release.set_contents(entry.contents);
  release.set_doomed_us(entry.doomed_us);
  release.set_keeps_trace(entry.keeps_trace);
  release.set_links_changed_at(entry.links_changed_at);
  return release;
}

WallMicros wall_span(Duration duration) { return static_cast<WallMicros>(duration / std::chrono::microseconds(1)); }

}  // namespace

struct Collector::Batch {
  metadata::GroupId group = 0;
  std::vector<QueueEntry> entries;  // ascending; until decide()
  std::size_t block_count = 0;
  // What decide() makes of them.
  std::vector<ManifestId> dead;
  std::vector<GcCandidate> living;
  // Of the dead, by distance and group. The farthest go first, so that the rest can still be found after a failure.
  std::map<std::pair<std::size_t, metadata::GroupId>, std::vector<ManifestId>, std::greater<>> traces;
  bool has_blocks = false;      // the dead have
  std::vector<Discard> blocks;  // of the dead; after sort_blocks(), as many blocks of any batch
  bool erased = false;          // `blocks` are
};

struct Collector::Round {
  std::vector<Batch> batches;
  std::size_t entries = 0, blocks = 0;
};

// One pass over the queues of this node's groups.
struct Collector::Pass {
  std::vector<metadata::GroupId> groups;
  std::size_t current = 0;  // of `groups`: its queue is being read
  ManifestId after = 0;     // everything up to here was read
  Duration grace{}, shared_grace{};
  bool skip_tried = false;  // entries that an earlier pass confirmed
  bool has_released = false, waits_for_older = false;
  bool has_held = false;  // confirmed entries wait for a reader or another group
  std::uint64_t erased = 0;
  std::int64_t lag_seconds = 0;
};

task<Result<std::uint64_t>> Collector::collect_groups(Context ctx) {
  std::uint64_t erased = 0;
  for (unsigned i = 0; i < kPassesMax; ++i) {
    Pass pass;
    pass.groups = own_groups();
    const auto view = core_.deps.placement.view();
    const bool lacks_drives = options_.tier == 0 && view->up_count() < view->drives.size();
    const TimePoint began = core_.deps.clock.now();
    pass.skip_tried = lacks_drives && began < retry_blocked_at_;
    const auto passed = co_await run_pass(ctx, pass);
    const TimePoint now = core_.deps.clock.now();
    if (!pass.skip_tried) retry_blocked_at_ = lacks_drives && passed ? now + kBlockedRetry : now;
    if (!passed || pass.has_held || !failures_.first()) {
      retry_blocked_at_ = std::min(retry_blocked_at_, now + std::max(kHeldRetry, 10 * (now - began)));
    }
    CO_CHECK(passed);
    erased += pass.erased;
    if (!pass.has_released || !pass.waits_for_older) break;
  }
  CO_CHECK(failures_.first());
  co_return erased;
}

task<Result<void>> Collector::run_pass(Context ctx, Pass& pass) {
  Round ready;
  while (!stopping() && !own_groups().empty()) {
    Round next;
    const std::uint64_t erased_before = pass.erased;
    std::vector<task<Result<void>>> stages;
    if (!ready.batches.empty()) stages.push_back(erase_round(ctx, pass, ready));
    if (pass.current < pass.groups.size()) stages.push_back(prepare_round(ctx, pass, next));
    if (stages.empty()) break;
    const auto results = co_await gather(std::move(stages));
    for (const Result<void>& result : results) {
      if (!result) co_return result.error();
    }
    if (!ready.batches.empty() || !next.batches.empty()) co_await follow_backlog(ctx, pass.erased - erased_before);
    ready = std::move(next);
  }
  lag_seconds_.set(pass.lag_seconds);
  co_return Result<void>();
}

// The collector's commands queue with those of clients, so its share of the commits is its share of the queue. It takes a larger
// share only while a long queue is not erased at least twice as fast as clients add to it.
task<void> Collector::follow_backlog(Context ctx, std::uint64_t erased) {
  const std::int64_t before = backlog_.value(), done = static_cast<std::int64_t>(erased);
  co_await read_backlog(ctx);
  const std::int64_t added = backlog_.value() + done - before;
  if (erased == 0) co_return;
  const bool falls_behind = erased > commands_at_once_ * options_.batch && 2 * added > done;
  commands_at_once_ =
      std::clamp(falls_behind ? 4 * commands_at_once_ : commands_at_once_ / 2, kCommandsAtOnceMin, kCommandsAtOnceMax);
}

task<void> Collector::read_round(Context ctx, Pass& pass, Round& round) {
  // In a cluster a read waits for the commits before it, so pages grow with the collector's share of those.
  const std::size_t page_size = std::min(commands_at_once_, kBatchesPerPageMax) * options_.batch;
  const Duration longest = is_full() ? kGraceWhenFull : Duration::max();
  pass.shared_grace = std::min(std::max(options_.grace, kSharedGraceMin), longest);
  pass.grace = std::min(options_.grace, longest);
  const auto own = own_groups();
  for (; pass.current < pass.groups.size(); ++pass.current, pass.after = 0) {
    const metadata::GroupId group = pass.groups[pass.current];
    while (!stopping() && !failures_.contains(group) && std::ranges::count(own, group) != 0) {
      const auto page = co_await core_.deps.metadata.doomed(ctx, group, pass.after, page_size);
      if (!page) failures_.add(group, page.error());
      if (!page || page->empty()) break;
      if (!take_page(pass, round, *page)) co_return;
    }
  }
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

bool Collector::take_page(Pass& pass, Round& round, const std::vector<metadata::Doomed>& page) {
  const auto fills = [this](std::size_t batches, std::size_t entries, std::size_t blocks) {
    return entries >= batches * options_.batch || blocks >= batches * options_.batch * kBlocksPerEntry;
  };
  const WallMicros now = core_.deps.clock.believed();
  const metadata::GroupId group = pass.groups[pass.current];
  for (const metadata::Doomed& doomed : page) {
    const Batch* const last = round.batches.empty() ? nullptr : &round.batches.back();
    const bool needs_batch = last == nullptr || last->group != group || fills(1, last->entries.size(), last->block_count);
    if (needs_batch && fills(options_.round_batches, round.entries, round.blocks)) return false;
    pass.after = doomed.manifest();
    // An entry that outlived its first attempt is most likely shared. It is not read again until that can be decided.
    const bool was_tried = doomed.confirmed() && table_.was_split();
    WallMicros since = doomed.doomed_us();
    if (since > now) since = now - std::min(now, wall_span(grace_timer_.waited(doomed, core_.deps.clock.now())));
    const WallMicros due = since + wall_span(was_tried ? pass.shared_grace : pass.grace);
    if (due > now || doomed.tier() != options_.tier || (doomed.tier() != 0 && is_held_in_tier(doomed))) continue;
    pass.lag_seconds = std::max(pass.lag_seconds, static_cast<std::int64_t>((now - due) / 1'000'000));
    if (pass.skip_tried && doomed.confirmed()) continue;
    Batch& batch = needs_batch ? round.batches.emplace_back() : round.batches.back();
    batch.group = group;
    batch.entries.push_back(queue_entry(doomed));
    batch.block_count += batch.entries.back().blocks.size();
    batch.entries.back().group = group;
    ++round.entries;
    round.blocks += batch.entries.back().blocks.size();
  }
  return true;
}

task<Result<void>> Collector::prepare_round(Context ctx, Pass& pass, Round& round) {
  co_await read_round(ctx, pass, round);
  lag_seconds_.set(std::max(lag_seconds_.value(), pass.lag_seconds));
  if (round.batches.empty()) co_return Result<void>();
  const BatchStep confirm_one = [this, ctx](Batch& batch) { return confirm(ctx, batch); };
  CO_CHECK(co_await for_each_batch(round, commands_at_once_, confirm_one));
  // Asked after the confirmation: from then on no new reader can find the manifests in their groups.
  CO_TRY(const auto pinned, co_await pinned_elsewhere(ctx));
  CO_CHECK(co_await judge_round(ctx, pass, round));
  for (Batch& batch : round.batches) decide(pass, batch, pinned);
  co_return Result<void>();
}

task<Result<void>> Collector::confirm(Context ctx, Batch& batch) {
  if (planted(Bug::collect_unconfirmed)) {
    for (QueueEntry& entry : batch.entries) entry.is_confirmed = true;
    co_return Result<void>();
  }
  metadata::Command command;
  command.set_group(batch.group);
  for (const QueueEntry& entry : batch.entries) command.mutable_confirm_doomed()->add_manifests(entry.contents);
  CO_TRY(auto result, co_await core_.deps.metadata.commit(ctx, std::move(command)));
  if (result.outcome() != metadata::APPLIED) co_return Error(Errc::unavailable, "it cannot confirm its GC entries now");
  std::sort(result.mutable_confirmed()->begin(), result.mutable_confirmed()->end());
  for (QueueEntry& entry : batch.entries) {
    entry.is_confirmed = std::ranges::binary_search(result.confirmed(), entry.contents);
    if (!entry.is_confirmed) entry.verdict = GcVerdict::release;
  }
  co_return Result<void>();
}

task<Result<void>> Collector::judge_round(Context ctx, const Pass& pass, Round& round) {
  std::vector<GcCandidate*> confirmed;
  for (Batch& batch : round.batches) {
    for (QueueEntry& entry : batch.entries) {
      if (entry.is_confirmed) confirmed.push_back(&entry);
    }
  }
  CO_TRY(const auto table, co_await GroupTable::read(ctx, core_.deps.metadata));
  const WallMicros now = core_.deps.clock.believed(), due = now - std::min(now, wall_span(pass.shared_grace));
  const auto is_stopping = [this] { return stopping(); };
  const WallMicros moved_due = now - std::min(now, wall_span(options_.moved_grace));
  const HolderSearchNeeds needs{core_.deps.metadata, table, failures_, due, moved_due, options_.batch, is_stopping};
  co_return co_await find_holders(ctx, needs, std::move(confirmed));
}

void Collector::decide(Pass& pass, Batch& batch, const std::vector<ManifestId>& pinned_elsewhere) {
  const auto pinned = [&](ManifestId id) {
    return core_.pins.pinned(id) || std::binary_search(pinned_elsewhere.begin(), pinned_elsewhere.end(), id);
  };
  for (const QueueEntry& entry : std::exchange(batch.entries, {})) {
    if (entry.verdict == GcVerdict::release) batch.living.push_back(entry);
    if (entry.verdict == GcVerdict::older_first) pass.waits_for_older = true;
    if (entry.verdict == GcVerdict::undecided) postponed_.add();
    pass.has_held |= entry.verdict == GcVerdict::undecided || entry.verdict == GcVerdict::older_first;
    if (entry.verdict != GcVerdict::erase) continue;
    // Readers of blocks that were replaced have pinned the manifest that had them.
    const bool read = pinned(entry.contents) || (entry.pinned_as != 0 && pinned(entry.pinned_as));
    if (read && !planted(Bug::collect_pinned)) {
      postponed_.add();
      pass.has_held = true;
    } else if (entry.malformed) {
      LOG(error, "gc", "skipping a malformed garbage collection entry", field("manifest", entry.contents));
    } else {
      batch.dead.push_back(entry.contents);
      for (std::size_t i = 0; i < entry.traces.size(); ++i) batch.traces[{i, entry.traces[i]}].push_back(entry.contents);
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
  const auto erase_one = [&](std::size_t i) { return erase_batch(ctx, round.batches[i]); };
  CO_CHECK(co_await for_each_index(round.batches.size(), kErasesAtOnce, erase_one));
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
  if (stopping() || own_groups().empty()) co_return Result<void>();
  batch.erased = co_await erase(ctx, std::move(batch.blocks));
  co_return Result<void>();
}

// The entries whose traces remain stay in the queue, so that the next pass finds the traces again.
task<void> Collector::erase_traces(Context ctx, Batch& batch) {
  for (auto& [place, ids] : batch.traces) {
    const metadata::GroupId group = place.second;
    std::erase_if(ids, [&](ManifestId id) { return !std::ranges::binary_search(batch.dead, id); });
    if (!ids.empty() && !failures_.contains(group)) {
      metadata::Command command;
      command.mutable_finish_doomed()->mutable_erased()->Add(ids.begin(), ids.end());
      const auto done = co_await repeat_in(ctx, group, std::move(command));
      if (done) continue;
      failures_.add(group, done.error());
    }
    std::erase_if(batch.dead, [&](ManifestId id) { return std::ranges::binary_search(ids, id); });
  }
}

task<Result<void>> Collector::finish_batch(Context ctx, Pass& pass, Batch& batch) {
  if (!batch.erased) batch.dead.clear();
  co_await erase_traces(ctx, batch);
  if (!batch.living.empty()) {
    // Asked at the last moment, and after the entries were read: an entry that exists during an orphan scan stays until its end.
    CO_TRY(const bool sought, co_await orphans_are_sought(ctx));
    if (sought || own_groups().empty()) batch.living.clear();
  }
  if (batch.dead.empty() && batch.living.empty()) co_return Result<void>();
  metadata::Command command;
  metadata::FinishDoomed& finish = *command.mutable_finish_doomed();
  finish.mutable_erased()->Add(batch.dead.begin(), batch.dead.end());
  for (const GcCandidate& entry : batch.living) *finish.add_released() = release_of(entry);
  CO_CHECK(co_await repeat_in(ctx, batch.group, std::move(command)));
  erased_entries_.add(batch.dead.size());
  pass.erased += batch.dead.size();
  pass.has_released = pass.has_released || !batch.living.empty();
  co_return Result<void>();
}

task<Result<void>> Collector::for_each_batch(Round& round, std::size_t at_once, BatchStep step) {
  const auto attempt = [&](std::size_t i) -> task<Result<void>> {
    if (stopping()) co_return Error(Errc::cancelled, "garbage collection is stopping");
    Batch& batch = round.batches[i];
    if (failures_.contains(batch.group)) co_return Result<void>();
    const auto done = co_await step(batch);
    if (!done) failures_.add(batch.group, done.error());
    co_return Result<void>();
  };
  co_return co_await for_each_index(round.batches.size(), at_once, attempt);
}

}  // namespace gabion::gateway::data
