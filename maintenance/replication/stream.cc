#include "maintenance/replication/stream.h"

#include <algorithm>

#include "common/log.h"
#include "maintenance/remotes/import_origin.h"

namespace gabion::replication {
namespace {

constexpr Duration kBusyLook = std::chrono::milliseconds(50);
constexpr Duration kIdleLook = std::chrono::milliseconds(500);  // whether to stop; it asks nobody
constexpr Duration kSaveGap = std::chrono::milliseconds(500);
constexpr Duration kCountGap = std::chrono::seconds(1);
constexpr Duration kFirstPause = std::chrono::milliseconds(250), kLongestPause = std::chrono::seconds(15);
constexpr Duration kBusyCheckGap = std::chrono::seconds(10), kIdleCheckGap = std::chrono::seconds(60);
constexpr int kReadAttempts = 25;  // about five minutes, in which a node can restart
constexpr int kGapsListed = 20;
constexpr std::size_t kReasonBytesMax = 500;

std::string reason_of(const Error& error) {
  std::size_t end = std::min(error.message.size(), kReasonBytesMax);
  while (end != 0 && (error.message[end] & 0xc0) == 0x80) --end;
  return error.message.substr(0, end);
}

// A version that the target's restore has left out is a failure only while it is current.
bool is_ended_by(const FailedVersion& failed, const Item& item) {
  if (failed.key() != item.key) return false;
  if (item.kind == Item::Kind::removed) return failed.sequence() == item.version.sequence();
  return failed.sequence() < item.version.sequence() && failed.reason().starts_with("ReplicaUndone");
}

void clear_failures(Progress& progress) {
  progress.clear_failed();
  progress.clear_unlisted();
  progress.clear_unlisted_from();
  progress.clear_unlisted_to();
}

}  // namespace

void restart(Progress& progress, bool replicas, WallMicros now) {
  progress.clear_cursor();
  progress.set_scan_us(now);
  progress.set_oldest_pending_us(now);
  progress.set_replicas(replicas);
  if (progress.has_audit()) progress.mutable_audit()->clear_revision();
  progress.clear_witness();
  progress.clear_history_gaps();
  progress.clear_listed_gaps();
  clear_failures(progress);
}

Stream::Stream(Needs needs, Route route, Progress progress)
    : needs_(std::move(needs)), route_(std::move(route)), progress_(std::move(progress)), fetched_(progress_.cursor()) {}

task<void> Stream::run() {
  const std::string own;
  for (Backoff backoff(kFirstPause, kLongestPause); !stopping_;) {
    const auto done = co_await step();
    if (done) {
      backoff.reset();
      troubles_.erase(own);
      co_await rest();
    } else if (done.error().code == Errc::conflict) {
      stopping_.set();
    } else {
      co_await back_off(own, done.error(), backoff);
    }
  }
  co_await gate_.close();
  advance();
  co_await save(true);  // only spares the next stream some questions
}

task<Result<void>> Stream::step() {
  if (std::exchange(retry_wanted_, false)) {
    for (const FailedVersion& failed : progress_.failed()) {
      Item item;
      item.key = failed.key();
      enqueue(std::move(item), true, nullptr);
    }
  }
  Result<void> fetched;
  if (queued_.objects >= needs_.window) {
    fetched = co_await look_ahead();
  } else if (!caught_up_) {
    fetched = co_await fetch();
  }
  const Executor executor = co_await asio::this_coro::executor;
  for (std::size_t wanted = ready_.size(); wanted != 0 && workers_ < needs_.workers; --wanted) {
    if (spawn(executor, gate_, "replication", work())) ++workers_;
  }
  const bool has_news = !next_witness_.version().empty(), has_witness = progress_.has_witness();
  if (!has_witness && has_news) *progress_.mutable_witness() = std::exchange(next_witness_, {});
  const bool is_due = needs_.clock.now() - (has_news ? kBusyCheckGap : kIdleCheckGap) >= checked_at_;
  if (is_due && !checking_ && (has_witness || needs_.must_connect)) {
    checking_ = true;
    if (!spawn(executor, gate_, "check a replication target", check_target())) checking_ = false;
  }
  if (needs_.audit && needs_.clock.now() >= next_audit_) {
    next_audit_ = TimePoint::max();
    spawn(executor, gate_, "audit a replication target", audit_target());
  }
  advance();
  if (caught_up_ && lanes_.empty()) has_waited_ = false;
  CO_CHECK(co_await save(false));
  co_return fetched;
}

task<void> Stream::rest() {
  if (!caught_up_) {
    if (queued_.objects >= needs_.window) co_await needs_.clock.sleep(kBusyLook);
    co_return;
  }
  const bool idle = lanes_.empty() && progress_.SerializeAsString() == saved_;
  if (co_await needs_.source.wait(needs_.clock.now() + (idle ? kIdleLook : kBusyLook))) caught_up_ = false;
}

// --- From the source into the lanes ---

const Rule* Stream::rule_for(const Item& item) const {
  // A replica is not sent on, so two buckets can replicate to each other.
  const bool sends_replicas = progress_.replicas() && item.time == 0;
  if (item.kind == Item::Kind::removed || (item.version.source().replica() && !sends_replicas)) return nullptr;
  return route_.select(item.key, item.version);
}

Stream::Amount Stream::amount_of(const Batch& batch) const {
  Amount out;
  for (const Item& item : batch.items) {
    if (rule_for(item) == nullptr) continue;
    ++out.objects;
    if (item.kind != Item::Kind::changed) out.bytes += item.version.size();
  }
  return out;
}

task<Result<void>> Stream::fetch() {
  const bool was_calm = whole_keys_ == 0;
  CO_TRY(Batch batch, co_await needs_.source.next(fetched_));
  const Amount amount = amount_of(batch);
  beyond_.objects -= std::min(beyond_.objects, amount.objects);
  beyond_.bytes -= std::min(beyond_.bytes, amount.bytes);
  if (batch.caught_up || beyond_.objects == 0) {
    beyond_ = {};
    counted_.reset();
  }
  fetched_ = batch.cursor;
  caught_up_ = batch.caught_up;
  Mark& mark = marks_.emplace_back();
  mark.cursor = std::move(batch.cursor);
  mark.scan = batch.scan;
  if (batch.scan) {
    // The feed scans again after an outage that was longer than its journal is kept.
    if (progress_.scan_us() == 0) progress_.set_scan_us(needs_.clock.wall());
    careful_ = true;
    enqueue_scanned(std::move(batch.items), mark);
    co_return Result<void>();
  }
  last_whole_key_.clear();
  for (Item& item : batch.items) {
    const auto is_ended = [&](const FailedVersion& failed) { return is_ended_by(failed, item); };
    const bool ends_failure =
        item.kind != Item::Kind::changed && (lanes_.contains(item.key) || std::ranges::any_of(progress_.failed(), is_ended));
    const bool undeletes =
        item.kind == Item::Kind::removed && item.version.delete_marker() && route_.select(item.key, item.version) != nullptr;
    if (ends_failure || rule_for(item) != nullptr) enqueue(item, false, &mark);
    if (undeletes) enqueue(std::move(item), true, &mark);
  }
  if (caught_up_ && was_calm && whole_keys_ == 0) careful_ = false;
  co_return Result<void>();
}

// The first and the last key may have older versions in other batches, which must be sent first.
void Stream::enqueue_scanned(std::vector<Item> items, Mark& mark) {
  if (items.empty()) return;
  const Item first = items.front(), last = items.back();
  if (first.key != last_whole_key_) enqueue(first, true, &mark);
  for (auto end = items.begin(); end != items.end();) {
    const auto begin = end;
    end = std::find_if(begin, items.end(), [&](const Item& item) { return item.key != begin->key; });
    if (begin == items.begin() || end == items.end()) continue;
    for (auto item = end; item-- != begin;) {
      if (rule_for(*item) != nullptr) enqueue(std::move(*item), false, &mark);
    }
  }
  if (last.key != first.key) enqueue(last, true, &mark);
  last_whole_key_ = last.key;
}

void Stream::enqueue(Item item, bool whole_key, Mark* mark) {
  if (whole_key) {
    ++whole_keys_;
    careful_ = true;
  }
  if (mark != nullptr) {
    ++mark->unfinished;
    if (mark->oldest == 0) mark->oldest = item.time;
  }
  ++queued_.objects;
  if (item.kind == Item::Kind::added || item.kind == Item::Kind::scanned) queued_.bytes += item.version.size();
  std::deque<Work>& lane = lanes_[item.key];
  if (lane.empty()) ready_.push_back(item.key);
  Work& work = lane.emplace_back();
  work.item = std::move(item);
  work.whole_key = whole_key;
  work.careful = careful_;
  work.mark = mark;
}

task<Result<void>> Stream::look_ahead() {
  if (caught_up_ || needs_.clock.now() < next_count_) co_return Result<void>();
  CO_TRY(const Batch batch, co_await needs_.source.next(counted_.value_or(fetched_)));
  const Amount amount = amount_of(batch);
  beyond_.objects += amount.objects;
  beyond_.bytes += amount.bytes;
  counted_ = batch.cursor;
  if (batch.caught_up) next_count_ = needs_.clock.now() + kCountGap;
  co_return Result<void>();
}

// --- Progress ---

void Stream::advance() {
  const auto is_scan = [](const Mark& mark) { return mark.scan; };
  while (!marks_.empty() && marks_.front().unfinished == 0) {
    progress_.set_cursor(std::move(marks_.front().cursor));
    if (std::ranges::none_of(marks_, is_scan)) {
      progress_.clear_scan_us();
      progress_.clear_replicas();
      progress_.clear_fills_history();
    }
    marks_.pop_front();
  }
  // Behind an unfinished mark, only the last of several finished ones is needed.
  for (auto mark = marks_.begin(); mark != marks_.end();) {
    const auto next = std::next(mark);
    if (next != marks_.end() && mark->unfinished == 0 && next->unfinished == 0) marks_.erase(mark);
    mark = next;
  }
  if (progress_.scan_us() != 0) {
    progress_.set_oldest_pending_us(progress_.scan_us());
  } else if (!marks_.empty() || caught_up_) {
    progress_.set_oldest_pending_us(marks_.empty() ? 0 : marks_.front().oldest);
  }
  progress_.set_pending_objects(queued_.objects + beyond_.objects);
  progress_.set_pending_bytes(queued_.bytes + beyond_.bytes);
  const auto longest = std::ranges::min_element(troubles_, {}, [](const auto& entry) { return entry.second.since; });
  progress_.set_problem(troubles_.empty() ? std::string() : longest->second.message);
  progress_.set_problem_since_us(troubles_.empty() ? 0 : longest->second.since);
}

task<Result<void>> Stream::save(bool at_once) {
  if (!at_once && needs_.clock.now() < next_save_) co_return Result<void>();
  std::string bytes = progress_.SerializeAsString();
  if (bytes == saved_) co_return Result<void>();
  const std::string cursor = progress_.cursor();
  next_save_ = needs_.clock.now() + kSaveGap;
  CO_CHECK(co_await needs_.save(progress_));
  if (cursor != released_) CO_CHECK(co_await needs_.source.release(cursor));
  released_ = cursor;
  saved_ = std::move(bytes);
  co_return Result<void>();
}

task<void> Stream::audit_target() {
  const Audit before = progress_.audit();
  const auto audit = co_await needs_.audit(before);
  // A new state is looked at again soon, as the operator may be at work. One that lasts must not cost many requests.
  const bool has_advanced = audit && audit->after() != before.after();
  audit_gap_ = has_advanced || (audit && audit->key() != before.key()) ? kCountGap : std::min(2 * audit_gap_, kIdleCheckGap);
  next_audit_ = needs_.clock.now() + (has_advanced ? Duration::zero() : audit_gap_);
  if (audit && audit->revision() != 0) *progress_.mutable_audit() = *audit;
}

// --- A target that was put back ---

task<void> Stream::check_target() {
  const Witness next = next_witness_;
  Result<bool> keeps = true;
  while (keeps && !before_pauses_.empty()) {
    auto earlier = before_pauses_.extract(before_pauses_.begin());
    keeps = co_await keeps_witness(earlier.mapped());
    if (!keeps) before_pauses_.insert(std::move(earlier));
  }
  if (keeps) keeps = co_await keeps_witness(progress_.witness());
  checked_at_ = needs_.clock.now();
  checking_ = false;
  if (keeps && !*keeps) progress_.clear_witness();
  if (!keeps || next.version().empty()) co_return;
  *progress_.mutable_witness() = next;
  if (next_witness_.version() == next.version()) next_witness_.Clear();
}

void Stream::note_witness(const std::string& key, const std::string& version) {
  constexpr Duration kRestartTimeMin = std::chrono::milliseconds(100);
  constexpr std::size_t kPausesChecked = 4;
  const TimePoint now = needs_.clock.now(), before = std::exchange(sent_at_, now);
  if (!next_witness_.version().empty() && now - before >= kRestartTimeMin) before_pauses_.emplace(now - before, next_witness_);
  if (before_pauses_.size() > kPausesChecked) before_pauses_.erase(before_pauses_.begin());
  next_witness_.set_key(key);
  next_witness_.set_version(version);
}

// Garage names versions and keeps none, so a replicated deletion leaves nothing there.
task<Result<bool>> Stream::is_deleted_for_good(s3client::Client& client, std::string key) {
  bool is_deleted = true;
  for (std::optional<std::string> after;;) {
    CO_TRY(const auto versions, co_await needs_.source.history(key, after));
    if (versions.empty()) break;
    is_deleted = versions.back().version.delete_marker();
    after = versions.back().version.version_id();
  }
  if (!is_deleted) co_return false;
  s3client::ListOptions options;
  options.prefix = std::move(key);
  const auto listed = co_await client.list_versions(route_.target, std::move(options));
  if (!listed && s3client::retry_helps(listed.error())) co_return listed.error();
  co_return !listed && listed.error().code == Errc::invalid;
}

// False: the target has lost it, or a lifecycle rule there may remove it.
task<Result<bool>> Stream::keeps_witness(Witness witness) {
  CO_TRY(const auto client, co_await needs_.connect());
  if (witness.version().empty()) co_return false;
  const auto current = co_await client->head(s3client::ObjectName(route_.target, witness.key()));
  if (current && current->version == witness.version()) co_return !current->headers.contains("x-amz-expiration");
  if (!current && s3client::retry_helps(current.error())) co_return current.error();
  const auto older = co_await client->head(s3client::ObjectName(route_.target, witness.key(), witness.version()));
  if (older) co_return false;
  if (s3client::error_code(older.error()) == "DeleteMarker") co_return true;
  if (older.error().code == Errc::invalid) co_return false;  // a marker's 405 without that header
  if (older.error().code != Errc::not_found) co_return older.error();
  CO_TRY(const bool is_explained, co_await is_deleted_for_good(*client, witness.key()));
  if (is_explained) co_return false;
  Item lost;
  lost.key = witness.key();
  note_failure(lost,
               Error(Errc::invalid, "the target has lost this replica, and may lack others; a retry compares all versions"));
  progress_.set_unlisted(progress_.unlisted() + 1);
  co_return false;
}

// --- From the lanes to the target ---

task<void> Stream::work() {
  while (!stopping_ && !ready_.empty()) {
    const auto lane = lanes_.find(ready_.front());
    ready_.pop_front();
    const Work& first = lane->second.front();
    const Item& item = first.item;
    if (first.whole_key) {
      co_await send_key(item.key);
    } else {
      co_await send_version(item, first.careful);
    }
    if (stopping_) break;
    if (first.whole_key) --whole_keys_;
    if (first.mark != nullptr) --first.mark->unfinished;
    --queued_.objects;
    if (item.kind == Item::Kind::added || item.kind == Item::Kind::scanned) queued_.bytes -= item.version.size();
    lane->second.pop_front();
    if (lane->second.empty()) {
      newest_imports_.erase(lane->first);
      lanes_.erase(lane);
    } else {
      ready_.push_back(lane->first);
    }
  }
  --workers_;
}

task<void> Stream::send_key(std::string key) {
  std::set<std::uint64_t> listed;  // failures that are not repeated here are over
  for (const FailedVersion& failed : progress_.failed()) {
    if (failed.key() == key) listed.insert(failed.sequence());
  }
  std::optional<std::string> after;
  for (Backoff backoff(kFirstPause, kLongestPause); !stopping_;) {
    auto versions = co_await needs_.source.history(key, after);
    if (!versions) {
      co_await back_off(key, versions.error(), backoff);
      continue;
    }
    troubles_.erase(key);
    if (versions->empty()) {
      forget_failures([&](const FailedVersion& failed) { return failed.key() == key && listed.contains(failed.sequence()); });
      break;
    }
    after = versions->back().version.version_id();
    for (Item& item : *versions) {
      if (listed.contains(item.version.sequence()) && !item.version.delete_marker()) item.kind = Item::Kind::changed;
      if (!co_await send_version(item, true)) listed.erase(item.version.sequence());
    }
  }
}

// False if it has failed, or the stream is stopping.
task<bool> Stream::send_version(const Item& item, bool careful) {
  forget_failures([&](const FailedVersion& failed) { return is_ended_by(failed, item); });
  const Rule* const rule = rule_for(item);
  if (rule == nullptr) co_return true;
  Backoff backoff(kFirstPause, kLongestPause);
  for (int unreadable = 0; !stopping_;) {
    const auto delivered = co_await attempt(item, *rule, careful || backoff.has_failed() || has_waited_);
    if (stopping_ && !delivered) break;
    const Errc code = delivered ? Errc{} : delivered.error().code;
    if (!delivered && code != Errc::invalid && (code != Errc::corrupt || ++unreadable < kReadAttempts)) {
      co_await back_off(item.key, delivered.error(), backoff);
      continue;
    }
    troubles_.erase(item.key);
    if (delivered) {
      count(item, *delivered);
      if (!delivered->version.empty() && delivered->version != "null") note_witness(item.key, delivered->version);
    } else {
      note_failure(item, delivered.error());
    }
    co_return delivered.has_value();
  }
  co_return false;
}

task<Result<metadata::Version>> Stream::newest_import(std::string key) {
  if (const auto known = newest_imports_.find(key); known != newest_imports_.end()) co_return known->second;
  metadata::Version newest;
  for (std::optional<std::string> after;;) {
    const auto versions = co_await needs_.source.history(key, after);
    if (!versions) co_return versions.error().as(Errc::unavailable);
    if (versions->empty()) break;
    after = versions->back().version.version_id();
    for (const Item& item : *versions) {
      if (remotes::is_import_of(item.version.source().origin(), route_.target)) newest = item.version;
    }
  }
  newest_imports_[key] = newest;
  co_return newest;
}

task<Result<Delivered>> Stream::attempt(const Item& item, const Rule& rule, bool careful) {
  const auto client = co_await needs_.connect();
  if (!client) co_return client.error().as(Errc::unavailable);
  if (!target_) target_.emplace(route_, needs_.url());
  const bool is_scanned = item.time == 0;
  // An import keeps the bucket's name, and adds to a key only once the source has the replica of its newest version.
  const bool may_be_below_import = (careful || item.kind == Item::Kind::changed) && !(is_scanned && item.current) &&
                                   progress_.bucket_name().ends_with(route_.target);
  metadata::Version imported;
  if (may_be_below_import) {
    CO_TRY(imported, co_await newest_import(item.key));
  }
  Sender sender({needs_.source, **client, needs_.clock, needs_.ids, progress_.bucket(), *target_,
                 is_scanned && progress_.replicas(), is_scanned && progress_.fills_history(), imported},
                item, rule);
  co_await needs_.slots.take();
  Result<Delivered> delivered = Error(Errc::cancelled, "replication is stopping");
  if (!stopping_) delivered = co_await sender.send(careful);
  needs_.slots.give_back();
  co_return delivered;
}

task<void> Stream::back_off(const std::string& key, const Error& error, Backoff& backoff) {
  if (troubles_.empty() && !stopping_) {
    LOG(warn, "replication", "replication is waiting, and will retry", field("bucket", progress_.bucket_name()),
        field("destination", route_.destination()), field("error", error.message));
  }
  has_waited_ = true;
  Trouble& trouble = troubles_[key];
  trouble.message = reason_of(error);
  if (trouble.since == 0) trouble.since = needs_.clock.wall();
  co_await stopping_.sleep(needs_.clock, backoff.next(needs_.clock.now()));
}

void Stream::count(const Item& item, const Delivered& delivered) {
  if (delivered.how == Delivered::How::gap) {
    progress_.set_history_gaps(progress_.history_gaps() + 1);
    if (progress_.listed_gaps_size() == kGapsListed) return;
    FailedVersion& gap = *progress_.add_listed_gaps();
    gap.set_key(item.key);
    gap.set_version_id(item.version.version_id());
  } else if (delivered.how == Delivered::How::superseded) {
    progress_.set_superseded(progress_.superseded() + 1);
    needs_.totals.superseded.add();
  } else if (delivered.how == Delivered::How::sent) {
    progress_.set_sent_objects(progress_.sent_objects() + 1);
    progress_.set_sent_bytes(progress_.sent_bytes() + delivered.bytes);
    needs_.totals.objects.add();
    needs_.totals.bytes.add(delivered.bytes);
  }
}

void Stream::note_failure(const Item& item, const Error& error) {
  const std::uint64_t sequence = item.version.sequence();
  forget_failures([&](const FailedVersion& failed) { return failed.sequence() == sequence && failed.key() == item.key; });
  if (progress_.failed_size() < kFailuresListed) {
    LOG(warn, "replication", "a version cannot be replicated", field("bucket", progress_.bucket_name()),
        field("destination", route_.destination()), field("key", item.key), field("error", error.message));
    FailedVersion& failed = *progress_.add_failed();
    failed.set_key(item.key);
    failed.set_sequence(sequence);
    failed.set_version_id(item.version.version_id());
    failed.set_reason(reason_of(error));
    failed.set_time_us(needs_.clock.wall());
    return;
  }
  progress_.set_unlisted(progress_.unlisted() + 1);
  if (needs_customer_key(item.version)) return;  // its status needs no record
  progress_.set_unlisted_from(progress_.unlisted_to() == 0 ? sequence : std::min(progress_.unlisted_from(), sequence));
  progress_.set_unlisted_to(std::max(progress_.unlisted_to(), sequence));
}

void Stream::forget_failures(const std::function<bool(const FailedVersion&)>& which) {
  auto& failed = *progress_.mutable_failed();
  failed.erase(std::remove_if(failed.begin(), failed.end(), which), failed.end());
}

}  // namespace gabion::replication
