#include "gateway/data/prefetch.h"

#include <algorithm>

#include "common/round_trip.h"

namespace gabion::gateway::data {
namespace {

// Small enough to spread a shard over several connections.
constexpr std::size_t kPrefetchPart = 16 * kSealedSegmentBytes;
constexpr std::size_t kPrefetchedBlockMin = MiB;
// A download looks as far ahead as its client gets in this time, and at most so far.
constexpr std::chrono::duration<double> kPrefetchTime = std::chrono::seconds(1);
constexpr std::size_t kPrefetchWindowMax = 8 * kBlockBytes;
// Of distant shards, for one download.
constexpr std::size_t kPrefetchedMax = 32 * MiB;
// Nothing is prefetched while all requests together hold this much.
constexpr std::size_t kPrefetchMemoryLimit = 128 * MiB;

}  // namespace

bool PrefetchedBlock::request(Core& core, Context ctx, const Executor& executor, const BlockRef& block, Which which) {
  const std::size_t size = BlockLayout(block).shard_bytes();
  const bool distant = which == Which::distant;
  const std::size_t needed = size * static_cast<std::size_t>(std::ranges::count(shards_, distant, &Shard::is_distant));
  if (needed == 0) return true;
  MemoryBudget& memory = core.deps.memory;
  if (memory.used() + needed > std::min(kPrefetchMemoryLimit, memory.capacity() / 3)) return false;
  auto lease = memory.try_acquire(ctx, needed);
  if (!lease) return false;
  lease_.absorb(std::move(*lease));
  for (Shard& shard : shards_) {
    if (shard.is_distant != distant) continue;
    shard.is_requested = true;
    ctx.caller_verifies = shard.index < BlockLayout(block).needed();  // as in ShardFetch::context_for()
    for (std::size_t begin = 0; begin < size; begin += kPrefetchPart) {
      const ShardRange range{shard.index, static_cast<std::uint32_t>(begin),
                             static_cast<std::uint32_t>(std::min(size, begin + kPrefetchPart))};
      Part& part = parts_[{shard.index, begin}];
      if (!spawn(executor, core.gate, "prefetch shard", fetch(shared_from_this(), ctx, shard.store, block.id, range))) {
        part.result = Error(Errc::cancelled, "the data store is closing");
      }
    }
  }
  return true;
}

task<void> PrefetchedBlock::fetch(std::shared_ptr<PrefetchedBlock> self, Context ctx, chunkserver::ShardStore* store,
                                  BlockId block, ShardRange range) {
  const chunkserver::ShardKey key{block, static_cast<std::uint8_t>(range.shard)};
  Part& part = self->parts_.at({range.shard, range.begin});
  part.result = co_await store->read(ctx, key, range.begin, range.end - range.begin);
  for (Event* waiter : std::exchange(part.waiters, {})) waiter->set();
}

const PrefetchedBlock::Shard* PrefetchedBlock::find(unsigned index, const DriveId& drive) const {
  const auto found = std::ranges::find(shards_, index, &Shard::index);
  return found != shards_.end() && found->drive == drive ? &*found : nullptr;
}

task<std::optional<Bytes>> PrefetchedBlock::read(ShardRange range) {
  std::vector<Bytes> slices;
  for (std::size_t at = range.begin; at < range.end; at += slices.back().size()) {
    const std::size_t skip = at % kPrefetchPart, length = std::min(kPrefetchPart - skip, range.end - at);
    Part& part = parts_.at({range.shard, at - skip});
    if (!part.result) {
      Event arrived;
      part.waiters.push_back(&arrived);
      co_await arrived.wait();
    }
    const Result<Bytes>& result = *part.result;
    if (!result || result->size() < skip + length) co_return std::nullopt;
    slices.push_back(result->slice(skip, length));
  }
  if (slices.size() == 1) co_return slices.front();
  const Buffer joined(range.end - range.begin);
  std::byte* to = joined.data();
  for (const Bytes& slice : slices) to = std::ranges::copy(slice.view(), to).out;
  co_return Bytes(joined);
}

bool Prefetcher::is_useful(const Core& core, const Context& ctx, std::uint64_t length) {
  if (length < kPrefetchedBlockMin || ctx.priority != Priority::interactive) return false;
  const auto view = core.deps.placement.view();
  return std::ranges::any_of(view->drives, [](const Placement::Member& drive) {
    return drive.state == DriveState::up && drive.store->round_trip() >= kDistantRoundTrip;
  });
}

void Prefetcher::add(const metadata::Manifest& manifest, metadata::ManifestId id, std::uint64_t offset, std::uint64_t length) {
  if (manifest.tier() != 0 || !check_manifest(manifest)) return;  // the reader reports the damage
  std::uint64_t begin = 0;
  for (int i = 0; i < manifest.blocks_size(); begin += manifest.blocks(i++).length()) {
    if (begin < offset) continue;
    const auto block = block_ref(manifest, id, i);
    if (!block || begin - offset + block->length > length) return;
    if (!block->copies && block->length >= kPrefetchedBlockMin) upcoming_.push_back({*block, nullptr});
  }
}

// Nearby shards first. Distant nodes share the rest in inverse proportion to their round trips, as their connections do.
// Empty if fewer than k shards are known to be at home on healthy drives.
std::vector<PrefetchedBlock::Shard> Prefetcher::choose(const BlockRef& block, NodeLoads& loads) const {
  struct Candidate {
    PrefetchedBlock::Shard shard;
    std::size_t node;
    Duration round_trip;
  };
  const auto view = core_.deps.placement.view();
  const BlockLayout layout(block);
  std::vector<Candidate> candidates;
  for (unsigned i = 0; i < layout.shards(); ++i) {
    const auto home = view->home(block, i);
    if (!home || !view->up(*home) || view->slow(*home) || !view->former_homes(block, i).empty()) continue;
    const Placement::Member& drive = view->drives[*home];
    if (avoided_->contains(drive.id)) continue;
    const Duration round_trip = drive.store->round_trip();
    const std::size_t node = view->domains.of(*home, ring::kNodeHeight);
    candidates.push_back({{i, drive.id, drive.store, round_trip >= kDistantRoundTrip}, node, round_trip});
  }
  if (candidates.size() < layout.needed()) return {};
  const auto cost = [&](const Candidate& candidate) -> Duration {
    const unsigned weight = candidate.shard.index < layout.needed() ? 2 : 3;  // parity must be decoded
    return candidate.shard.is_distant ? candidate.round_trip * (2 * loads[candidate.node] + weight) : Duration::zero();
  };
  std::vector<PrefetchedBlock::Shard> chosen;
  while (chosen.size() < layout.needed()) {
    const auto best = std::ranges::min_element(candidates, {}, cost);
    if (best->shard.is_distant) ++loads[best->node];
    chosen.push_back(best->shard);
    candidates.erase(best);
  }
  return chosen;
}

void Prefetcher::fill(const Executor& executor, std::size_t window) {
  std::size_t covered = 0, held = 0;
  for (std::size_t i = 0; i < upcoming_.size() && covered < window && held < kPrefetchedMax; ++i) {
    auto& [block, prefetched] = upcoming_[i];
    if (i == decided_) {
      NodeLoads loads = loads_;
      if (auto shards = choose(block, loads); !shards.empty()) {
        auto chosen = std::make_shared<PrefetchedBlock>(std::move(shards));
        if (!chosen->request(core_, ctx_, executor, block, PrefetchedBlock::Which::distant)) return;
        prefetched = std::move(chosen);
      }
      ++decided_;
      loads_ = std::move(loads);
    }
    covered += block.length;
    if (prefetched) held += prefetched->bytes();
  }
}

std::shared_ptr<PrefetchedBlock> Prefetcher::enter(const Executor& executor, const BlockRef& block) {
  const TimePoint now = core_.deps.clock.now();
  auto ahead = static_cast<double>(kPrefetchWindowMax);
  if (entered_bytes_ != 0 && now > entered_at_) {
    ahead = std::min(ahead, static_cast<double>(entered_bytes_) * (kPrefetchTime / (now - entered_at_)));
  }
  entered_at_ = now;
  entered_bytes_ = block.length;
  fill(executor, block.length + static_cast<std::size_t>(ahead));
  if (upcoming_.empty() || upcoming_.front().block.id != block.id) return nullptr;
  auto prefetched = std::move(upcoming_.front().prefetched);
  upcoming_.pop_front();
  if (decided_ != 0) --decided_;
  // Without the memory for this, each piece reads its own range of them.
  if (prefetched) prefetched->request(core_, ctx_, executor, block, PrefetchedBlock::Which::nearby);
  return prefetched;
}

}  // namespace gabion::gateway::data
