#include "chunkserver/drive_writer.h"

#include <algorithm>

#include "chunkserver/erase_garbage.h"
#include "common/check.h"
#include "common/disk/drive_full.h"
#include "common/planted_bugs.h"

namespace gabion::chunkserver {
namespace {

// Holes in so many neighbouring segments share one commit of the file system's journal. Uploads wait meanwhile.
constexpr std::size_t kSegmentsPunchedTogether = 8;

bool punch_pages(File& file, const Extents& pages) {
  return std::ranges::all_of(pages.all(), [&file](const Extent& extent) {
    const auto punched = file.punch(extent.from, extent.to - extent.from + (planted(Bug::punch_too_far) ? kPageBytes : 0));
    return punched && *punched;
  });
}

}  // namespace

DriveWriter::DriveWriter(const DriveOptions& options, std::uint64_t segment_bytes, const DriveId& drive, Disk& disk,
                         ShardIndex& index, SegmentTable& table, SegmentFiles& files, DriveCondition& condition,
                         Executor executor, DriveCalls& calls, Clock& clock, DriveMetrics& metrics)
    : options_(options), segment_bytes_(segment_bytes), drive_(drive), disk_(disk), index_(index), table_(table),
      files_(files), condition_(condition), executor_(std::move(executor)), calls_(calls), clock_(clock), metrics_(metrics),
      log_(options, segment_bytes, drive, disk, files, clock, metrics) {}

DriveWriter::~DriveWriter() {
  const std::lock_guard lock(mutex_);
  GABION_CHECK(!draining_ && queue_.empty(), "a drive is destroyed while operations are under way");
}

// The sequence never goes back while the drive is open, even where recovery finds nothing of the newest records any more.
void DriveWriter::open_at(const Recovered& recovered) {
  const std::uint64_t sequence = std::max(position_.next_sequence, recovered.position.next_sequence);
  position_ = recovered.position;
  position_.next_sequence = sequence;
  next_sequence_ = sequence;
  newest_ = std::max(recovered.next_segment, log_.next_number());  // readers may still hold a lost segment of that number
  log_.continue_at(newest_);
}

// --- Callers ---

task<Result<void>> DriveWriter::submit(std::shared_ptr<Work> work, bool gather) {
  if (!calls_.enter(work)) co_return calls_.error();
  bool start = false, full = false;
  {
    const std::lock_guard lock(mutex_);
    full = queue_.size() >= options_.queue_operations;
    if (!full) queue_.push(work);
    start = !full && !std::exchange(draining_, true);
  }
  if (full) {
    calls_.end(*work);
    co_return Error(Errc::exhausted, "too many operations are queued for the drive");
  }
  if (start && gather) co_await let_others_run();
  if (start) asio::post(executor_, [this] { drain(); });
  co_await work->done.wait();
  if (!work->answered) co_return calls_.error();
  co_return std::move(work->result);
}

task<Result<void>> DriveWriter::put(Context ctx, NewShard shard) {
  if (ctx.tenant != 0) {
    const TimePoint now = clock_.now();
    const std::lock_guard lock(mutex_);
    sharing_.notice(ctx.tenant, now);
    if (ctx.shared) sharing_.notice_others(now);
  }
  auto work = std::make_shared<Work>();
  work->kind = Kind::put;
  work->tenant = ctx.tenant;
  work->add_record(shard.length);
  // A batch costs far more than a small shard in it. Only the threads of clients are sure to get back to this soon.
  const bool gather = shard.length < options_.direct_bytes && ctx.tenant != 0 && !ctx.shared;
  work->shard = std::move(shard);
  work->next_block = ctx.next_block;
  return ctx.next_block != 0 ? submit_deferrable(std::move(work)) : submit(std::move(work), gather);
}

task<Result<void>> DriveWriter::submit_deferrable(std::shared_ptr<Work> work) {
  work->settled = std::make_shared<Event>();
  CO_CHECK(co_await submit(work));
  if (!work->is_deferred) co_return Result<void>();
  co_await clock_.wait(work->settled, options_.sync_deferral);
  if (!work->is_durable) {
    auto sync = std::make_shared<Work>();
    sync->kind = Kind::sync;
    CO_CHECK(co_await submit(std::move(sync)));
  }
  if (!work->is_durable) co_return Error(Errc::unavailable, "the index of the drive was rebuilt during the write");
  co_return Result<void>();
}

task<Result<void>> DriveWriter::remove(std::vector<ShardKey> keys) {
  // A huge list goes in parts, so that one caller does not make a batch without bound.
  for (std::size_t from = 0; from < keys.size(); from += options_.batch_operations) {
    auto work = std::make_shared<Work>();
    work->kind = Kind::remove;
    const std::size_t to = std::min(keys.size(), from + options_.batch_operations);
    work->keys.assign(keys.begin() + static_cast<std::ptrdiff_t>(from), keys.begin() + static_cast<std::ptrdiff_t>(to));
    for (std::size_t i = from; i < to; ++i) work->add_record(0);
    CO_CHECK(co_await submit(std::move(work)));
  }
  co_return Result<void>();
}

task<Result<void>> DriveWriter::move(SegmentNumber from, std::vector<MovedRecord> records) {
  auto work = std::make_shared<Work>();
  work->kind = Kind::move;
  work->segment = from;
  for (const MovedRecord& record : records) work->add_record(record.head.length);
  work->records = std::move(records);
  co_return co_await submit(std::move(work));
}

task<Result<void>> DriveWriter::punch(SegmentNumber segment) {
  auto work = std::make_shared<Work>();
  work->kind = Kind::punch;
  work->segment = segment;
  co_return co_await submit(std::move(work));
}

task<Result<void>> DriveWriter::punch_again(SegmentNumber segment) {
  auto work = std::make_shared<Work>();
  work->kind = Kind::punch_again;
  work->segment = segment;
  co_return co_await submit(std::move(work));
}

task<Result<void>> DriveWriter::erase(SegmentNumber segment) {
  auto work = std::make_shared<Work>();
  work->kind = Kind::erase;
  work->segment = segment;
  co_return co_await submit(std::move(work));
}

task<Result<void>> DriveWriter::retire(SegmentNumber segment, std::uint64_t tombstone_bytes) {
  auto work = std::make_shared<Work>();
  work->tombstone_bytes = tombstone_bytes;
  work->kind = Kind::retire;
  work->segment = segment;
  co_return co_await submit(std::move(work));
}

task<Result<void>> DriveWriter::end_segment() {
  auto work = std::make_shared<Work>();
  work->kind = Kind::end_segment;
  co_return co_await submit(std::move(work));
}

task<Result<void>> DriveWriter::rebuild_index() {
  auto work = std::make_shared<Work>();
  work->kind = Kind::rebuild;
  co_return co_await submit(std::move(work));
}

task<Result<void>> DriveWriter::continue_rebuild() {
  auto work = std::make_shared<Work>();
  work->kind = Kind::continue_rebuild;
  co_return co_await submit(std::move(work));
}

task<Result<void>> DriveWriter::close() {
  auto work = std::make_shared<Work>();
  work->kind = Kind::close;
  co_return co_await submit(std::move(work));
}

std::uint64_t DriveWriter::reserve_bytes(const DiskSpace& space) const {
  const auto share = static_cast<std::uint64_t>(static_cast<double>(space.total_bytes) * options_.reserve_share);
  return std::max(share, options_.reserve_segments * segment_bytes_);
}

// --- The writer's executor ---

// One batch or slice a call. When nothing waits any more, whoever is answered last may destroy this: hence nothing of it is
// touched after that.
void DriveWriter::drain() {
  Works works = take_batch();
  for (const auto& work : works) calls_.begin(*work);
  process(works);
  if (is_sliced(works)) works.clear();
  for (const auto& work : works) {
    if (calls_.end(*work)) work->answered = true;
  }
  bool more = false;
  {
    const std::lock_guard lock(mutex_);
    if (!sliced_) queue_.written();
    more = draining_ = sliced_ || !queue_.empty();
  }
  if (more) asio::post(executor_, [this] { drain(); });
  for (const auto& work : works) {
    if (work->answered) work->done.set();
  }
}

Works DriveWriter::take_batch() {
  const TimePoint now = clock_.now();
  const std::lock_guard lock(mutex_);
  shared_ = sharing_.is_shared(now);
  const WriteQueue::Most most{options_.batch_operations, shared_ ? log_.slice_bytes() : options_.batch_bytes};
  if (!sliced_) return queue_.take(most);
  if (!condition_.usable()) return sliced_->works;
  const Works passing = queue_.take_passing(most, sliced_->works, log_.sliced_left());
  return passing.empty() ? sliced_->works : passing;
}

void DriveWriter::process(const Works& works) {
  const auto answer = [&](const Result<void>& result) {
    for (const auto& work : works) {
      if (work->result) work->result = result;
    }
  };
  // A sliced batch is finished even if nobody waits for it, because the drive may return to service.
  if ((calls_.given_up() && !is_sliced(works)) || condition_.failed()) {
    if (is_sliced(works)) sliced_.reset();
    if (condition_.failed()) unsynced_.clear();
    return answer(condition_.error());
  }
  const Kind kind = works.front()->kind;
  const bool needs_index = kind != Kind::continue_rebuild && kind != Kind::close;
  if (recovery_ && needs_index) return answer(condition_.error());
  Result<void> result = attempt(works);
  if (!result && result.error().code == Errc::corrupt) {  // the index says so, or the newest segment was cut short
    condition_.set_index_damaged(true);
    if (sliced_) return answer(condition_.error());  // whose end has the index made anew
    for (const auto& work : works) calls_.take_time(*work);
    result = rebuild_now();
    if (result && !recovery_) result = attempt(works);
  }
  if (recovery_ && needs_index) return answer(condition_.error());
  if (result || result.error().code == Errc::exhausted || result.error().code == Errc::conflict) return answer(result);
  condition_.fail(result.error());
  answer(condition_.error());
}

Result<void> DriveWriter::attempt(const Works& works) {
  if (is_sliced(works)) return write_slice();
  if (!unsynced_.empty() && !can_share_sync(works)) TRY_OK(sync_deferred());
  const Kind kind = works.front()->kind;
  if (kind == Kind::rebuild || kind == Kind::continue_rebuild) calls_.take_time(*works.front());
  const bool writes = kind == Kind::put || kind == Kind::remove || kind == Kind::move;
  return writes ? write_batch(works) : control(*works.front());
}

// A slice that finds no space fails the drive, and not every file system can set space aside.
bool DriveWriter::has_room_to_spare() {
  const auto space = disk_.space();
  return space && space->available_bytes > reserve_bytes(*space);
}

void DriveWriter::refuse_puts_without_space(Works& works) {
  const auto space = disk_.space();
  if (!space) return;  // a write will tell
  const std::uint64_t reserve = reserve_bytes(*space);
  std::uint64_t left = space->available_bytes > reserve ? space->available_bytes - reserve : 0;
  const auto refused = [&](const std::shared_ptr<Work>& work) {
    if (!work->result) return true;  // at an earlier attempt
    if (work->kind != Kind::put) return false;
    if (work->bytes_max <= left) {
      left -= work->bytes_max;
      return false;
    }
    work->result = drive_full("drive " + (options_.name.empty() ? drive_.to_hex() : options_.name));
    metrics_.refused_full.add();
    return true;
  };
  std::erase_if(works, refused);
}

Result<void> DriveWriter::write_batch(const Works& works) {
  Works accepted = works;
  refuse_puts_without_space(accepted);
  if (accepted.empty()) return {};
  TRY(const LogPlace place, log_.reserve(bytes_of(accepted), position_.next_sequence));
  if (place.started_segment) {
    newest_ = place.segment;
    TRY_OK(index_.flush_if_writable());
    unflushed_bytes_ = 0;
  }
  position_.time = clock_.wall();
  const LogPosition from = position_;
  TRY(Batch batch, make_batch(accepted, place, from));
  if (batch.empty()) return {};
  position_.next_sequence = batch.end().next_sequence;  // numbers of a failed write are not used again
  const bool defers = !sliced_ && !shared_ && log_.has_slow_syncs() && awaits_more(accepted);
  if (defers || !unsynced_.empty()) {
    TRY_OK(log_.append_unsynced(batch.pieces()));
    for (const auto& work : accepted) work->is_deferred = defers;
    unsynced_.push_back({std::move(accepted), place, from});
    if (!defers) return sync_deferred();
    metrics_.deferred_batches.add();
    return {};
  }
  if (sliced_ || !shared_ || !has_room_to_spare() || !log_.begin_sliced(batch.pieces())) return commit(batch);
  sliced_.emplace(Sliced{works, std::move(accepted), place, from, std::move(batch)});
  return write_slice();
}

// Shards from another node can overtake each other, and nothing may wait for one that has come already.
bool DriveWriter::awaits_more(const Works& works) {
  constexpr std::size_t kRecentBlocks = 64;
  const bool awaits = std::ranges::all_of(works, [this](const auto& work) {
    return work->next_block != 0 && std::ranges::count(recent_blocks_, work->next_block) == 0;
  });
  for (const auto& work : works) {
    if (work->kind == Kind::put) recent_blocks_.push_back(block_tag(work->shard.key.block));
    if (recent_blocks_.size() > kRecentBlocks) recent_blocks_.pop_front();
  }
  return awaits;
}

bool DriveWriter::can_share_sync(const Works& works) const {
  const auto is_put = [](const auto& work) { return work->kind == Kind::put; };
  return !shared_ && std::ranges::all_of(works, is_put) && log_.has_room_for(bytes_of(works));
}

// Recomputes the index updates in batch order, as each depends on the previous batch. The records do not change.
Result<void> DriveWriter::sync_deferred() {
  const std::vector<Unsynced> batches = std::exchange(unsynced_, {});
  if (!planted(Bug::skip_deferred_sync)) TRY_OK(log_.sync());
  for (const Unsynced& written : batches) {
    TRY(Batch batch, make_batch(written.puts, written.place, written.from));
    LogPosition end = batch.end();
    end.next_sequence = position_.next_sequence;
    metrics_.batches.add();
    TRY_OK(publish(batch.index_batch(end, end.offset)));
    for (const auto& work : written.puts) {
      work->is_durable = true;
      if (work->is_deferred) work->settled->set();
    }
  }
  return {};
}

Result<void> DriveWriter::write_slice() {
  const auto written = log_.write_slice();
  if (written && log_.sliced_left() != 0) return {};
  const Sliced over = std::move(*sliced_);
  sliced_.reset();
  return written ? publish_sliced(over) : written;
}

// What has passed it has changed the counts of the index, so its own changes are worked out anew. Its records come out the same,
// as nothing passes that is about the same shards.
Result<void> DriveWriter::publish_sliced(const Sliced& sliced) {
  if (condition_.index_damaged()) return Error(Errc::corrupt, "the index is damaged");
  TRY(Batch batch, make_batch(sliced.accepted, sliced.place, sliced.from));
  LogPosition end = batch.end();
  GABION_CHECK(end == sliced.batch.end(), "the index is told of the records that were written");
  end.offset = std::max(end.offset, table_.get(end.segment).bytes);
  end.next_sequence = position_.next_sequence;
  metrics_.batches.add();
  metrics_.sliced_batches.add();
  return publish(batch.index_batch(end, end.offset));
}

Result<Batch> DriveWriter::make_batch(const Works& works, const LogPlace& place, const LogPosition& from) {
  std::size_t heads = 0;
  for (const auto& work : works) heads += work->heads_max;
  Batch batch(index_, table_, drive_, place, from, heads);
  for (const auto& work : works) {
    if (work->kind == Kind::put) TRY_OK(batch.put(work->shard));
    if (work->kind == Kind::remove) TRY_OK(batch.remove(work->keys));
    for (const MovedRecord& record : work->records) TRY_OK(batch.move(work->segment, record));
  }
  return batch;
}

// The index learns of a record only once the record is durable. A crash in between loses nothing: the record is found
// again when the log behind the index is read. So the index stays before a sliced batch until it has learnt of that too; the
// puts that have passed it are then read twice.
Result<void> DriveWriter::commit(Batch& batch) {
  LogPosition known = batch.end();
  if (sliced_ && !planted(Bug::position_passes_too)) {
    known.offset = sliced_->place.offset;
    known.time = sliced_->from.time;
    metrics_.passing_batches.add();
  }
  const IndexBatch& changes = batch.index_batch(known, batch.end().offset);
  if (planted(Bug::index_ahead)) {
    TRY_OK(publish(changes));
    TRY_OK(index_.flush());
  }
  TRY_OK(log_.append(batch.pieces()));
  metrics_.batches.add();
  if (!planted(Bug::index_ahead)) TRY_OK(publish(changes));
  return {};
}

Result<void> DriveWriter::publish(const IndexBatch& changes) {
  const std::uint64_t before = table_.get(changes.position.segment).bytes;
  TRY_OK(index_.apply(changes));
  table_.update(changes.segments);
  position_ = changes.position;
  const std::uint64_t after = table_.get(position_.segment).bytes;
  unflushed_bytes_ += after - std::min(before, after);
  if (sliced_) return {};
  next_sequence_ = position_.next_sequence;
  // Everybody waits for a flush: on a shared or slow drive the one at the start of each segment has to do.
  if (shared_ || log_.has_slow_syncs() || unflushed_bytes_ < options_.index_flush_bytes) return {};
  unflushed_bytes_ = 0;
  return index_.flush_if_writable();
}

Result<void> DriveWriter::control(const Work& work) {
  switch (work.kind) {
    case Kind::sync: return {};  // attempt() has done it
    case Kind::punch: return punch_now(work.segment);
    case Kind::punch_again: return punch_again_now(work.segment);
    case Kind::erase: return erase_now(work.segment);
    case Kind::retire: return retire_now(work.segment, work.tombstone_bytes);
    case Kind::end_segment: return end_segment_now();
    case Kind::rebuild:
    case Kind::continue_rebuild: return rebuild_now();
    default: return close_now();
  }
}

// Compaction may be looking into the index meanwhile and find it half empty. It can then move too little, but it cannot
// remove or erase anything: that happens on this thread, and only by a complete index.
Result<void> DriveWriter::rebuild_now() {
  if (!condition_.index_damaged()) return {};
  if (!recovery_) {
    unsynced_.clear();
    TRY_OK(log_.seal(position_.next_sequence));
    TRY_OK(index_.clear());
  }
  TRY_OK(recover_step());
  return {};
}

Result<Recovered> DriveWriter::recover_step() {
  if (!recovery_) recovery_.emplace(drive_, disk_, index_, table_);
  const Result<void> stepped = recovery_->step(clock_);
  const Recovered recovered = recovery_->result();
  if (!stepped || recovery_->is_done()) recovery_.reset();
  rebuilt_percent_ = recovery_ ? recovery_->percent_done() : 0;
  TRY_OK(stepped);
  if (!recovery_) open_at(recovered);
  condition_.set_index_damaged(recovery_.has_value());
  return recovered;
}

// The index need not be flushed first. A page is dead only by a durable tombstone or a durable newer record, which stays at
// least until the next flush, so recovery takes an older index to the same conclusion.
Result<void> DriveWriter::punch_now(SegmentNumber segment) {
  auto segments = table_.page(segment, kSegmentsPunchedTogether - 1);
  segments.emplace(segment, table_.get(segment));
  std::erase_if(segments, [](const auto& entry) { return entry.second.dead.empty(); });
  if (segments.empty()) return {};
  std::map<SegmentNumber, std::unique_ptr<File>> punched;
  for (const auto& [number, stats] : segments) {
    auto file = disk_.open(segment_path(number), OpenMode::update);
    if (file && punch_pages(**file, stats.dead)) punched[number] = std::move(*file);
  }
  IndexBatch changes;
  for (auto& [number, stats] : segments) {
    if (punched.contains(number)) {
      if (const auto synced = punched[number]->sync(); !synced) return synced.error().as(Errc::unavailable);
      metrics_.punched_bytes.add(stats.dead.bytes());
      stats.holes.add(stats.dead);
      if (stats.unerased.empty() && !stats.holes_take_space) stats.garbage_since = 0;
    } else if (stats.garbage_since != 0) {
      stats.unerased.add(kWholeSegment.from, kWholeSegment.to);
    } else {
      stats.has_erased = true;
    }
    stats.dead = {};
    changes.segments[number] = std::move(stats);
  }
  changes.position = position_;
  return publish(changes);
}

Result<void> DriveWriter::punch_again_now(SegmentNumber segment) {
  SegmentStats stats = table_.get(segment);
  if (stats.holes.empty()) return {};
  stats.dead.add(std::exchange(stats.holes, {}));
  IndexBatch changes;
  changes.segments[segment] = std::move(stats);
  changes.position = position_;
  TRY_OK(publish(changes));
  return punch_now(segment);
}

// As for a hole, the index need not be flushed first. Only this thread rebuilds it, so it stays complete.
Result<void> DriveWriter::erase_now(SegmentNumber segment) {
  if (condition_.index_damaged()) return Error(Errc::conflict, "the index is not rebuilt yet");  // it may lack live shards
  SegmentStats stats = table_.get(segment);
  if (!stats.unerased.empty()) {
    TRY(const Erased erased, erase_garbage(disk_, {drive_, segment}, index_, stats.unerased.all().front()));
    metrics_.erased_bytes.add(erased.bytes);
    stats.unerased.remove_before(erased.until);
    stats.has_erased = true;
  }
  if (stats.unerased.empty() && stats.dead.empty()) stats.garbage_since = 0;
  IndexBatch changes;
  changes.segments[segment] = std::move(stats);
  changes.position = position_;
  return publish(changes);
}

// The index forgets the segment durably before the segment goes: were an older state of the index to come back after a
// crash, it would point into what is gone, and the tombstone that says so might be gone as well.
Result<void> DriveWriter::retire_now(SegmentNumber segment, std::uint64_t tombstone_bytes) {
  GABION_CHECK(segment < newest_, "the newest segment cannot be retired");
  if (condition_.index_damaged()) return Error(Errc::conflict, "the index is not rebuilt yet");  // the counts may be too low
  const SegmentStats stats = table_.get(segment);
  if (stats.live_shards != 0 && !planted(Bug::compaction_drops_newest)) {
    return Error(Errc::conflict, "the segment still holds shards");
  }
  // Counts that were read during a rebuild of the index are too low.
  if (stats.tombstone_bytes > tombstone_bytes) return Error(Errc::conflict, "the segment has tombstones that were not examined");
  IndexBatch changes;
  changes.segments[segment] = std::nullopt;
  changes.position = position_;
  TRY_OK(index_.apply(changes));
  TRY_OK(index_.flush());
  TRY_OK(disk_.remove(segment_path(segment)));
  TRY_OK(disk_.sync_dir(kSegmentsDir));
  table_.update(changes.segments);
  files_.forget(segment);
  metrics_.compacted_segments.add();
  metrics_.freed_bytes.add(stats.occupied());
  return {};
}

Result<void> DriveWriter::end_segment_now() {
  TRY_OK(close_now());
  newest_ = log_.next_number();
  return {};
}

Result<void> DriveWriter::close_now() {
  TRY(const std::uint64_t sealed_end, log_.seal(position_.next_sequence));
  if (sealed_end != 0) {
    IndexUpdate update(index_, table_, clock_.wall());
    position_.offset = sealed_end;
    update.set_segment_bytes(position_.segment, position_.offset);
    TRY_OK(publish(update.finish(position_)));
  }
  return index_.flush_if_writable();
}

}  // namespace gabion::chunkserver
