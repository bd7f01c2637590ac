// A download from distant nodes uses the nearby shards of each block, parity too, and requests only the missing ones, long before
// their turn. Nearby shards are read when their block is reached, and decoded piece by piece, so that little waits in memory.
// See docs/design/round-trips.md. Both classes live on the executor of their download.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <vector>

#include "gateway/data/shard_fetch.h"

namespace gabion::gateway::data {

// The k shards from which one block is read, and their bytes. Its tasks keep it alive.
class PrefetchedBlock : public std::enable_shared_from_this<PrefetchedBlock> {
 public:
  struct Shard {
    unsigned index = 0;
    DriveId drive;
    chunkserver::ShardStore* store = nullptr;
    bool is_distant = false;
    bool is_requested = false;
  };

  enum class Which { nearby, distant };

  explicit PrefetchedBlock(std::vector<Shard> shards) : shards_(std::move(shards)) {}
  // False: there is no memory to spare, and nothing was requested.
  bool request(Core& core, Context ctx, const Executor& executor, const BlockRef& block, Which which);

  std::size_t bytes() const { return lease_.bytes(); }
  // nullptr: the shard on this drive was not chosen.
  const Shard* find(unsigned index, const DriveId& drive) const;
  // Waits for a range of a requested shard. The caller verifies the bytes. nullopt: they could not be read.
  task<std::optional<Bytes>> read(ShardRange range);

 private:
  // One request to a drive.
  struct Part {
    std::optional<Result<Bytes>> result;
    std::vector<Event*> waiters;
  };
  static task<void> fetch(std::shared_ptr<PrefetchedBlock> self, Context ctx, chunkserver::ShardStore* store, BlockId block,
                          ShardRange range);

  std::vector<Shard> shards_;
  MemoryBudget::Lease lease_;
  std::map<std::pair<unsigned, std::size_t>, Part> parts_;  // by shard and offset
};

class Prefetcher {
 public:
  // Whether a download of so many bytes can gain from one.
  static bool is_useful(const Core& core, const Context& ctx, std::uint64_t length);

  Prefetcher(Core& core, Context ctx, std::shared_ptr<const AvoidedDrives> avoided)
      : core_(core), ctx_(ctx), avoided_(std::move(avoided)) {}
  // Announces the next range of the download. Only whole blocks are prefetched.
  void add(const metadata::Manifest& manifest, metadata::ManifestId id, std::uint64_t offset, std::uint64_t length);
  // The download has reached this block. nullptr: it is read from its data shards.
  std::shared_ptr<PrefetchedBlock> enter(const Executor& executor, const BlockRef& block);

 private:
  struct Upcoming {
    BlockRef block;
    std::shared_ptr<PrefetchedBlock> prefetched;
  };
  using NodeLoads = std::map<std::size_t, unsigned>;  // shards requested, by failure domain

  std::vector<PrefetchedBlock::Shard> choose(const BlockRef& block, NodeLoads& loads) const;
  void fill(const Executor& executor, std::size_t window);

  Core& core_;
  const Context ctx_;
  const std::shared_ptr<const AvoidedDrives> avoided_;
  std::deque<Upcoming> upcoming_;
  std::size_t decided_ = 0;  // of the first of them
  NodeLoads loads_;
  TimePoint entered_at_;
  std::size_t entered_bytes_ = 0;  // of the previous block
};

}  // namespace gabion::gateway::data
