#include "gateway/limits/readings.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "common/log.h"

namespace gabion::gateway::limits {
namespace {

constexpr int kRestTimes = 20;  // sweeps take at most so small a part of the time
constexpr Duration kRestMax = std::chrono::minutes(1);

// Nobody is refused for it: it is for operators to see in time.
void warn(const Subject& subject, const Amount& before, const Amount& now) {
  const iam::Limits& limits = subject.limits;
  const auto passes = [&](std::uint64_t Amount::*of, std::uint64_t quota) { return before.*of <= quota && now.*of > quota; };
  const bool passed = (limits.has_soft_bytes() && passes(&Amount::bytes, limits.soft_bytes())) ||
                      (limits.has_soft_objects() && passes(&Amount::objects, limits.soft_objects())) ||
                      (limits.has_soft_buckets() && passes(&Amount::buckets, limits.soft_buckets()));
  if (!passed) return;
  LOG(warn, "limits", "a soft quota is exceeded", field("of", subject.name), field("bytes", now.bytes),
      field("objects", now.objects), field("buckets", now.buckets));
}

}  // namespace

void Readings::start() { spawn(options_.executor, gate_, "follow what is stored", follow()); }

task<void> Readings::stop() {
  stopping_.set();
  co_await gate_.close();
}

Context Readings::soon() const {
  Context ctx;
  ctx.deadline = options_.clock->now() + options_.patience;
  return ctx;
}

task<void> Readings::follow() {
  std::string said;
  while (!stopping_) {
    const TimePoint began = options_.clock->now();
    if (!options_.subjects()->with_quota().empty()) {
      const auto swept = co_await sweep();
      if (stopping_) break;
      const auto told = co_await read_here({}, 0);
      std::string problem = !told ? told.error().message : swept ? "" : swept.error().message;
      if (problem != said && !problem.empty()) LOG(warn, "limits", "cannot refresh storage usage", field("error", problem));
      said = std::move(problem);
    }
    const Duration took = options_.clock->now() - began;
    co_await stopping_.sleep(*options_.clock, std::min(std::max(options_.interval, took * kRestTimes), kRestMax));
  }
}

// Readings for requests run between its steps. A group that does not answer holds up no other.
task<Result<void>> Readings::sweep() {
  CO_TRY(const auto groups, co_await options_.metadata->groups(lagging(soon())));
  if (!std::ranges::includes(groups, read_once_)) may_have_split_ = true;
  Result<void> outcome;
  for (const metadata::GroupId group : groups) {
    if (stopping_) break;
    co_await enter();
    if (auto refreshed = co_await refresh_group(lagging(soon()), group); !refreshed) outcome = std::move(refreshed);
    leave();
  }
  co_return outcome;
}

void Readings::note_written(metadata::BucketId bucket) {
  const std::lock_guard lock(mutex_);
  written_.insert(bucket);
}

task<Result<void>> Readings::read(std::vector<SubjectPtr> subjects, metadata::BucketId bucket) {
  return run_on(options_.executor, read_here(std::move(subjects), bucket));
}

task<void> Readings::enter() {
  if (!std::exchange(entered_, true)) co_return;
  const auto turn = waiting_.emplace_back(std::make_shared<Event>());
  co_await turn->wait();
}

void Readings::leave() {
  entered_ = !waiting_.empty();
  if (!entered_) return;
  waiting_.front()->set();
  waiting_.pop_front();
}

// A reading serves all who wait, so it has a deadline of its own. One that began before the call may have missed the caller's
// changes.
task<Result<void>> Readings::read_here(std::vector<SubjectPtr> subjects, metadata::BucketId bucket) {
  const std::uint64_t needed = begun_ + 1;
  wanted_.insert(subjects.begin(), subjects.end());
  if (bucket != 0) note_written(bucket);
  co_await enter();
  if (ended_ < needed) {
    if (began_at_ != TimePoint::min()) {
      const Duration since = options_.clock->now() - began_at_;
      if (since < options_.gap) co_await options_.clock->sleep(options_.gap - since);
    }
    ++begun_;
    outcome_ = co_await make_one();
    ended_ = begun_;
  }
  leave();
  const auto is_untold = [this](const SubjectPtr& subject) {
    return tallies_.of(*subject).dividing != 0 && subject->has_quota() && !subject->counters->stored.told();
  };
  if (outcome_ && std::ranges::any_of(subjects, is_untold)) co_return Error(Errc::unavailable, "a key range is being split");
  co_return outcome_;
}

task<Result<void>> Readings::make_one() {
  began_at_ = options_.clock->now();
  const auto limited = options_.subjects()->with_quota();
  std::set<SubjectPtr> wanted = std::exchange(wanted_, {});
  // A subject whose share is handed out again must be read exactly, or several gateways could exceed its quota together.
  for (const SubjectPtr& subject : limited) {
    if (subject->counters->stored.begin_reading()) wanted.insert(subject);
  }
  std::set<metadata::BucketId> written;
  {
    const std::lock_guard lock(mutex_);
    written.swap(written_);
  }
  const auto refreshed = co_await refresh_for(soon(), std::move(wanted), written);
  if (!refreshed) {
    const std::lock_guard lock(mutex_);
    written_.merge(written);
    co_return refreshed;
  }
  for (const SubjectPtr& subject : limited) {
    const Tallies::Tally& tally = tallies_.of(*subject);
    if (tally.dividing == 0) warn(*subject, subject->counters->stored.end_reading(tally.amount), tally.amount);
  }
  co_return refreshed;
}

task<Result<void>> Readings::refresh_for(Context ctx, std::set<SubjectPtr> subjects, std::set<metadata::BucketId> buckets) {
  const bool exact = !subjects.empty() || !buckets.empty();
  CO_CHECK(co_await refresh_directory(exact ? ctx : lagging(ctx)));
  for (const SubjectPtr& subject : subjects) {
    for (const auto& [bucket, contributions] : tallies_.of(*subject).buckets) buckets.insert(bucket);
  }
  if (!buckets.empty()) {
    std::vector<metadata::BucketId> listed(buckets.begin(), buckets.end());
    CO_TRY(const auto owners, co_await options_.metadata->groups_of(lagging(ctx), std::move(listed)));
    std::set<metadata::GroupId> groups(owners.begin(), owners.end());
    for (const metadata::BucketId bucket : buckets) tallies_.add_holders(bucket, groups);
    for (const metadata::GroupId group : groups) CO_CHECK(co_await refresh_group(ctx, group));
  }
  co_return co_await add_new_groups(ctx);
}

task<Result<void>> Readings::refresh_directory(Context ctx) {
  CO_TRY(metadata::DirectoryChanges changes, co_await options_.metadata->directory_changes(ctx, directory_));
  if (!changes.known) {
    CO_TRY(changes.changed, co_await options_.metadata->buckets(ctx));
  }
  tallies_.follow(changes);
  directory_ = changes.position;
  co_return Result<void>();
}

task<Result<void>> Readings::refresh_group(Context ctx, metadata::GroupId group) {
  GroupUsage& usage = groups_.try_emplace(group, group, &tallies_).first->second;
  const auto read_all = co_await usage.refresh(ctx, *options_.metadata);
  if (!read_all) {
    if (read_all.error().code != Errc::moved) co_return read_all.error();
    // Until its merge has ended, two groups may have its rows. Afterwards drop_merged_groups() takes them out.
    CO_TRY(const auto existing, co_await options_.metadata->groups(soon()));
    if (std::ranges::binary_search(existing, group)) co_return Error(Errc::unavailable, "a key range is being merged");
  }
  read_once_.insert(group);
  may_have_split_ = may_have_split_ || !read_all || *read_all;
  co_return Result<void>();
}

// The rows that a group has lost in a split are in a group that may not have been read yet.
task<Result<void>> Readings::add_new_groups(Context ctx) {
  while (may_have_split_) {
    CO_TRY(auto groups, co_await options_.metadata->groups(ctx));
    if (!std::ranges::includes(groups, read_once_)) CO_CHECK(co_await drop_merged_groups(ctx, groups));
    std::erase_if(groups, [this](metadata::GroupId group) { return read_once_.contains(group); });
    for (const metadata::GroupId group : groups) CO_CHECK(co_await refresh_group(ctx, group));
    may_have_split_ = !groups.empty();
  }
  co_return Result<void>();
}

// The groups that have their rows now are read first, so that a failure never leaves the tallies too low.
task<Result<void>> Readings::drop_merged_groups(Context ctx, std::vector<metadata::GroupId> existing) {
  std::vector<metadata::GroupId> merged;
  std::ranges::set_difference(read_once_, existing, std::back_inserter(merged));
  for (const metadata::GroupId group : merged) {
    std::vector<metadata::BucketId> buckets;
    for (const auto& [bucket, rows] : groups_.at(group).buckets()) buckets.push_back(bucket);
    CO_TRY(const auto owners, co_await options_.metadata->groups_of(ctx, std::move(buckets)));
    for (const metadata::GroupId owner : owners) CO_CHECK(co_await refresh_group(ctx, owner));
    groups_.at(group).clear();
    groups_.erase(group);
    read_once_.erase(group);
  }
  co_return Result<void>();
}

}  // namespace gabion::gateway::limits
