#include "server/cluster/run_marks.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/async.h"
#include "common/crypto/crc.h"
#include "common/log.h"
#include "metadata/rollback.h"
#include "server/cluster/node_marker.h"

namespace gabion::serve {
namespace {

using gateway::data::RunMark;

constexpr std::size_t kRunMarkBytesMax = MiB;
constexpr Duration kLeftBehindPatience = std::chrono::seconds(2);  // for a further drive that hangs

std::string run_key(NodeId node) { return fmt::format("{}{}/", gateway::data::kRunRecords, to_string(node)); }

std::string code_of(const RunMark& mark) { return fmt::format("{:016x}", mark.token()).substr(0, 8); }

std::uint32_t checksum_of(RunMark mark) {
  mark.clear_crc32c();
  return crc32c(0, as_bytes(mark.SerializeAsString()));
}

// A drive without a readable mark counts as the oldest.
RunMark read_run_mark(Disk& disk, const std::string& file = kRunMarkFile) {
  RunMark mark;
  const auto content = read_file(disk, file, kRunMarkBytesMax);
  return content && mark.ParseFromString(*content) && mark.crc32c() == checksum_of(mark) ? mark : RunMark();
}

// `gabion recover-metadata` loses the latest changes, and has said so.
bool is_ahead(const RunMark& mark, const RunMark& record, WallMicros recovered_us) {
  if (mark.count() == 0 || mark.recovered_us() < recovered_us) return false;
  return mark.count() > record.count() || (mark.count() == record.count() && mark.token() != record.token());
}

task<bool> write_run_mark(LocalDrive& drive, RunMark mark) {
  mark.set_crc32c(checksum_of(mark));
  auto write = [&disk = drive.files, last = drive.marked, content = mark.SerializeAsString()]() -> Result<void> {
    const std::uint64_t found = read_run_mark(disk).count();
    if (found != 0 && found < last) return Error(Errc::conflict, "it was overwritten with an earlier copy");
    return replace_file(disk, kRunMarkFile, content);
  };
  const auto written = co_await drive.calls.run(drive.readers.get_executor(), std::move(write));
  drive.missed_mark = false;
  if (written) {
    drive.marked = mark.count();
    co_return true;
  }
  if (written.error().code == Errc::conflict) drive.problem = written.error().message;
  LOG(warn, "serve", "cannot mark a drive; it will be checked at the next start", field("drive", drive.open.path),
      field("error", written.error().message));
  co_return false;
}

}  // namespace

std::uint64_t run_mark_count(Disk& disk) { return read_run_mark(disk).count(); }

RunMarks::RunMarks(const Needs& needs)
    : key_(run_key(needs.self)),
      owner_(needs.cluster.to_hex() + key_),
      host_folder_(host_state_folder(needs.config)),
      host_mark_name_(host_mark_name(needs.config)),
      drives_(needs.drives),
      config_(needs.config),
      blocking_(needs.blocking),
      clock_(needs.clock),
      token_(needs.rng.next()) {
  if (const auto folder = open_host_folder(config_)) of_host_ = read_run_mark(**folder, host_mark_name_);
  if (of_host_.owner() != owner_) of_host_.Clear();
  Mark newest;
  for (const auto& drive : drives_.all()) {
    const Mark& mark = found_[drive->id()] = read_run_mark(*drive->open.disk);
    if (mark.count() > newest.count()) newest = mark;
    if (drive->open.identity.metadata && mark.count() > of_metadata_.count()) of_metadata_ = mark;
  }
  newest_at_start_ = newest.count();
  written_ = of_metadata_.count();
  leads_alone_ = of_metadata_.led_alone();
  for (const auto& other : newest.others()) witnessed_[other.key()] = other.written();
}

bool RunMarks::is_from_later_run(Disk& disk) const {
  const Mark mark = read_run_mark(disk);
  return mark.count() > newest_at_start_ && mark.token() != token_;
}

task<Result<RunMarks::Stored>> RunMarks::read_record(Context ctx, metadata::RecordFollower& records) const {
  CO_TRY(const auto found, co_await records.read<Mark>(ctx, key_));
  co_return found.empty() ? Stored() : found.front();
}

task<Result<void>> RunMarks::check_metadata(Context ctx, metadata::Metadata& metadata) {
  metadata::RecordFollower& records = metadata.follower();
  CO_TRY(const Stored record, co_await read_record(ctx, records));
  CO_TRY(const auto current, co_await metadata.cluster_state(ctx));
  co_return refuse_if_any([&](const Mark& mark) { return is_ahead(mark, record.value, current.state.recovered_us()); });
}

Result<void> RunMarks::check_drives() const {
  return refuse_if_any([this](const Mark& mark) { return of_metadata_.count() != 0 && mark.written() > of_metadata_.count(); });
}

RunMark RunMarks::left_behind_note() {
  Mark note;
  for (const DriveId& id : stale_) {
    auto& stale = *note.add_others();
    stale.set_key(std::string(id.raw()));
    stale.set_written(count_);
    if (LocalDrive* const here = drives_.find(id)) here->missed_mark = true;
  }
  return note;
}

// It keeps the drives of earlier notes, as one that was replaced long ago may turn up alone.
Result<void> RunMarks::write_beside_marker() {
  TRY(const auto folder, open_host_folder(config_));
  const std::string name = name_beside_marker(config_, kLeftBehindFile);
  const Mark earlier = read_run_mark(*folder, name);
  for (const auto& stale : earlier.others()) marker_lacks_.try_emplace(stale.key(), stale.written());
  Mark note;
  for (const auto& [key, count] : marker_lacks_) {
    if (const auto id = DriveId::from_raw(key); !id || !lacks_log_(*id)) continue;
    auto& stale = *note.add_others();
    stale.set_key(key);
    stale.set_written(count);
  }
  note.set_crc32c(checksum_of(note));
  return replace_file(*folder, name, note.SerializeAsString());
}

// A write that fails is repeated, also after the drive has been replaced.
void RunMarks::tell_marker() {
  const bool is_new = std::exchange(marker_told_, note_) != note_;
  if (is_new) {
    for (const DriveId& id : stale_) marker_lacks_[std::string(id.raw())] = count_;
  }
  if (marker_lacks_.empty()) return;
  const auto written = write_beside_marker();
  if (written) marker_lacks_.clear();
  if (written || !is_new) return;
  LOG(error, "serve", "cannot record a stale drive beside cluster.marker, will retry", field("error", written.error().message));
}

task<void> RunMarks::write_left_behind(LocalDrive& drive) {
  while (!has_told(drive.id())) {
    const std::uint64_t number = note_;
    Mark note = left_behind_note();
    note.set_crc32c(checksum_of(note));
    auto write = [&disk = drive.files, content = note.SerializeAsString()] {
      return replace_file(disk, kLeftBehindFile, content);
    };
    const auto written = co_await drive.calls.run(drive.readers.get_executor(), std::move(write));
    if (!written) break;  // it does not count as a witness
    told_[drive.id()] = number;
  }
  being_told_.erase(drive.id());
}

task<void> RunMarks::note_left_behind(std::set<DriveId> stale, Gate& gate, Clock& clock) {
  const Executor executor = co_await asio::this_coro::executor;
  if (stale != stale_) forget_witnesses();
  stale_ = std::move(stale);
  if (!config_.cluster_marker.empty()) tell_marker();
  if (stale_.empty()) co_return;
  for (const auto& drive : drives_.all()) {
    const DriveId& id = drive->id();
    if (!drive->takes_writes() || has_told(id) || !being_told_.insert(id).second) continue;
    if (!spawn(executor, gate, "note a stale drive", write_left_behind(*drive))) being_told_.erase(id);
  }
  const auto is_awaited = [this](const auto& drive) {
    return being_told_.contains(drive->id()) && drive->is_well() && !stale_.contains(drive->id());
  };
  const TimePoint give_up = clock.now() + kLeftBehindPatience;
  while (std::ranges::any_of(drives_.all(), is_awaited) && clock.now() < give_up)
    co_await clock.sleep(std::chrono::milliseconds(2));
}

bool RunMarks::was_left_behind(const std::vector<OpenDrive>& unwritable) const {
  std::map<std::string, std::uint64_t, std::less<>> stale_at;
  const auto read_note = [&stale_at](Disk& disk, const std::string& name) {
    const Mark note = read_run_mark(disk, name);
    for (const auto& stale : note.others()) stale_at[stale.key()] = std::max(stale_at[stale.key()], stale.written());
  };
  for (const auto& drive : drives_.all()) read_note(*drive->open.disk, kLeftBehindFile);
  for (const OpenDrive& drive : unwritable) read_note(*drive.disk, kLeftBehindFile);
  if (!config_.cluster_marker.empty()) {
    if (const auto folder = open_host_folder(config_)) read_note(**folder, name_beside_marker(config_, kLeftBehindFile));
  }
  const auto may_be_current = [&](const auto& drive) {
    const auto stale = stale_at.find(drive->id().raw());
    return drive->open.identity.metadata && found_.at(drive->id()).count() > (stale == stale_at.end() ? 0 : stale->second);
  };
  return of_metadata_.count() != 0 && std::ranges::none_of(drives_.all(), may_be_current);
}

std::string RunMarks::override_code() const {
  const auto newest = std::ranges::max_element(found_, {}, [](const auto& entry) { return entry.second.count(); });
  return code_of(newest == found_.end() ? Mark() : newest->second);
}

Result<void> RunMarks::refuse_if_any(const std::function<bool(const Mark&)>& is_newer) const {
  const LocalDrive* newest = nullptr;
  Mark of_newest;
  for (const auto& drive : drives_.all()) {
    const auto found = found_.find(drive->id());
    if (found == found_.end() || !is_newer(found->second) || found->second.count() <= of_newest.count()) continue;
    newest = drive.get();
    of_newest = found->second;
  }
  if (newest == nullptr) return {};
  const std::string code = code_of(of_newest);
  if (config_.accept_older_metadata == code) return {};
  return Error(Errc::denied,
               fmt::format("the metadata is older than the drive {}, so acknowledged objects would be missing: a metadata drive "
                           "or node is absent, or was put back to an earlier copy. Bring back the newest copy. To give up the "
                           "newer changes instead, read docs/operate/snapshots.md and start with --accept-older-metadata {}",
                           newest->open.path, code));
}

// A drive is ahead here only if the operator has accepted the older metadata.
task<Result<void>> RunMarks::note_if_rolled_back(Context ctx, metadata::Metadata& metadata, Mark record,
                                                 WallMicros recovered_us) {
  Mark newest = of_host_;
  for (const auto& [id, mark] : found_) {
    if (mark.count() > newest.count()) newest = mark;
  }
  if (!is_ahead(newest, record, recovered_us)) co_return Result<void>();
  const char* const witness = newest.owner().empty() ? "a drive" : "a node's marker";
  // A mark of release 0.6.0 has no time.
  const auto noted = co_await metadata::note_rollback(metadata, ctx, clock_, witness, record.time_us(),
                                                      newest.time_us() != 0 ? newest.time_us() : clock_.wall());
  if (noted || noted.error().code != Errc::exhausted) co_return noted;
  LOG(error, "serve", "the cluster was rolled back, and its metadata is too full to record that");
  co_return Result<void>();
}

task<Result<void>> RunMarks::begin(Context ctx, metadata::Metadata& metadata, bool fresh) {
  records_ = &metadata.follower();
  CO_TRY(Stored record, co_await read_record(ctx, *records_));
  CO_TRY(const auto current, co_await metadata.cluster_state(ctx));
  CO_CHECK(co_await note_if_rolled_back(ctx, metadata, record.value, current.state.recovered_us()));
  count_ = std::max(count_.load(), of_host_.count());  // so that a return to the lost history shows too
  for (const auto& drive : drives_.all()) {
    const Mark& mark = found_[drive->id()];
    count_ = std::max(count_.load(), mark.count());
    const bool is_new = fresh || (mark.count() == 0 && std::ranges::count(config_.replace, drive->open.path) != 0);
    if (!drive->up || is_new) continue;
    const bool is_current = mark.count() == record.value.count() && mark.token() == record.value.token();
    const bool is_unchanged = is_current && !drive->store->recovered().rebuilt && drive->suspicions() == 0;
    if (is_unchanged && mark.whole()) continue;
    drive->check = {mark.check_next(), is_unchanged ? mark.checked() : 0};
    ++drive->doubts;
    drive->check_suspicions = drive->doubts;
  }
  mark_ = record.value;
  const auto set = co_await set_mark(ctx, std::move(record), current.state.recovered_us());
  // A node whose metadata is full must still start. Its drives are open from here on, whatever their count.
  if (!set) co_await write_marks(false);
  // The second mark tells that the drives have the first.
  else
    (void)co_await advance(ctx, current.state.recovered_us());
  co_return Result<void>();
}

task<Result<std::uint64_t>> RunMarks::count_all(Context ctx) {
  CO_TRY(const auto all, co_await records_->read<Mark>(ctx, std::string(gateway::data::kRunRecords)));
  std::uint64_t sum = 0;
  for (const Stored& stored : all) {
    witness(stored.key, stored.value);
    sum += stored.value.count();
  }
  co_return sum;
}

task<Result<void>> RunMarks::advance(Context ctx, WallMicros recovered_us) {
  CO_TRY(Stored record, co_await read_record(ctx, *records_));
  // What follow() is told lags, and this may be the last mark before a stop.
  CO_CHECK(co_await count_all(ctx));
  if (record.value.count() < mark_.count() && recovered_us == mark_.recovered_us()) {
    co_return Error(Errc::denied, "the metadata has lost changes that this node has seen: it was put back to an earlier copy");
  }
  if (record.value.count() > count_) {
    LOG(error, "serve", "this node was put back or cloned; checking its drives");
    for (const auto& drive : drives_.all()) ++drive->doubts;
  }
  co_return co_await set_mark(ctx, std::move(record), recovered_us);
}

task<Result<void>> RunMarks::set_mark(Context ctx, Stored record, WallMicros recovered_us) {
  // Counted first, as a commit that fails may still happen.
  count_ = std::max(count_.load(), record.value.count()) + 1;
  Mark next;
  next.set_count(count_);
  next.set_token(token_);
  next.set_written(written_);
  next.set_recovered_us(recovered_us);
  next.set_time_us(clock_.wall());
  CO_CHECK(co_await records_->replace(ctx, key_, record.revision, next.SerializeAsString()));
  mark_ = next;
  co_await write_marks(false);
  co_await write_host_mark();
  co_return Result<void>();
}

task<void> RunMarks::write_host_mark() {
  Mark mark = mark_;
  mark.set_owner(owner_);
  mark.set_crc32c(checksum_of(mark));
  auto write = [this, content = mark.SerializeAsString()]() -> Result<void> {
    TRY(const auto folder, PosixDisk::open_root(host_folder_));
    return replace_file(*folder, host_mark_name_, content);
  };
  const auto written = co_await offload(blocking_, std::move(write));
  if (std::exchange(host_write_failed_, !written) || written) co_return;
  LOG(info, "serve", "this host cannot keep a marker, so it will notice no rollback and no drive that failed to mount",
      field("error", written.error().message));
}

task<void> RunMarks::mark_closed() { return write_marks(true); }

task<void> RunMarks::write_marks(bool closed) {
  Mark mark = mark_;
  mark.set_led_alone(leads_alone_);
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [key, written] : witnessed_) {
      auto& other = *mark.add_others();
      other.set_key(key);
      other.set_written(written);
    }
  }
  // The metadata drives come first. A newer mark on another drive then proves them old, before their log is opened.
  for (const bool of_metadata : {true, false}) {
    std::vector<task<bool>> writes;
    for (const auto& drive : drives_.all()) {
      if (drive->open.identity.metadata != of_metadata) continue;
      if (!drive->takes_writes() || (of_metadata && lacks_log_(drive->id()))) {
        drive->missed_mark = of_metadata;
        continue;
      }
      mark.set_whole(closed && !drive->is_incomplete());
      mark.set_check_next(drive->check.next);
      mark.set_checked(closed ? drive->current_check().checked : 0);
      writes.push_back(write_run_mark(*drive, mark));
    }
    if (writes.empty()) continue;
    const auto done = co_await gather(std::move(writes));
    if (!of_metadata || std::ranges::count(done, false) != 0) continue;
    written_ = mark.count();
    mark.set_written(written_);
  }
}

void RunMarks::follow(const metadata::Record& record) {
  Mark mark;
  if (!record.key().starts_with(gateway::data::kRunRecords) || !mark.ParseFromString(record.value())) return;
  if (record.key() == key_) heard_count_ = mark.count();
  witness(record.key(), mark);
}

void RunMarks::witness(const std::string& key, const Mark& mark) {
  const std::lock_guard lock(mutex_);
  if (key != key_) witnessed_[key] = mark.written();
}

task<Result<rpc::Reply>> RunMarks::handle(Context, rpc::Peer peer, rpc::Method, std::string, Bytes) {
  gateway::data::WitnessedMark answer;
  {
    const std::lock_guard lock(mutex_);
    if (const auto found = witnessed_.find(run_key(peer.node)); found != witnessed_.end()) answer.set_written(found->second);
  }
  co_return rpc::Reply{answer.SerializeAsString(), Bytes()};
}

}  // namespace gabion::serve
