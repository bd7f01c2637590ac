#include "gateway/objects/change_watcher.h"

#include <algorithm>

namespace gabion::gateway::objects {
namespace {

constexpr Duration kPollPatience = std::chrono::seconds(1);  // a group without a leader delays the next poll by this much

}  // namespace

ChangeWatcher::Watch::~Watch() {
  if (watcher_ == nullptr) return;
  const std::lock_guard lock(watcher_->mutex_);
  if (place_->second.wake != nullptr) --watcher_->waiting_;  // the waiting task was destroyed
  watcher_->waiters_.erase(place_);
}

void ChangeWatcher::start(const Executor& executor) { spawn(executor, gate_, "watch for changes", run()); }

task<void> ChangeWatcher::stop() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  wake_all();
  needed_.set();
  co_await gate_.close();
  co_await alarms_.close();
}

ChangeWatcher::Watch ChangeWatcher::watch(metadata::BucketId bucket) {
  const std::lock_guard lock(mutex_);
  return {*this, waiters_.emplace(bucket, Waiter())};
}

task<bool> ChangeWatcher::wait(Waiters::iterator place, TimePoint until) {
  const Executor executor = co_await asio::this_coro::executor;
  const auto woken = std::make_shared<Event>();
  Waiter& waiter = place->second;
  for (;;) {
    {
      const std::lock_guard lock(mutex_);
      if (std::exchange(waiter.wake, nullptr) != nullptr) --waiting_;
      if (stopping_) co_return false;
      if (std::exchange(waiter.changed, false)) co_return true;
      if (clock_.now() >= until) co_return false;
      waiter.wake = woken;
      if (++waiting_ == 1) needed_.set();
    }
    alarms_.at(executor, until, woken);
    co_await woken->wait();
  }
}

task<void> ChangeWatcher::run() {
  for (;;) {
    bool idle = false;
    {
      const std::lock_guard lock(mutex_);
      if (stopping_) co_return;
      idle = waiting_ == 0;
    }
    if (idle) {
      failing_since_.reset();
      co_await needed_.wait();
      continue;
    }
    const TimePoint next = clock_.now() + kInterval;
    co_await poll();
    co_await clock_.sleep(std::max(next - clock_.now(), Duration::zero()));
  }
}

task<void> ChangeWatcher::poll() {
  Context ctx;
  ctx.deadline = clock_.now() + kPollPatience;
  std::vector<metadata::BucketId> buckets = watched();
  const auto groups = co_await metadata_.groups_of(lagging(ctx), std::move(buckets));
  if (groups) groups_ = *groups;
  ctx.deadline = clock_.now() + kPollPatience;
  ctx.may_lag = groups_.size() > metadata::kPolledGroupsMax;
  std::vector<task<Answer>> questions;
  questions.reserve(groups_.size());
  for (const metadata::GroupId group : groups_) questions.push_back(ask(ctx, group));
  const std::vector<Answer> answers = co_await gather(std::move(questions));

  // A failure loses nothing, as the position stays. If it lasts, the waiters find out for themselves.
  const TimePoint now = clock_.now();
  if (groups && std::ranges::count(answers, Answer::failed) == 0) {
    failing_since_.reset();
  } else if (!failing_since_ || now - *failing_since_ >= kSilenceMax) {
    wake_all_due_ = wake_all_due_ || failing_since_.has_value();
    failing_since_ = now;
  }
  if (std::ranges::count(answers, Answer::unknown) != 0) wake_all_due_ = true;
  if (!wake_all_due_ || now < next_wake_all_) co_return;
  wake_all_due_ = false;
  next_wake_all_ = now + kWakeAllGap;
  wake_all();
}

task<ChangeWatcher::Answer> ChangeWatcher::ask(Context ctx, metadata::GroupId group) {
  metadata::ChangePosition& position = positions_[group];
  const auto changed = co_await metadata_.changed_buckets(ctx, group, position);
  if (!changed) co_return Answer::failed;
  position = changed->position;
  wake(changed->buckets);
  co_return changed->known ? Answer::known : Answer::unknown;
}

std::vector<metadata::BucketId> ChangeWatcher::watched() {
  const std::lock_guard lock(mutex_);
  std::vector<metadata::BucketId> buckets;
  for (auto place = waiters_.begin(); place != waiters_.end(); place = waiters_.upper_bound(place->first)) {
    buckets.push_back(place->first);
  }
  return buckets;
}

void ChangeWatcher::wake(const std::vector<metadata::BucketId>& buckets) {
  const std::lock_guard lock(mutex_);
  for (const metadata::BucketId bucket : buckets) {
    for (auto [place, end] = waiters_.equal_range(bucket); place != end; ++place) mark_changed(place->second);
  }
}

void ChangeWatcher::wake_all() {
  const std::lock_guard lock(mutex_);
  for (auto& [bucket, waiter] : waiters_) mark_changed(waiter);
}

void ChangeWatcher::mark_changed(Waiter& waiter) {
  waiter.changed = true;
  if (waiter.wake != nullptr) waiter.wake->set();
}

}  // namespace gabion::gateway::objects
