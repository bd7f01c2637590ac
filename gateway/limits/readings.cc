#include "gateway/limits/readings.h"

#include "common/log.h"

namespace gabion::gateway::limits {
namespace {

constexpr int kRestTimes = 20;  // a reading takes at most so small a part of the time
constexpr Duration kRestMax = std::chrono::minutes(1);
constexpr Duration kStep = std::chrono::milliseconds(100);  // how late a stop is noticed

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
  stopping_ = true;
  co_await gate_.close();
}

task<void> Readings::follow() {
  std::string said;
  while (!stopping_) {
    const Duration rest = std::min(std::max(options_.interval, took_ * kRestTimes), kRestMax);
    const bool due = began_at_ == TimePoint::min() || options_.clock->now() - began_at_ >= rest;
    if (due && !options_.subjects()->with_quota().empty()) {
      const auto read = co_await read_here();
      std::string problem = read ? "" : read.error().message;
      if (problem != said && !problem.empty()) LOG(warn, "limits", "cannot refresh storage usage", field("error", problem));
      said = std::move(problem);
    }
    co_await options_.clock->sleep(kStep);
  }
}

task<Result<void>> Readings::read() { return run_on(options_.executor, read_here()); }

// One at a time, for all who wait: so it has a deadline of its own. One that began before the call may have missed what it is
// called for.
task<Result<void>> Readings::read_here() {
  const std::uint64_t needed = begun_ + 1;
  while (ended_ < needed) {
    if (reading_) {
      const auto ended = std::make_shared<Event>();
      waiting_.push_back(ended);
      co_await ended->wait();
      continue;
    }
    reading_ = true;
    if (began_at_ != TimePoint::min()) {
      const Duration since = options_.clock->now() - began_at_;
      if (since < options_.gap) co_await options_.clock->sleep(options_.gap - since);
    }
    ++begun_;
    outcome_ = co_await make_one();
    ended_ = begun_;
    reading_ = false;
    for (const auto& waiting : std::exchange(waiting_, {})) waiting->set();
  }
  co_return outcome_;
}

task<Result<void>> Readings::make_one() {
  began_at_ = options_.clock->now();
  const auto subjects = options_.subjects();
  const auto limited = subjects->with_quota();
  for (const SubjectPtr& subject : limited) subject->counters->stored.begin_reading();
  Context ctx;
  ctx.deadline = began_at_ + options_.patience;
  Sums sums;
  const auto read = co_await read_all(ctx, *subjects, sums);
  took_ = options_.clock->now() - began_at_;
  if (!read) co_return read;
  for (const SubjectPtr& subject : limited) {
    const Amount& now = sums[subject.get()];
    const Amount before = subject->counters->stored.end_reading(now);
    warn(*subject, before, now);
  }
  co_return read;
}

task<Result<void>> Readings::read_all(Context ctx, const Subjects& subjects, Sums& sums) {
  CO_CHECK(co_await find_buckets(ctx, subjects, sums));
  CO_TRY(const auto groups, co_await options_.metadata->groups(ctx));
  for (const metadata::GroupId group : groups) CO_CHECK(co_await read_group(ctx, group, subjects, sums));
  co_return Result<void>();
}

// What is stored counts for who owns the bucket: an object may be another tenant's, and the usage names whoever wrote last.
task<Result<void>> Readings::find_buckets(Context ctx, const Subjects& subjects, Sums& sums) {
  CO_TRY(const auto all, co_await options_.metadata->buckets(ctx));
  buckets_.clear();
  for (const metadata::Bucket& bucket : all) {
    const SubjectPtr owner = find(subjects.tenants, bucket.owner());
    buckets_[bucket.id()] = {owner, find(subjects.buckets, bucket_name(bucket.owner(), bucket.name()))};
    if (owner) ++sums[owner.get()].buckets;
    if (const auto maker = find(subjects.users, bucket.maker())) ++sums[maker.get()].buckets;
  }
  co_return Result<void>();
}

task<Result<void>> Readings::read_group(Context ctx, metadata::GroupId group, const Subjects& subjects, Sums& sums) {
  GroupUsage& usage = groups_.try_emplace(group, group).first->second;
  CO_CHECK(co_await usage.refresh(ctx, *options_.metadata));
  for (const auto& [id, writers] : usage.buckets()) {
    const auto bucket = buckets_.find(id);
    for (const auto& [writer, amount] : writers) {
      if (const auto user = find(subjects.users, writer)) sums[user.get()] += amount;
      if (bucket == buckets_.end()) continue;
      for (const SubjectPtr& subject : {bucket->second.owner, bucket->second.bucket}) {
        if (subject) sums[subject.get()] += amount;
      }
    }
  }
  co_return Result<void>();
}

}  // namespace gabion::gateway::limits
