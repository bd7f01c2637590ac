#include "maintenance/backup/repository/writer.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <span>

#include "common/for_each_index.h"
#include "maintenance/backup/repository/catalogue.h"
#include "maintenance/backup/repository/packs.h"

namespace gabion::repository {
namespace {

constexpr std::size_t kFramesPerStep = 4;
constexpr std::size_t kGroupExtents = 512;
constexpr std::size_t kGroupBytes = 16 * MiB;
constexpr std::size_t kOpensAtOnce = 32;
// Extents are stored in stages of at most this size, each of which ends its pack.
constexpr std::uint64_t kStageBytes = 4 * kResumedExtentBytes + MiB;
constexpr std::uint64_t kRecordedFrom = 256 * KiB;  // a write has so few smaller extents that they may all be repeated
constexpr int kRecordingRest = 10;                  // times as long as the last record of progress took
constexpr std::size_t kSaltBytes = 16;
constexpr WallMicros kClockSkewMax = 10'000'000;
// The filters of a larger index do not fit into the cache. A small extent is then stored again, which costs less than the lookup.
constexpr std::uint64_t kCachedSlicesMax = 8'000'000;
constexpr std::uint64_t kAlwaysLookedUpFrom = 256 * KiB;

// One extent on its way into a pack.
struct Transfer {
  Transfer() = default;
  std::size_t row = 0;
  int extent = 0;
  std::uint64_t length = 0;
  std::string slice;     // see slice_key()
  std::string replaced;  // the salt of a damaged copy in the index
  SecretKey key;
  Stored stored;
  bool known = false;  // the index has it
  Source source;
  Bytes surplus;  // from the source, and not in `plain` yet
  std::uint64_t received = 0;
  std::string plain;
  std::vector<std::string> frames;
  std::uint32_t sealed_frames = 0;
  std::string lost;  // why its content cannot be read
};

bool is_unfinished(const Transfer& transfer) {
  return !transfer.known && transfer.lost.empty() && transfer.received < transfer.length;
}

Result<void> check_row(const Row& row) {
  std::uint64_t size = 0;
  for (const Extent& extent : row.extents()) size += extent.length();
  if (row.stored_key().find('\0') != std::string::npos) return Error(Errc::invalid, "a stored key contains a zero byte");
  if (size == row.version().size() || row.removed() || !row.missing().empty()) return {};
  return Error(Errc::invalid,
               fmt::format("the extents of {} have {} bytes, and its version {}", row.stored_key(), size, row.version().size()));
}

// An error of a source either marks the content as lost or ends the write.
Result<void> absorb(Transfer& transfer, const Error& error) {
  if (error.code != Errc::not_found && error.code != Errc::corrupt && error.code != Errc::denied) return error;
  transfer.lost = error.message.empty() ? std::string(to_string(error.code)) : error.message;
  transfer.plain.clear();
  return {};
}

// Reads until `plain` has `limit` bytes or the extent ends.
task<Result<void>> fill(Transfer& transfer, std::size_t limit) {
  const std::size_t wanted = std::min<std::uint64_t>(limit, transfer.length - transfer.received);
  transfer.plain.reserve(wanted);
  while (transfer.plain.size() < wanted) {
    if (transfer.surplus.empty()) {
      auto bytes = co_await transfer.source();
      if (!bytes) co_return absorb(transfer, bytes.error());
      if (bytes->empty()) co_return Error(Errc::internal, "the content of an extent ends early");
      transfer.surplus = *std::move(bytes);
    }
    const std::size_t taken = std::min(transfer.surplus.size(), wanted - transfer.plain.size());
    transfer.plain.append(transfer.surplus.text().substr(0, taken));
    transfer.surplus = transfer.surplus.slice(taken, transfer.surplus.size() - taken);
  }
  transfer.received += wanted;
  if (transfer.received < transfer.length) co_return Result<void>();
  if (!transfer.surplus.empty()) co_return Error(Errc::internal, "the content of an extent is too long");
  transfer.surplus = Bytes();
  transfer.source = nullptr;
  co_return Result<void>();
}

void seal_plain(Transfer& transfer, std::size_t frame_bytes) {
  if (transfer.plain.empty()) return;
  FrameKey key(transfer.key, transfer.stored.salt());
  const std::string plain = std::exchange(transfer.plain, {});
  for (std::size_t offset = 0; offset < plain.size(); offset += frame_bytes) {
    transfer.frames.push_back(key.seal(transfer.sealed_frames++, std::string_view(plain).substr(offset, frame_bytes)));
  }
}

class ShelfWriter final : public Writer {
 public:
  explicit ShelfWriter(std::shared_ptr<Shelf> shelf)
      : shelf_(std::move(shelf)),
        head_(shelf_->head()),
        frame_bytes_(std::min(shelf_->environment().tuning.frame_bytes, kContentFrameMax)),
        catalogue_(*shelf_, *head_.mutable_catalogue(), Filters::none),
        index_(*shelf_, *head_.mutable_index(), Filters::bloom),
        packs_(*shelf_, [this](std::size_t bytes) { return before_upload(bytes); }),
        committed_(shelf_->summary().points),
        cursor_(head_.cursor()),
        recorded_(head_) {
    head_.clear_unfinished();
    recorded_.mutable_info()->clear_deleted_us();  // the commit that says so must be the last
  }

