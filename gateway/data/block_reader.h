// BlockReader is the Reader of one range of a manifest: it fetches, verifies and decrypts a piece at a time, a few pieces
// ahead of the one being sent, as memory allows. Pieces that come without waiting, from the page cache, are not read ahead, so
// that they are still in the processor's cache when they are sent. Belongs to one task. What it reads stays pinned until it,
// and the last fetch it began, have ended.
// For a client that is faster than the drives, the window grows with the latency of reads, while there is memory to spare.
#pragma once

#include <deque>
#include <memory>

#include "gateway/data/block_reads.h"
#include "gateway/data/prefetch.h"

namespace gabion::gateway::data {

// Plaintext [offset, offset + length) of one manifest that has inline data or blocks.
struct ReadSource {
  metadata::ManifestId id = 0;
  metadata::Manifest manifest;
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
  SecretKey key;  // its data key
};

// Plaintext [offset, offset + length) of a manifest that has its bytes in itself.
Result<Bytes> read_inline(const metadata::Manifest& manifest, const SecretKey& key, std::uint64_t offset, std::uint64_t length);

class BlockReader final : public Reader {
 public:
  BlockReader(Core& core, Context ctx, std::deque<ReadSource> sources, std::vector<Pins::Pin> pins, KeyStore::Use use);
  task<Result<Bytes>> next() override;

 private:
  // What outlives the reader while fetches are under way.
  struct Session {
    Session(Core& c, Context x, std::vector<Pins::Pin> p, KeyStore::Use u) : core(c), ctx(x), pins(std::move(p)), use(u) {}
    Core& core;
    const Context ctx;
    const std::vector<Pins::Pin> pins;
    const KeyStore::Use use;
    const std::shared_ptr<AvoidedDrives> avoided = std::make_shared<AvoidedDrives>();
  };
  // One fetch: a part of one block.
  struct Piece {
    std::shared_ptr<OpenManifest> open;
    BlockRef block;
    std::shared_ptr<PrefetchedBlock> prefetched;
    SegmentRange range;
    std::size_t skip = 0;  // plaintext bytes before and of interest in the range
    std::size_t length = 0;
    MemoryBudget::Lease lease;
    std::optional<Result<Bytes>> result;
    Event done;
  };

  // The next piece of the range, or nullptr at its end. Inline data comes with its result.
  task<Result<std::shared_ptr<Piece>>> plan();
  Result<void> open_source(ReadSource source);
  std::shared_ptr<Piece> cut_piece();
  std::size_t fetch_bytes(const BlockRef& block) const;
  bool wants_more_ahead() const;
  void begin(const Executor& executor, const std::shared_ptr<Piece>& piece);
  task<void> start_ahead();
  static task<void> read_piece(std::shared_ptr<Session> session, std::shared_ptr<Piece> piece);

  const std::shared_ptr<Session> session_;
  std::deque<ReadSource> sources_;
  std::optional<Prefetcher> prefetcher_;         // if some drives are distant
  std::shared_ptr<PrefetchedBlock> prefetched_;  // its result for the block that is being cut
  // The source being read: where the next piece begins.
  std::shared_ptr<OpenManifest> open_;
  std::uint64_t left_ = 0;           // plaintext bytes of the source still to plan
  int block_ = 0;
  std::uint64_t block_offset_ = 0;   // of the next piece in the block
  std::shared_ptr<Piece> planned_;   // and not begun, for want of memory
  std::deque<std::shared_ptr<Piece>> ahead_;
  unsigned ahead_for_ = 0;  // so many more pieces are read ahead, because one had to be waited for
  bool is_first_ = true;    // no piece was cut yet
  bool is_client_faster_ = false;  // it asked for more before all that was read ahead had arrived
  std::optional<Error> failed_;
};

}  // namespace gabion::gateway::data
