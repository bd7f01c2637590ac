#include "gateway/data/block_reader.h"

#include <algorithm>

namespace gabion::gateway::data {
namespace {

// Two blocks, as each may have shards on other nodes beside those in the page cache.
constexpr unsigned kAheadAfterWait = 16;
// A remote is far away and charges for each request, so its pieces are larger, and more are under way.
constexpr std::size_t kTierFetchBytes = kBlockBytes / 2;
constexpr std::size_t kTierReadahead = 8;
// The window covers the latency of a read at 1.5 GB/s, up to four blocks.
constexpr std::size_t kWindowPerMillisecond = 1536 * KiB;
constexpr std::size_t kWindowMax = 4 * kBlockBytes;
constexpr std::size_t kPiecesAheadMax = 32;
// From this latency on pieces are twice as large, which is a whole shard of 4+m and so one seek.
constexpr Duration kSlowRead = std::chrono::milliseconds(8);

// The rest is for the readers that come later.
bool has_spare_tier_memory(const Core& core) { return core.tier_memory.used() < core.tier_memory.capacity() / 2; }

Result<void> check_read_range(const metadata::Manifest& manifest, std::uint64_t offset, std::uint64_t length) {
  TRY_OK(check_manifest(manifest));
  if (offset <= manifest.size() && length <= manifest.size() - offset) return {};
  return Error(Errc::corrupt, "a slice reaches beyond its manifest");
}

}  // namespace

Result<Bytes> read_inline(const metadata::Manifest& manifest, const SecretKey& key, std::uint64_t offset, std::uint64_t length) {
  TRY_OK(check_read_range(manifest, offset, length));
  Aead aead(key);
  TRY(const Bytes plain, open_inline(aead, manifest.inline_data()));
  return plain.slice(offset, length);
}

BlockReader::BlockReader(Core& core, Context ctx, std::deque<ReadSource> sources, std::vector<Pins::Pin> pins, KeyStore::Use use)
    : session_(std::make_shared<Session>(core, ctx, std::move(pins), use)), sources_(std::move(sources)) {
  std::uint64_t length = 0;
  for (const ReadSource& source : sources_) length += source.length;
  if (!Prefetcher::is_useful(core, ctx, length)) return;
  prefetcher_.emplace(core, ctx, session_->avoided);
  for (const ReadSource& source : sources_) prefetcher_->add(source.manifest, source.id, source.offset, source.length);
}

Result<void> BlockReader::open_source(ReadSource source) {
  TRY_OK(check_read_range(source.manifest, source.offset, source.length));
  open_ = std::make_shared<OpenManifest>(source.id, std::move(source.manifest), source.key);
  left_ = source.length;
  block_offset_ = source.offset;
  block_ = 0;
  while (block_ < open_->manifest.blocks_size() && block_offset_ >= open_->manifest.blocks(block_).length()) {
    block_offset_ -= open_->manifest.blocks(block_).length();
    ++block_;
  }
  return {};
}

task<Result<std::shared_ptr<BlockReader::Piece>>> BlockReader::plan() {
  const bool is_new_source = left_ == 0;
  while (left_ == 0) {
    if (sources_.empty()) co_return std::shared_ptr<Piece>();
    ReadSource source = std::move(sources_.front());
    sources_.pop_front();
    if (source.length != 0 && !source.manifest.inline_data().empty()) {
      auto piece = std::make_shared<Piece>();
      CO_TRY(piece->result, read_inline(source.manifest, source.key, source.offset, source.length));
      co_return piece;
    }
    CO_CHECK(open_source(std::move(source)));
  }
  if (prefetcher_ && (is_new_source || block_offset_ == 0)) {
    const Executor executor = co_await asio::this_coro::executor;
    const auto block = block_ref(open_->manifest, open_->id, block_);
    prefetched_ = block ? prefetcher_->enter(executor, *block) : nullptr;
  }
  co_return cut_piece();
}

std::size_t BlockReader::fetch_bytes(const BlockRef& block) const {
  const Core& core = session_->core;
  if (block.tier != 0) return has_spare_tier_memory(core) ? kTierFetchBytes : core.options.fetch_bytes;
  if (prefetched_) return core.options.fetch_bytes;
  // The first piece of a download counts as uncached, and drives that were waited for as slow until one has answered.
  const Duration latency = core.read_timing.large_latency();
  const bool is_slow = latency == Duration::zero() ? ahead_for_ != 0 : latency >= kSlowRead && (ahead_for_ != 0 || is_first_);
  return core.options.fetch_bytes * (is_slow && core.deps.memory.used() < core.deps.memory.capacity() / 3 ? 2 : 1);
}

bool BlockReader::wants_more_ahead() const {
  const Core& core = session_->core;
  if (open_ && open_->manifest.tier() != 0) return has_spare_tier_memory(core) && ahead_.size() < kTierReadahead;
  std::size_t bytes = 0;
  for (const auto& piece : ahead_) bytes += piece->length;
  if (ahead_.size() < core.options.readahead && bytes < core.options.readahead * core.options.fetch_bytes) return true;
  if (prefetched_) return false;  // its shards are under way, and more pieces would only take memory
  if (!is_client_faster_ || session_->ctx.priority != Priority::interactive || ahead_.size() >= kPiecesAheadMax) return false;
  const Duration latency = core.read_timing.large_latency();
  if (latency > core.options.hedge_max / 2) return false;  // the reads wait for each other
  const auto window = static_cast<std::size_t>(latency / std::chrono::milliseconds(1)) * kWindowPerMillisecond;
  return bytes < std::min(window, kWindowMax) && core.has_spare_memory();
}

std::shared_ptr<BlockReader::Piece> BlockReader::cut_piece() {
  auto piece = std::make_shared<Piece>();
  piece->open = open_;
  const auto block = block_ref(open_->manifest, open_->id, block_);
  if (!block) {
    piece->result = block.error();
    return piece;
  }
  piece->block = *block;
  piece->prefetched = prefetched_;
  // Pieces end at multiples of the fetch size, so that those of full blocks lie in one shard each.
  const std::uint64_t fetch = fetch_bytes(*block);
  is_first_ = false;
  const std::uint64_t stop = std::min<std::uint64_t>({block_offset_ + left_, block->length, (block_offset_ / fetch + 1) * fetch});
  piece->range = {static_cast<std::size_t>(block_offset_ / kSegmentBytes),
                  static_cast<std::size_t>((stop + kSegmentBytes - 1) / kSegmentBytes)};
  piece->skip = block_offset_ % kSegmentBytes;
  piece->length = stop - block_offset_;
  left_ -= piece->length;
  block_offset_ = stop;
  if (stop == block->length) {
    ++block_;
    block_offset_ = 0;
  }
  return piece;
}

// A client's long read ends where its key is destroyed or disabled meanwhile.
task<void> BlockReader::read_piece(std::shared_ptr<Session> session, std::shared_ptr<Piece> piece) {
  Result<void> allowed;
  if (session->use == KeyStore::Use::clients) {
    allowed = co_await session->core.deps.keys.check(session->ctx, piece->open->manifest.wrapped_key());
  }
  if (!allowed) {
    piece->result = allowed.error();
    piece->done.set();
    co_return;
  }
  auto bytes = co_await read_segments(session->core, session->ctx, piece->open, piece->block, piece->range,
                                      std::move(piece->lease), session->avoided, std::move(piece->prefetched));
  if (bytes) piece->result = bytes->slice(piece->skip, piece->length);
  else piece->result = bytes.error();
  piece->done.set();
}

void BlockReader::begin(const Executor& executor, const std::shared_ptr<Piece>& piece) {
  if (!spawn(executor, session_->core.gate, "read piece", read_piece(session_, piece))) {
    piece->result = Error(Errc::cancelled, "the data store is closing");
    piece->done.set();
  }
  if (!piece->result) ahead_for_ = kAheadAfterWait;
  else if (ahead_for_ != 0) --ahead_for_;
}

// Begins the fetches of the next pieces, as far as there is memory that nobody waits for. An error here is found again,
// and returned, when its turn comes.
task<void> BlockReader::start_ahead() {
  const Executor executor = co_await asio::this_coro::executor;
  Core& core = session_->core;
  while (wants_more_ahead()) {
    if (!planned_) {
      auto piece = co_await plan();
      if (!piece) failed_ = piece.error();
      if (!piece || !*piece) co_return;
      planned_ = std::move(*piece);
    }
    if (!planned_->result) {
      const std::size_t bytes = memory_for_segments(planned_->block, planned_->range);
      auto lease = core.memory_for(planned_->block).try_acquire(session_->ctx, bytes);
      if (!lease) co_return;
      planned_->lease = std::move(*lease);
      begin(executor, planned_);
    } else {
      planned_->done.set();
    }
    ahead_.push_back(std::exchange(planned_, nullptr));
  }
}

task<Result<Bytes>> BlockReader::next() {
  std::shared_ptr<Piece> piece;
  bool begun = false;
  if (!ahead_.empty()) {
    piece = std::move(ahead_.front());
    ahead_.pop_front();
    begun = true;
  } else if (planned_) {
    piece = std::exchange(planned_, nullptr);
  } else {
    if (failed_) co_return *failed_;
    CO_TRY(piece, co_await plan());
    if (!piece) co_return Bytes();
  }
  if (!begun && !piece->result) {
    const std::size_t bytes = memory_for_segments(piece->block, piece->range);
    CO_TRY(piece->lease, co_await session_->core.memory_for(piece->block).acquire(session_->ctx, bytes));
    begun = left_ != 0 || !sources_.empty();  // the last piece needs no task of its own
    if (begun) begin(co_await asio::this_coro::executor, piece);
  }
  is_client_faster_ = !piece->result || std::ranges::any_of(ahead_, [](const auto& later) { return !later->result; });
  if (!failed_ && ahead_for_ != 0) co_await start_ahead();
  if (begun) co_await piece->done.wait();
  else if (!piece->result) co_await read_piece(session_, piece);
  co_return std::move(*piece->result);
}

}  // namespace gabion::gateway::data