  std::string commit_name() const override { return shelf_->head_name(); }
  const std::string& cursor() const override { return cursor_; }
  std::vector<Interval> points() const override { return committed_; }

  bool wants_scan() const override { return head_.wants_scan(); }
  void begin_scan() override {
    head_.clear_wants_scan();
    head_.set_scan(head_.scan() + 1);
    head_.clear_scan_ended_us();
  }
  void end_scan(WallMicros time) override { head_.set_scan_ended_us(time); }

  task<Result<bool>> has(Extent extent) override {
    CO_TRY(const std::uint32_t key, co_await shelf_->key_for(extent.kms_key()));
    CO_TRY(const auto found, co_await index_.find(slice_key(extent, key)));
    Stored stored;
    co_return found&& stored.ParseFromString(*found) && !shelf_->is_damaged(stored);
  }

  task<Result<Written>> write(std::vector<Row> rows, OpenExtent open) override {
    CO_CHECK(state_);
    rows_ = std::move(rows);
    open_ = std::move(open);
    state_ = co_await write_rows();
    const auto uploaded = co_await packs_.settle();
    if (state_) state_ = uploaded;
    group_.clear();
    rows_.clear();
    open_ = nullptr;
    CO_CHECK(state_);
    co_return std::exchange(written_, {});
  }

  task<Result<void>> commit(Commit commit) override {
    if (state_) state_ = co_await packs_.flush();
    if (state_) state_ = co_await index_.flush();
    if (state_) state_ = co_await catalogue_.flush();
    CO_CHECK(state_);
    head_.set_cursor(commit.cursor);
    extend_points(commit.through_us);
    state_ = co_await shelf_->commit();
    CO_CHECK(state_);
    cursor_ = std::move(commit.cursor);
    committed_ = shelf_->summary().points;
    recorded_ = head_;
    staged_.clear();
    ended_.clear();
    stage_bytes_ = 0;
    co_return Result<void>();
  }

 private:
  task<Result<void>> before_upload(std::size_t bytes) {
    Clock& clock = *shelf_->environment().clock;
    if (const TimePoint began = clock.now(); !ended_.empty() && began >= record_at_) {
      CO_CHECK(co_await record_progress());
      record_at_ = clock.now() + kRecordingRest * (clock.now() - began);
    }
    const auto room = co_await shelf_->target().room();
    if (!room || room->free >= room->reserve + bytes) co_return Result<void>();
    co_return Error(Errc::exhausted, "No space left on the target, apart from the reserve that a prune needs");
  }

  // Commits the rows and the cursor of the last commit again, with more contents in the index.
  task<Result<void>> record_progress() {
    Sorter index(*shelf_, *recorded_.mutable_index(), Filters::bloom);
    for (auto& [key, value] : std::exchange(ended_, {})) index.put(key, std::move(value));
    CO_CHECK(co_await index.flush());
    *recorded_.mutable_keys() = head_.keys();
    recorded_.set_pack_bytes(head_.pack_bytes());
    recorded_.clear_compact();
    recorded_.set_unfinished(true);
    head_.Swap(&recorded_);
    const auto committed = co_await shelf_->commit();
    head_.Swap(&recorded_);
    co_return committed;
  }

  task<Result<void>> end_stage() {
    CO_CHECK(co_await packs_.end_pack());
    ended_.merge(std::exchange(staged_, {}));
    stage_bytes_ = 0;
    co_return Result<void>();
  }

  void extend_points(WallMicros through) {
    if (head_.scan() == 0 || head_.scan_ended_us() == 0) return;
    const auto& points = head_.intervals();
    if (points.empty() || points.rbegin()->scan() != head_.scan()) {
      const WallMicros ended = head_.scan_ended_us();
      if (through < ended) return;
      // The points of an earlier scan must not hide those of this one because a clock was ahead.
      if (!points.empty() && points.rbegin()->to_us() > ended + kClockSkewMax) end_intervals(head_, ended - 1);
      const WallMicros from = std::max<WallMicros>(ended, points.empty() ? 0 : points.rbegin()->to_us() + 1);
      Interval& first = *head_.add_intervals();
      first.set_scan(head_.scan());
      first.set_from_us(from);
      first.set_to_us(from);
    }
    Interval& last = *head_.mutable_intervals()->rbegin();
    last.set_to_us(std::max<WallMicros>(last.to_us(), through));
  }

