// BlockReader reads one open placeholder. It fetches the blocks that the cache lacks, and further ones while the reads are
// sequential. Blocks for which the cache has no room pass through memory. Thread-safe; it calls nothing outside under its mutex.
#pragma once

#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "client/sync/mount/block_sums.h"
#include "client/sync/source.h"

namespace gabion::sync::mount {

// A caller that may wait for the server. Calls that get none fail with Errc::would_block instead.
struct Waiter {
  std::string program = "gabion-sync";
  std::function<bool()> is_cancelled = [] { return false; };
};

// Runs a task, on any thread.
using Spawn = std::function<void(std::function<void()>)>;

class BlockReader : public std::enable_shared_from_this<BlockReader> {
 public:
  struct Supply {
    Fetcher& fetcher;
    const Spawn& spawn;
    std::function<Result<Source>()> source;
    // Whether the cache takes these bytes, which have begun to arrive. With `must_store`, its limit does not apply.
    std::function<Result<bool>(std::uint64_t bytes, bool must_store)> admit;
  };

  BlockReader(BlockFile file, Supply supply) : supply_(std::move(supply)), file_(std::move(file)) {}

  // The range is inside the file.
  Result<> read(std::uint64_t offset, MutableBytes out, const Waiter* waiter);
  // Returns when the file has every block.
  Result<> complete(const Waiter& waiter, BlockSums& sums);
  // The file is not touched afterwards, and calls fail with Errc::cancelled. Returns whether its blocks are worth keeping.
  bool retire();

 private:
  using Lock = std::unique_lock<std::mutex>;
  // Consecutive blocks that one request fetches.
  struct Run {
    std::uint64_t next = 0;
    std::uint64_t end = 0;
    bool must_store = false;
    bool has_room = false;
    std::optional<Error> error = {};
  };

  Result<> obtain(Lock& lock, std::uint64_t block, MutableBytes out, const Waiter* waiter, bool must_store);
  bool load(std::uint64_t block, MutableBytes out, bool must_store);
  bool is_missing(std::uint64_t block, bool must_store) const;
  std::shared_ptr<Run> run_with(std::uint64_t block) const;
  std::shared_ptr<Run> start_run(Lock& lock, std::uint64_t first, std::uint64_t count, bool must_store);
  void read_ahead(Lock& lock, std::uint64_t block, bool must_store);
  Result<> fetch(Run& run);
  Result<> deliver(Run& run, std::string_view etag, ByteView bytes);

  const Supply supply_;
  std::mutex mutex_;
  std::condition_variable arrival_;
  BlockFile file_;
  std::vector<std::shared_ptr<Run>> runs_;
  std::deque<std::pair<std::uint64_t, std::vector<std::byte>>> passing_;  // blocks in memory, the oldest first
  std::uint64_t position_ = 0;                                            // the block that was read last
  std::uint64_t streak_ = 0;                                              // blocks that were read in sequence
  std::uint64_t ahead_ = 0;                                               // where read-ahead continues
  bool lacks_room_ = false;
  bool has_other_etag_ = false;
  bool is_retired_ = false;
};

}  // namespace gabion::sync::mount
