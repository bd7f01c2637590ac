#include "maintenance/rebalance/reencode.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/log.h"
#include "gateway/data/block_reads.h"
#include "gateway/data/data_store.h"
#include "maintenance/blocks/block_rewrite.h"
#include "maintenance/blocks/coding.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kBlocksReencodedPerPage = 256;
constexpr std::uint64_t kRoomTakenAtOnce = 256 * MiB;  // clients write too
constexpr Duration kProtectBackoffMax = std::chrono::minutes(5);

Error reencoding_interrupted() { return {Errc::cancelled, "the job was interrupted"}; }

template <class Stored>  // Manifest, Doomed
bool is_wide(const Core& core, const Stored& stored) {
  return stored.data_shards() + stored.parity_shards() > core.profile(stored.storage_class()).total();
}

}  // namespace

Reencoder::Reencoder(BlockStore& store, ReencodeOptions options)
    : Periodic(store.core().deps.clock, {"reencode", "re-encoding interrupted, will retry", options.retry}),
      core_(store.core()),
      options_(options) {}

void Reencoder::assign(std::optional<Assignment> assignment) {
  if (work_.assign(std::move(assignment))) wake();
}

void Reencoder::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_reencode_blocks_total", "Blocks re-encoded for a smaller k+m.", "", blocks_);
  registry.add("gabion_reencode_bytes_total", "Plaintext bytes of re-encoded blocks.", "", bytes_);
  registry.add("gabion_reencode_failures_total", "Failed attempts to re-encode a manifest's blocks.", "", failures_);
  registry.add("gabion_reencode_doubtful_blocks_total", "Re-encoded blocks whose commit had an unknown outcome.", "",
               in_doubt_);
}

bool Reencoder::goes_on(const Assignment& begun) const {
  const auto now = work_.current();
  return !stopping() && now && !now->paused && now->continues(begun);
}

task<Result<void>> Reencoder::step(Context ctx) {
  const auto begun = work_.current();
  if (!begun || begun->paused || progress().finished) co_return skipped();
  if (core_.deps.placement.view()->epoch() < begun->epoch) co_return skipped();  // the class has not come yet
  if (!retry_ || retry_->of != *begun) retry_ = Retry{*begun, Backoff(options_.retry, kProtectBackoffMax)};
  if (core_.deps.clock.now() < retry_->at) co_return skipped();
  const std::uint64_t done_before = progress().blocks_done;
  auto work = begun->protects ? protect(ctx, *begun) : carry_out(ctx, *begun);
  const auto done = co_await std::move(work);
  if (done || !goes_on(*begun)) co_return done ? done : skipped();
  const TimePoint now = core_.deps.clock.now();
  if (progress().blocks_done != done_before) retry_->backoff.reset();
  if (begun->protects || done.error().code == Errc::exhausted) retry_->at = now + retry_->backoff.next(now);
  co_return done.error().within(fmt::format("job {}", begun->job));
}

task<Result<void>> Reencoder::count(Context ctx, Assignment begun) {
  const std::uint64_t moved = progress().bytes_moved;
  work_.edit()->bytes_total = moved;
  CO_TRY(const std::uint64_t total, co_await walk(ctx, begun, Walk::count));
  const auto progress = work_.edit();
  if (progress->job == begun.job && progress->share == begun.share) progress->blocks_total = progress->blocks_done + total;
  co_return Result<void>();
}

task<Result<void>> Reencoder::protect(Context ctx, Assignment begun) {
  CO_CHECK(co_await count(ctx, begun));
  retriable_failures_ = 0;
  CO_TRY(const std::uint64_t failed, co_await walk(ctx, begun, Walk::recode));
  if (!goes_on(begun)) co_return reencoding_interrupted();
  const auto progress = work_.edit();
  if (progress->job != begun.job || progress->share != begun.share) co_return reencoding_interrupted();
  progress->failed_blocks = failed;
  if (retriable_failures_ != 0) co_return Error(Errc::unavailable, "some blocks cannot be re-encoded now");
  progress->finished = true;
  co_return Result<void>();
}