  std::size_t step_bytes() const { return kFramesPerStep * frame_bytes_; }

  task<Result<void>> write_rows() {
    if (rows_.empty()) co_return Result<void>();
    if (head_.scan() == 0) co_return Error(Errc::invalid, "rows were written before the first scan began");
    head_.clear_compact();
    for (std::size_t row = 0; row < rows_.size(); ++row) {
      CO_CHECK(check_row(rows_[row]));
      CO_TRY(const bool reused, co_await reuse_earlier_content(rows_[row]));
      for (int extent = 0; !reused && extent < rows_[row].extents_size(); ++extent) CO_CHECK(co_await enqueue(row, extent));
    }
    CO_CHECK(co_await store_group());
    for (Row& row : rows_) {
      if (!row.missing().empty() && !row.removed()) {
        row.clear_extents();
        Damage& damage = written_.missing.emplace_back(shelf_->damage(row.missing()));
        damage.key = row.stored_key();
        damage.sequence = row.version().sequence();
      }
      std::string key = encode_row_key(row, head_.scan());
      catalogue_.put(std::move(key), encode_row(std::move(row)));
      CO_CHECK(co_await catalogue_.flush_if_full());
    }
    co_return Result<void>();
  }

  // A change of the storage class gives a version new manifests with the same bytes.
  task<Result<bool>> reuse_earlier_content(Row& row) {
    const metadata::Version& version = row.version();
    if (version.class_since_us() == 0 || row.extents().empty() || !row.missing().empty()) co_return false;
    if (row.added() || head_.intervals().empty()) co_return false;
    std::string from = row.stored_key() + '\0', end = from;
    append_be64(from, version.sequence());
    append_be64(end, version.sequence() + 1);
    Cursor cursor(*shelf_, head_.catalogue(), Cursor::OnDamage::skip, Cursor::Caching::yes);
    CO_CHECK(co_await cursor.seek(std::move(from), std::move(end)));
    const auto is_lost = [this](const Extent& extent) { return shelf_->is_damaged(extent.stored()); };
    while (cursor.valid()) {
      CO_TRY(Row earlier, parse_row(cursor.key(), cursor.value()));
      const metadata::Version& then = earlier.version();
      if (then.modified_us() == version.modified_us() && then.etag() == version.etag() && then.size() == version.size() &&
          !earlier.extents().empty() && earlier.extents(0).kms_key() == row.extents(0).kms_key() &&
          !is_purged(*shelf_, earlier) && std::ranges::none_of(earlier.extents(), is_lost)) {
        row.mutable_extents()->Swap(earlier.mutable_extents());
        co_return true;
      }
      CO_CHECK(co_await cursor.next());
    }
    co_return false;
  }

  // Extents are gathered into groups, which are read at once.
  task<Result<void>> enqueue(std::size_t row, int number) {
    Extent& extent = *rows_[row].mutable_extents(number);
    extent.clear_stored();
    if (rows_[row].removed() || !rows_[row].missing().empty() || extent.length() == 0) co_return Result<void>();
    CO_TRY(const std::uint32_t key, co_await shelf_->key_for(extent.kms_key()));
    std::string slice = slice_key(extent, key);
    if (const auto same = places_.find(slice); same != places_.end()) {
      uses_.push_back({row, number, same->second});
      co_return Result<void>();
    }
    const std::uint64_t step = std::min<std::uint64_t>(extent.length(), step_bytes());
    const auto ends_stage = [&] { return stage_bytes_ + extent.length() > kStageBytes; };
    if (ends_stage() || group_.size() >= kGroupExtents || group_bytes_ + step > kGroupBytes) CO_CHECK(co_await store_group());
    if (ends_stage()) CO_CHECK(co_await end_stage());
    stage_bytes_ += extent.length();
    CO_TRY(const SecretKey secret, co_await shelf_->key(key));
    places_.emplace(slice, group_.size());
    uses_.push_back({row, number, group_.size()});
    group_bytes_ += step;
    Transfer& transfer = group_.emplace_back();
    transfer.row = row;
    transfer.extent = number;
    transfer.length = extent.length();
    transfer.slice = std::move(slice);
    transfer.key = secret;
    transfer.stored.set_key(key);
    co_return Result<void>();
  }

