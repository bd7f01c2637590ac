#include "metadata/remote/directory_cache.h"

#include <algorithm>
#include <utility>

namespace gabion::metadata {

task<Result<Bucket>> DirectoryCache::bucket(Context ctx, Metadata& root, std::string name) {
  const bool cached = find(name) != nullptr;
  constexpr Duration kMilli = std::chrono::milliseconds(1);
  const bool busy = lookups_.fetch_add(1) >= direct_max_ * (std::min(round_trip_.get(), 64 * kMilli) / kMilli);
  if (cached && busy) {
    const bool current = co_await check(ctx, root);
    if (const Entry entry = current ? find(name) : nullptr) {
      --lookups_;
      co_return *entry;
    }
  }
  const std::uint64_t began = generation();
  const TimePoint asked = clock_->now();
  auto record = co_await root.bucket(ctx, std::move(name));
  if (record) round_trip_.add(asked, clock_->now());
  --lookups_;
  if (record && !cached) fill({std::make_shared<const Bucket>(*record)}, began, false);
  co_return record;
}

task<Result<std::vector<Bucket>>> DirectoryCache::buckets(Context ctx, Metadata& root) {
  const bool current = co_await check(ctx, root);
  if (!current) co_return co_await root.buckets(ctx);
  if (const auto entries = find_all()) {
    std::vector<Bucket> all;
    all.reserve(entries->size());
    for (const Entry& entry : *entries) all.push_back(*entry);
    co_return all;
  }
  const std::uint64_t began = generation();
  CO_TRY(auto all, co_await root.buckets(ctx));
  std::vector<Entry> records;
  records.reserve(all.size());
  for (const Bucket& record : all) records.push_back(std::make_shared<const Bucket>(record));
  fill(records, began, true);
  co_return all;
}

task<bool> DirectoryCache::check(Context ctx, Metadata& root) {
  const TimePoint now = clock_->now();
  // A call may wait for two checks, and must have time left to read by itself after them.
  if (ctx.deadline < now + 3 * kCheckPatience) co_return false;
  if (ctx.priority != Priority::interactive) co_return co_await ask(ctx, root);
  std::shared_ptr<Check> shared;
  std::shared_ptr<Event> ended;  // nullptr: this call runs the check
  bool queued = false;
  {
    const std::lock_guard lock(mutex_);
    if (now < paused_until_) co_return false;
    if (next_ != nullptr) {
      ended = next_->waiters.emplace_back(std::make_shared<Event>());
    } else {
      next_ = std::make_shared<Check>();
      queued = std::exchange(checking_, true);
    }
    shared = next_;
  }
  if (queued) co_await shared->turn.wait();
  if (ended != nullptr)
    co_await ended->wait();
  else
    co_await run(ctx, root, shared);
  co_return shared->passed;
}

task<void> DirectoryCache::run(Context ctx, Metadata& root, std::shared_ptr<Check> check) {
  {
    const std::lock_guard lock(mutex_);
    next_.reset();
  }
  check->passed = co_await ask(ctx, root);
  std::shared_ptr<Check> next;
  {
    const std::lock_guard lock(mutex_);
    next = next_;
    checking_ = next != nullptr;
  }
  if (next != nullptr) next->turn.set();
  for (const auto& waiter : check->waiters) waiter->set();
}

task<bool> DirectoryCache::ask(Context ctx, Metadata& root) {
  const TimePoint now = clock_->now();
  ChangePosition since;
  std::uint64_t applied = 0;
  {
    const std::lock_guard lock(mutex_);
    if (now < paused_until_) co_return false;
    since = position_;
    applied = checks_applied_;
  }
  ctx.deadline = now + kCheckPatience;
  ctx.reads_since = {};  // the check also serves calls that began later
  auto changes = co_await root.directory_changes(ctx, since);
  if (changes) round_trip_.add(now, clock_->now());
  const std::lock_guard lock(mutex_);
  if (!changes) paused_until_ = clock_->now() + kPauseAfterFailure;
  if (!changes) co_return false;
  if (changes->known && changes->changed.empty() && changes->removed.empty()) {
    // Nothing has changed since a position that the cache had reached, whatever was applied meanwhile.
    if (applied == checks_applied_) position_ = changes->position;
    co_return true;
  }
  if (applied != checks_applied_) co_return false;
  ++checks_applied_;
  apply(*std::move(changes));
  co_return true;
}

void DirectoryCache::apply(DirectoryChanges changes) {
  position_ = changes.position;
  for (Bucket& record : changes.changed) {
    auto entry = std::make_shared<const Bucket>(std::move(record));
    entries_.insert_or_assign(entry->name(), entry);
  }
  for (std::string& name : changes.removed) entries_.insert_or_assign(std::move(name), nullptr);
  removed_ += changes.removed.size();
  if (changes.known && removed_ <= kRemovedMax) return;
  std::erase_if(entries_, [&](const auto& entry) { return !changes.known || entry.second == nullptr; });
  complete_ = complete_ && changes.known;
  removed_ = 0;
  ++generation_;
}

DirectoryCache::Entry DirectoryCache::find(const std::string& name) const {
  const std::lock_guard lock(mutex_);
  const auto entry = entries_.find(name);
  return entry == entries_.end() ? nullptr : entry->second;
}

std::optional<std::vector<DirectoryCache::Entry>> DirectoryCache::find_all() const {
  const std::lock_guard lock(mutex_);
  if (!complete_) return std::nullopt;
  std::vector<Entry> all;
  all.reserve(entries_.size());
  for (const auto& [name, entry] : entries_) {
    if (entry != nullptr) all.push_back(entry);
  }
  return all;
}

std::uint64_t DirectoryCache::generation() const {
  const std::lock_guard lock(mutex_);
  return generation_;
}

void DirectoryCache::fill(const std::vector<Entry>& records, std::uint64_t generation, bool all) {
  const std::lock_guard lock(mutex_);
  if (generation != generation_) return;
  for (const Entry& record : records) entries_.try_emplace(entries_.end(), record->name(), record);
  complete_ = complete_ || all;
}

}  // namespace gabion::metadata