task<Result<void>> Reencoder::carry_out(Context ctx, Assignment begun) {
  CO_CHECK(co_await count(ctx, begun));
  for (;;) {
    CO_TRY(const std::uint64_t failed, co_await walk(ctx, begun, Walk::recode));
    CO_TRY(const std::uint64_t left, co_await walk(ctx, begun, Walk::last));
    if (!goes_on(begun)) co_return reencoding_interrupted();
    {
      const auto progress = work_.edit();
      if (progress->job != begun.job || progress->share != begun.share) co_return reencoding_interrupted();
      progress->failed_blocks = failed;
      progress->finished = left == 0;
    }
    if (left == 0) co_return Result<void>();
    co_await core_.deps.clock.sleep(options_.retry);
  }
}

// What is under a destroyed key is garbage that still has a name.
bool Reencoder::is_due(const Assignment& job, const metadata::Manifest& manifest) {
  if (manifest.blocks_size() == 0 || manifest.tier() != 0 || core_.deps.keys.is_destroyed(manifest.wrapped_key())) return false;
  if (!job.protects) return is_wide(core_, manifest);
  const auto view = core_.deps.placement.view();
  if (std::exchange(judged_by_, view->epoch()) != view->epoch()) underprotected_.clear();
  const Coding stored = coding_of(manifest);
  const erasure::Profile wanted = core_.profile(manifest.storage_class(), *view);
  if (is_wasteful(stored, wanted)) return true;
  const std::array<unsigned, 7> key{stored.profile.data, stored.profile.parity, stored.copies, stored.oversized,
                                    wanted.data,         wanted.parity,         view->rule};
  const auto [verdict, is_new] = underprotected_.try_emplace(key, false);
  if (is_new) verdict->second = is_underprotected(*view->ring, stored, wanted, view->rule);
  return verdict->second;
}

task<Result<std::uint64_t>> Reencoder::walk(Context ctx, Assignment begun, Walk what) {
  const WallMicros since = core_.deps.clock.wall();
  std::uint64_t sum = 0;
  std::set<metadata::GroupId> seen;
  for (bool more = true; more;) {
    more = false;
    CO_TRY(const auto groups, co_await core_.deps.metadata.groups(ctx));
    for (const metadata::GroupId group : groups) {
      if (!seen.insert(group).second) continue;
      more = true;
      CO_TRY(const std::uint64_t found, co_await walk_group(ctx, begun, what, group, since));
      sum += found;
    }
  }
  co_return sum;
}

task<Result<std::uint64_t>> Reencoder::walk_group(Context ctx, Assignment begun, Walk what, metadata::GroupId group,
                                                   WallMicros since) {
  std::uint64_t sum = 0;
  for (metadata::ManifestId last = 0;;) {
    if (!goes_on(begun)) co_return reencoding_interrupted();
    CO_TRY(const auto page, co_await core_.deps.metadata.manifests(ctx, group, last, kBlocksReencodedPerPage));
    if (page.empty()) break;
    last = page.back().id;
    std::vector<Item> items;
    for (const auto& entry : page) {
      if (!begun.share.owns_number(entry.id) || !is_due(begun, entry.manifest)) continue;
      items.push_back({group, entry.id, static_cast<std::uint64_t>(entry.manifest.blocks_size())});
      if (what != Walk::recode) sum += items.back().blocks;
      if (what != Walk::count) continue;
      for (const metadata::Block& block : entry.manifest.blocks()) work_.edit()->bytes_total += block.length();
    }
    if (what != Walk::recode) continue;
    CO_TRY(const std::uint64_t failed, co_await recode_all(ctx, begun, std::move(items)));
    sum += failed;
  }
  if (what != Walk::last) co_return sum;
  CO_TRY(const std::uint64_t deleted, co_await deleted_since(ctx, begun, group, since));
  co_return sum + deleted;
}

task<Result<std::uint64_t>> Reencoder::deleted_since(Context ctx, Assignment begun, metadata::GroupId group, WallMicros since) {
  std::uint64_t sum = 0;
  for (metadata::ManifestId last = 0;;) {
    if (!goes_on(begun)) co_return reencoding_interrupted();
    CO_TRY(const auto page, co_await core_.deps.metadata.doomed(ctx, group, last, kBlocksReencodedPerPage));
    if (page.empty()) co_return sum;
    last = page.back().manifest();
    for (const metadata::Doomed& entry : page) {
      if (is_wide(core_, entry) && entry.doomed_us() >= since && begun.share.owns_number(entry.manifest())) {
        sum += static_cast<std::uint64_t>(entry.blocks_size());
      }
    }
  }
}

