// BlockWrite brings the shards of one sealed block onto drives, all at once, and knows when the block is safe. It lives
// on the executor of its writer; its tasks keep it alive, and the shards' memory, until the last drive has answered.
// While the block is not safe, a shard whose drive takes too long goes to another drive as well, and to the next when that one is
// late too, each time after twice the wait: what hangs is asked once, and drives that are merely busy are not flooded.
// A drive that is known to be slow gets no shard, unless the block cannot be made safe without it.
// A block is not safe if full domains keep it from meeting the survival rule.
// A drive that knows a newer ring refuses its shard: the block then waits for that ring, once, and puts the shards that are
// not stored yet where it says. Those that are stored stay where they are, to be moved like all others.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "gateway/data/core.h"

namespace gabion::gateway::data {

class BlockWrite : public std::enable_shared_from_this<BlockWrite> {
 public:
  // `shards` has layout.shards() slices. The writes begin at once. `next`: a block that the caller will start without waiting
  // for this one, so that a drive which gets a shard of both may sync them together.
  static std::shared_ptr<BlockWrite> start(Core& core, Context ctx, const Executor& executor, const BlockRef& block,
                                           std::vector<Bytes> shards, std::optional<BlockRef> next = std::nullopt);
  BlockWrite(Core& core, Context ctx, const Executor& executor, const BlockRef& block, std::vector<Bytes> shards);

  // Returns when all shards are written, or when the block is safe and the rest is late. Gives the shards that are not at
  // home, or may be elsewhere as well. exhausted: full drives; unavailable: too few drives that work, or answer; deadline.
  task<Result<std::vector<unsigned>>> wait();
  const BlockRef& block() const { return block_; }
  // Of the oldest ring by which a shard was placed: none of the block was stored before that ring was made.
  std::uint64_t ring_epoch() const { return begun_by_; }
  // Writes that have not been answered yet.
  unsigned pending() const;
  // The block will never be committed. Its removal is queued once no write is under way any more.
  void abandon();

 private:
  struct Shard {
    Bytes bytes;
    unsigned pending = 0;                // attempts under way
    std::optional<std::size_t> placed;
    std::optional<DriveId> asked;        // the last one, until it has answered or is late
    TimePoint late_at;                   // when it is
    Duration patience;                   // with the next one
    bool elsewhere = false;              // a drive that is not its home may have it
    bool detour = false;                 // its home is slow, and was not asked
  };
  using SharedView = std::shared_ptr<const Placement::View>;
  static task<void> put_shard(std::shared_ptr<BlockWrite> self, unsigned index, SharedView view, std::size_t drive);
  void begin();
  // False if too few drives would be left.
  bool avoid_slow_drives();
  // False if none was avoided.
  bool send_to_slow_homes();
  void try_next(unsigned index);
  std::optional<std::size_t> assign(unsigned index);
  void send(unsigned index, std::size_t drive);
  void put_done(unsigned index, const SharedView& view, std::size_t drive, const Result<void>& result);
  void put_failed(unsigned index, std::optional<std::size_t> drive, const Error& error);
  // Shards whose drives are late go to others as well. Gives when the next ones will be.
  TimePoint pass_over_late(TimePoint now);
  // The next look at the placement shows a newer ring: true when the block goes on by it.
  bool follow_ring();
  bool safe() const;
  // Those that keep the block from meeting the rule: see ring/full_domains.h.
  std::vector<std::string> full_domains() const;
  void wake_at(TimePoint when);
  Error refusal() const;
  std::vector<unsigned> not_at_home() const;

  Core& core_;
  const Context ctx_;
  const Executor executor_;
  const BlockRef block_;
  std::optional<BlockRef> next_;
  const BlockLayout layout_;
  SharedView view_;
  const std::uint64_t begun_by_;
  const TimePoint started_;
  Targets targets_;
  std::vector<Shard> shards_;
  std::set<DriveId> late_, full_;
  std::shared_ptr<Event> changed_ = std::make_shared<Event>();
  TimePoint alarm_ = TimePoint::min();
  bool full_drives_ = false;
  std::optional<Error> out_of_space_;  // names one of them
  bool stale_ = false;     // a drive knows a newer ring
  TimePoint ring_late_;    // by then that ring must be here
  bool followed_ = false;  // and the block went on by it
  bool abandoned_ = false;
};

}  // namespace gabion::gateway::data
