#include "gateway/audit/log.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "common/encoding.h"
#include "common/log.h"

namespace gabion::gateway::audit {
namespace {


// Before each text in the queue.
struct Entry {
  WallMicros time = 0;
  std::uint64_t size = 0;
};

}  // namespace

Log::Log(LogOptions options, std::vector<Disk*> disks, const SigningKey& key, Executor writer, Clock& clock)
    : options_(std::move(options)), key_(key), writer_(std::move(writer)), clock_(clock),
      segments_(std::move(disks), options_.keeping), vouched_at_(clock.now()) {
  go_on_from_end();
  chain_checkpoint();  // what was recovered is vouched for at once
  write();
}

void Log::go_on_from_end() {
  const auto segments = segments_.segments();
  const auto end = find_end(segments);
  std::string start = fmt::format(",\"version\":\"{}\"", options_.version);
  if (end && *end) {
    behind_ = last_ = std::max((*end)->sequence, segments.back().first - 1);
    hash_ = (*end)->hash;
    if ((*end)->torn_bytes != 0) start += fmt::format(",\"tornBytes\":{}", (*end)->torn_bytes);
  } else {
    if (!end) LOG(error, "audit", "cannot read the end of the audit log, starting a new chain",
                  field("error", end.error().message));
    last_ = segments.empty() ? 0 : segments.back().first;
    hash_ = kNoHash;
  }
  // No number is used twice, whatever became of what was behind the end: damaged, or on a disk that is not here now.
  last_ = std::max(last_, clock_.wall());
  if (hash_ == kNoHash) behind_ = last_;
  chain(clock_.wall(), fmt::format("\"type\":\"{}\"{}}}", kStart, start));
}

void Log::start() { spawn(writer_, gate_, "audit", tick()); }

task<void> Log::stop() {
  stopping_.set();
  co_await gate_.close();
  auto finish = [this] {
    take_queue();
    chain_own(kStop, "", 0);
    chain_checkpoint();
    write();
  };
  co_await offload(writer_, std::move(finish));
}

task<void> Log::tick() {
  while (!stopping_) {
    co_await stopping_.sleep(clock_, options_.flush_interval);
    flush();
    const std::uint64_t expired = works_ ? segments_.expired(clock_.believed()) : 0;
    if (expired == 0) continue;
    // The record that says so is there before they go.
    chain_own(kRemoved, "through", expired);
    write();
    if (works_) segments_.remove_through(expired);
  }
}

void Log::leave(Disk& disk) {
  asio::post(writer_, [this, &disk] {
    const std::uint64_t gone = segments_.leave(disk);
    if (gone != 0) chain_own(kDriveLost, "through", std::min(gone, durable_.load()));
  });
}

void Log::take_back(Disk& disk) {
  asio::post(writer_, [this, &disk] { segments_.take_back(disk); });
}

void Log::avoid(Disk& disk) {
  asio::post(writer_, [this, &disk] { segments_.avoid(disk); });
}

// --- On the threads of requests ---

std::uint64_t Log::enqueue(std::string_view text, Room room) {
  Entry entry;
  entry.size = text.size();
  bool wake = false;
  std::uint64_t count = 0;
  {
    const std::lock_guard lock(mutex_);
    if (room == Room::bounded && queue_.size() + text.size() > options_.queue_bytes) {
      ++lost_in_queue_;
      lost_.add();
      return queued_;
    }
    entry.time = clock_.wall();  // under the lock, so that times are in the order of the records
    queue_.append(reinterpret_cast<const char*>(&entry), sizeof entry);
    queue_ += text;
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
  return read_page(segments_.segments(), from, through, most);
}

// --- On the writer ---

void Log::flush() {
  // What no disk takes must not grow without end. It waits in the queue, which has a limit.
  if (lines_.size() < options_.queue_bytes) take_queue();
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
  if (rest.empty()) key_.finish_checkpoint(lines_, start);
  else lines_ += rest;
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
  if (lines_.empty()) return;
  auto written = segments_.append(behind_, lines_);
  // Who waits need not hear of a disk that fails when there is another, or of a sync that fails once.
  if (!written) written = segments_.append(behind_, lines_);
  if (!written) {
    if (works_.exchange(false)) LOG(error, "audit", "the audit log cannot be written", field("error", written.error().message));
    return;
  }
  if (!works_.exchange(true)) LOG(info, "audit", "the audit log is writable again", field("lost", lost_.value()));
  durable_ = behind_ = last_;
  kept_count_ = taken_count_;
  lines_.clear();
  if (checkpoint_.empty()) return;
  const std::lock_guard lock(mutex_);
  newest_checkpoint_ = std::exchange(checkpoint_, "");
}

}  // namespace gabion::gateway::audit