// An operator is waiting for a job that narrows, so that one needs room only on as many drives as a block has shards.
task<Result<void>> Reencoder::take_room(Context ctx, Assignment begun, std::uint64_t bytes) {
  if (room_ <= bytes) {
    room_ = 0;
    const std::size_t enough = begun.protects ? SIZE_MAX : core_.profile().total();
    CO_TRY(const std::uint64_t spare, co_await check_free_space(core_, ctx, enough));
    room_ = std::min(spare / begun.share.count, kRoomTakenAtOnce);
  }
  room_ -= std::min(room_, bytes);
  co_return Result<void>();
}

task<Result<std::uint64_t>> Reencoder::recode_all(Context ctx, Assignment begun, std::vector<Item> items) {
  std::uint64_t failed = 0;
  room_ = 0;
  for (std::size_t next = 0; next < items.size() && goes_on(begun);) {
    CO_CHECK(co_await take_room(ctx, begun, 0));
    std::vector<task<std::uint64_t>> work;
    for (; next < items.size() && work.size() < options_.manifests_at_once; ++next) {
      work.push_back(recode_one(ctx, begun, items[next]));
    }
    for (const std::uint64_t blocks : co_await gather(std::move(work))) failed += blocks;
  }
  co_return failed;
}

task<std::uint64_t> Reencoder::recode_one(Context ctx, Assignment begun, Item item) {
  const auto done = co_await recode(ctx, begun, item);
  if (done) co_return std::uint64_t{0};
  const bool lost = done.error().code == Errc::corrupt;
  if (!lost) ++retriable_failures_;
  if (!goes_on(begun)) co_return item.blocks;
  failures_.add();
  LOG(warn, "reencode", lost ? "blocks that are beyond repair cannot be re-encoded" : "cannot re-encode blocks, will retry",
      field("manifest", item.manifest), field("error", done.error().message));
  co_return item.blocks;
}

task<Result<void>> Reencoder::recode(Context ctx, Assignment begun, Item item) {
  // Pinned before it is looked up: the blocks stay while they are read.
  const Pins::Pin pin = core_.pins.pin(item.manifest);
  auto manifest = co_await core_.deps.metadata.manifest(ctx, item.group, item.manifest);
  if (!manifest && manifest.error().code == Errc::not_found) co_return Result<void>();  // deleted meanwhile
  if (!manifest) co_return manifest.error();
  const auto view = core_.deps.placement.view();
  if (!is_due(begun, *manifest)) co_return Result<void>();
  const int blocks = manifest->blocks_size();
  CO_TRY(const auto open, co_await open_manifest(core_, ctx, item.manifest, std::move(*manifest)));
  BlockRewrite attempt(core_, *view, open->manifest.storage_class());
  for (int i = 0; i < blocks; ++i) {
    if (!goes_on(begun)) co_return reencoding_interrupted();
    CO_TRY(const BlockRef block, block_ref(open->manifest, item.manifest, i));
    co_await core_.pace.take(block.length, begun.protects ? Pace::Work::urgent : Pace::Work::routine);
    CO_CHECK(co_await take_room(ctx, begun, block.length));
    CO_CHECK(co_await attempt.add(ctx, open, block));
    bytes_.add(block.length);
    const auto progress = work_.edit();
    if (progress->job == begun.job) progress->bytes_moved += block.length;
  }
  const auto committed = co_await attempt.commit(ctx, item.group, *open);
  if (!committed && attempt.is_kept()) in_doubt_.add(item.blocks);
  CO_CHECK(committed);
  blocks_.add(static_cast<std::uint64_t>(blocks));
  const auto progress = work_.edit();
  if (progress->job == begun.job && progress->share == begun.share) progress->blocks_done += static_cast<std::uint64_t>(blocks);
  co_return Result<void>();
}

}  // namespace gabion::gateway::data