  task<Result<void>> start(Transfer& transfer) {
    if (transfer.length >= kAlwaysLookedUpFrom || index_.stored_records() <= kCachedSlicesMax) {
      CO_TRY(const auto found, co_await index_.find(transfer.slice));
      Stored stored;
      if (found && !stored.ParseFromString(*found)) co_return Error(Errc::corrupt, "a record of the index is malformed");
      transfer.known = found && !shelf_->is_damaged(stored);
      if (transfer.known) {
        transfer.stored = std::move(stored);
        co_return Result<void>();
      }
      transfer.replaced = stored.salt();
    }
    transfer.stored.set_salt(random_bytes(*shelf_->environment().rng, kSaltBytes));
    auto source = co_await open_(transfer.row, transfer.extent);
    if (!source) co_return absorb(transfer, source.error());
    transfer.source = *std::move(source);
    co_return co_await advance(transfer);
  }

  // A large step is sealed while the next extent is read. Small ones are sealed together by pack_group().
  task<Result<void>> advance(Transfer& transfer) {
    if (!is_unfinished(transfer)) co_return Result<void>();
    CO_CHECK(co_await fill(transfer, step_bytes()));
    const auto seal = [&] { seal_plain(transfer, frame_bytes_); };
    if (transfer.plain.size() >= frame_bytes_) co_await offload(shelf_->environment().blocking, seal);
    co_return Result<void>();
  }

  task<Result<void>> pack_group() {
    const auto seal = [this] {
      for (Transfer& transfer : group_) seal_plain(transfer, frame_bytes_);
    };
    co_await offload(shelf_->environment().blocking, seal);
    for (Transfer& transfer : group_) {
      auto number = static_cast<std::uint32_t>(transfer.sealed_frames - transfer.frames.size());
      for (const std::string& frame : transfer.frames) {
        CO_CHECK(co_await packs_.add(frame, number++, transfer.stored));
        written_.stored_bytes += frame.size();
      }
      transfer.frames.clear();
    }
    co_return Result<void>();
  }

  task<Result<void>> store_group() {
    if (group_.empty()) co_return Result<void>();
    CO_CHECK(co_await index_.prepare_to_find());
    const auto start_one = [this](std::size_t i) { return start(group_[i]); };
    CO_CHECK(co_await for_each_index(group_.size(), kOpensAtOnce, start_one));
    CO_CHECK(co_await pack_group());
    const auto advance_one = [this](std::size_t i) { return advance(group_[i]); };
    while (std::ranges::any_of(group_, is_unfinished)) {
      CO_CHECK(co_await for_each_index(group_.size(), kOpensAtOnce, advance_one));
      CO_CHECK(co_await pack_group());
    }
    for (const Transfer& transfer : group_) {
      written_.read_bytes += transfer.received;
      if (transfer.known) stage_bytes_ -= transfer.length;
      if (transfer.known || !transfer.lost.empty()) continue;
      std::string key = transfer.slice + (transfer.replaced.empty() ? transfer.stored.salt() : transfer.replaced);
      if (transfer.length >= kRecordedFrom) staged_[key] = transfer.stored.SerializeAsString();
      index_.put(std::move(key), transfer.stored.SerializeAsString());
    }
    for (const Use& use : uses_) {
      const Transfer& transfer = group_[use.transfer];
      if (!transfer.lost.empty()) rows_[use.row].set_missing(transfer.lost);
      *rows_[use.row].mutable_extents(use.extent)->mutable_stored() = transfer.stored;
    }
    group_.clear();
    group_bytes_ = 0;
    places_.clear();
    uses_.clear();
    co_return co_await index_.flush_if_full();
  }

  struct Use {
    std::size_t row;
    int extent;
    std::size_t transfer;
  };

  const std::shared_ptr<Shelf> shelf_;
  Head& head_;
  const std::size_t frame_bytes_;
  Sorter catalogue_, index_;
  PackWriter packs_;
  std::vector<Interval> committed_;
  std::string cursor_;
  // Progress since the last commit: records for the index, of this stage and of those whose last pack is on its way.
  Head recorded_;
  std::map<std::string, std::string> staged_, ended_;
  std::uint64_t stage_bytes_ = 0;
  TimePoint record_at_ = TimePoint::min();
  Result<void> state_;  // the first error, after which nothing is committed

  // Of the write that is under way.
  std::vector<Row> rows_;
  OpenExtent open_;
  Written written_;
  std::vector<Transfer> group_;
  std::uint64_t group_bytes_ = 0;
  std::map<std::string, std::size_t> places_;  // in group_, by slice
  std::vector<Use> uses_;
};

}  // namespace

task<Result<std::unique_ptr<Writer>>> Writer::open(Repository repository, BucketInfo info) {
  std::string id = is_usage_history(info.bucket()) ? kUsageShelf : bucket_id(info.cluster(), info.bucket().id());
  CO_TRY(auto shelf, co_await Shelf::load_to_write(std::move(repository), std::move(id), std::move(info)));
  co_return std::unique_ptr<Writer>(std::make_unique<ShelfWriter>(std::move(shelf)));
}

}  // namespace gabion::repository
