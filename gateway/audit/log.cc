#include "gateway/audit/log.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "common/encoding.h"
#include "common/log.h"
#include "common/text.h"

namespace gabion::gateway::audit {
namespace {

// Before each text in the queue.
struct Entry {
  WallMicros time = 0;
  std::uint64_t size = 0;
};

}  // namespace

Log::Log(LogOptions options, LogDisks disks, const SigningKey& key, Executor writer, Clock& clock)
    : options_(std::move(options)),
      key_(key),
      writer_(std::move(writer)),
      clock_(clock),
      segments_(std::move(disks), options_.keeping, clock),
      vouched_at_(clock.now()) {
  go_on_from_end();
  chain_checkpoint();  // what was recovered is vouched for at once
  write();
  segments_.sync();
}

// A node that fails to start has not crashed.
Log::~Log() {
  if (!is_started_) finish();
}

void Log::go_on_from_end() {
  const auto segments = segments_.segments();
  const auto found = find_end(segments);
  if (!found)
    LOG(error, "audit", "cannot read the end of the audit log, starting a new chain", field("error", found.error().message));
  const std::optional<End> end = found ? *found : std::nullopt;
  std::string start = fmt::format(",\"version\":\"{}\"", options_.version);
  if (end) {
    behind_ = last_ = std::max(end->sequence, segments.back().first - 1);
    hash_ = end->hash;
    if (end->torn_bytes != 0) start += fmt::format(",\"tornBytes\":{}", end->torn_bytes);
  } else {
    last_ = segments.empty() ? 0 : segments.back().first;
    hash_ = kNoHash;
  }
  // No number is used twice, whatever became of what was behind the end: damaged, or on a disk that is not here now.
  last_ = std::max(last_, clock_.wall());
  if (hash_ == kNoHash) behind_ = last_;
  const bool is_whole = recover_queue(end ? end->sequence : 0);
  take_queue();
  chain(clock_.wall(), fmt::format("\"type\":\"{}\"{}}}", kStart, start));
  if (end && !end->is_stopped && !is_whole) chain_gap("the node crashed or lost power after " + iso_date(end->time));
  if (!found || segments_.has_lost_segments()) chain_gap("files of the log had disappeared when the node started");
}

// Queues what the last run had queued behind the record `written`. False: that may not be all.
bool Log::recover_queue(std::uint64_t written) {
  const auto requeue = [&](std::uint64_t number, std::string_view entry) {
    WallMicros time = 0;
    if ((number != 0 && number <= written) || entry.size() <= sizeof time) return;
    std::memcpy(&time, entry.data(), sizeof time);
    push(time, entry.substr(sizeof time));
  };
  const std::lock_guard lock(mutex_);
  return options_.crash_buffer && options_.crash_buffer->recover(requeue);
}

void Log::chain_gap(std::string_view cause) {
  LOG(warn, "audit", "records may be missing from the audit log", field("cause", cause));
  chain(clock_.wall(), fmt::format("\"type\":\"{}\",\"detail\":\"{}\"}}", kGap, cause));
  lost_.add();
}

void Log::start() {
  is_started_ = true;
  spawn(writer_, gate_, "audit", tick());
  spawn(writer_, gate_, "audit repair", repair());
}

task<void> Log::stop() {
  stopping_.set();
  co_await gate_.close();
  auto work = [this] { finish(); };
  co_await offload(writer_, std::move(work));
}

void Log::finish() {
  write();
  if (!lines_.empty()) return;
  take_queue();
  chain_own(kStop, "", 0);
  chain_checkpoint();
  write();
  segments_.sync();
}

task<void> Log::tick() {
  while (!stopping_) {
    co_await stopping_.sleep(clock_, options_.flush_interval);
    flush();
    segments_.sync();
    const std::uint64_t expired = works_ ? segments_.expired(clock_.believed()) : 0;
    if (expired == 0) continue;
    // The record that says so is there before they go.
    chain_own(kRemoved, "through", expired);
    write();
    if (works_) segments_.remove_through(expired);
  }
}

// Rests for as long as it has worked.
task<void> Log::repair() {
  while (!stopping_) {
    const TimePoint began = clock_.now();
    bool has_worked = false;
    if (copier_) has_worked = co_await segments_.repair_one(copier_);
    co_await stopping_.sleep(clock_, has_worked ? clock_.now() - began : options_.flush_interval);
  }
}

void Log::use_disks(LogDisks disks, Executor copier) {
  asio::post(writer_, [this, disks = std::move(disks), copier = std::move(copier)] {
    segments_.use_disks(disks);
    copier_ = copier;
    stopping_.wake();
  });
}

// --- On the threads of requests ---

void Log::push(WallMicros time, std::string_view text) {
  const Entry entry{time, text.size()};
  queue_.append(reinterpret_cast<const char*>(&entry), sizeof entry);
  queue_ += text;
  if (options_.crash_buffer) options_.crash_buffer->append({{reinterpret_cast<const char*>(&time), sizeof time}, text});
}

std::uint64_t Log::enqueue(std::string_view text, Room room) {
  bool wake = false;
  std::uint64_t count = 0;
  {
    const std::lock_guard lock(mutex_);
    if (room == Room::bounded && queue_.size() + text.size() > options_.queue_bytes) {
      ++lost_in_queue_;
      lost_.add();
      if (options_.crash_buffer) options_.crash_buffer->mark_incomplete();
      return queued_;
    }
    push(clock_.wall(), text);  // under the lock, so that times are in the order of the records
    count = ++queued_;
    wake = room == Room::bounded && queue_.size() >= options_.batch_bytes && !std::exchange(woken_, true);
  }
  records_.add();
  if (wake) asio::post(writer_, [this] { flush(); });
  return count;
}

void Log::record(const Event& event) {
  thread_local std::string text;
  text.clear();
  append_event(text, event);
  enqueue(text, Room::bounded);
}

task<Result<void>> Log::record_durably(std::span<const Event> events) {
  std::uint64_t count = 0;
  std::string text;
  for (const Event& event : events) {
    text.clear();
    append_event(text, event);
    count = enqueue(text, Room::always);
  }
  return wait_for(count);
}

task<Result<void>> Log::wait_for(std::uint64_t count) {
  // Of all that wait, the first to get here writes for the others too.
  auto kept = [this, count] {
    if (kept_count_ < count) flush();
    return kept_count_ >= count;
  };
  const bool durable = co_await offload(writer_, std::move(kept));
  if (durable) co_return Result<void>();
  co_return Error(Errc::unavailable, "the audit log cannot be written");
}

LogStatus Log::status() const {
  LogStatus out;
  out.works = works_;
  out.records = records_.value();
  out.lost = lost_.value();
  out.last = durable_;
  const std::lock_guard lock(mutex_);
  out.checkpoint = newest_checkpoint_;
  return out;
}

Result<Page> Log::read(const Cursor& from, std::size_t most) const {
  const std::uint64_t through = durable_;
  auto page = read_page(segments_.segments(), from, through, most);
  // A file may just have been replaced by an encrypted one.
  return page ? std::move(page) : read_page(segments_.segments(), from, through, most);
}

// --- On the writer ---

void Log::flush() {
  // What no disk takes must not grow without end. It waits in the queue, which has a limit.
  write();
  if (!lines_.empty()) return;
  take_queue();
  const bool due = unvouched_ >= options_.checkpoint_records || clock_.now() - vouched_at_ >= options_.checkpoint_interval;
  if (unvouched_ != 0 && due) chain_checkpoint();
  write();
}

void Log::take_queue() {
  taken_.clear();
  std::uint64_t lost = 0;
  {
    const std::lock_guard lock(mutex_);
    queue_.swap(taken_);
    taken_count_ = queued_;
    lost = std::exchange(lost_in_queue_, 0);
    woken_ = false;
    if (options_.crash_buffer) options_.crash_buffer->seal(last_ + 1);
  }
  for (std::string_view rest = taken_; !rest.empty();) {
    Entry entry;
    std::memcpy(&entry, rest.data(), sizeof entry);
    chain(entry.time, rest.substr(sizeof entry, entry.size));
    rest.remove_prefix(sizeof entry + entry.size);
  }
  if (lost != 0) chain_own(kLost, "records", lost);
}

void Log::chain(WallMicros time, std::string_view rest) {
  const std::size_t start = lines_.size();
  Place place;
  place.node = options_.node;
  place.sequence = ++last_;
  place.previous = hash_;
  place.time = time;
  append_place(lines_, place);
  if (rest.empty())
    key_.finish_checkpoint(lines_, start);
  else
    lines_ += rest;
  digest_.update(as_bytes(std::string_view(lines_).substr(start)));
  const std::string digest = digest_.finish();
  hash_.clear();
  hex_append(hash_, as_bytes(digest));
  lines_ += '\n';
  ++unvouched_;
}

void Log::chain_own(std::string_view type, std::string_view name, std::uint64_t number) {
  const std::string value = name.empty() ? "" : fmt::format(",\"{}\":{}", name, number);
  chain(clock_.wall(), fmt::format("\"type\":\"{}\"{}}}", type, value));
}

void Log::chain_checkpoint() {
  const std::size_t start = lines_.size();
  chain(clock_.wall(), "");
  checkpoint_ = lines_.substr(start, lines_.size() - start - 1);
  unvouched_ = 0;
  vouched_at_ = clock_.now();
}

void Log::write() {
  if (!lines_.empty() && !write_lines()) return;
  const std::lock_guard lock(mutex_);
  if (options_.crash_buffer) options_.crash_buffer->release();
  if (!checkpoint_.empty()) newest_checkpoint_ = std::exchange(checkpoint_, "");
}

bool Log::write_lines() {
  auto written = segments_.append(behind_, lines_);
  // Who waits need not hear of a disk that fails when there is another, or of a sync that fails once.
  if (!written) written = segments_.append(behind_, lines_);
  if (!written) {
    if (works_.exchange(false)) LOG(error, "audit", "the audit log cannot be written", field("error", written.error().message));
    return false;
  }
  if (!works_.exchange(true)) LOG(info, "audit", "the audit log is writable again", field("lost", lost_.value()));
  durable_ = behind_ = last_;
  kept_count_ = taken_count_;
  lines_.clear();
  return true;
}

}  // namespace gabion::gateway::audit
