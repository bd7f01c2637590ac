#include "gateway/upkeep/expirer.h"

#include <algorithm>
#include <utility>

namespace gabion::gateway::upkeep {
namespace {

constexpr std::size_t kExpiredPerPage = 250;
constexpr std::size_t kGroupsPerInterval = 64;
constexpr std::uint64_t kExpiredPerSecond = 10'000;
constexpr std::uint32_t kCountedPerCommand = 10'000;
constexpr Duration kExpiryPatience = std::chrono::seconds(10);
constexpr Duration kExpiryRescan = std::chrono::hours(1);
// A group without a backlog waits this many times as long as its turn took, so that an unavailable one does not hold up the
// others.
constexpr int kSlowGroupBackoff = 10;
constexpr Duration kSlowGroupWaitMax = std::chrono::seconds(30);

}  // namespace

Expirer::Expirer(metadata::Metadata& metadata, Clock& clock, WallMicros keep_us, std::function<bool()> works_here)
    : Periodic(clock, {"expiry", "cannot delete expired objects, will retry", kInterval, on_leader(std::move(works_here))}),
      metadata_(metadata),
      clock_(clock),
      delay_us_(std::max(keep_us, kGraceMicros)),
      limit_(clock, kExpiredPerSecond) {}

void Expirer::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_expiry_deleted_total", "Objects deleted because their X-Delete-At time had passed.", "", deleted_);
}

Context Expirer::soon() const {
  Context ctx;
  ctx.priority = Priority::background;
  ctx.deadline = clock_.now() + kExpiryPatience;
  return ctx;
}

task<Result<void>> Expirer::step(Context) {
  if (clock_.now() >= rescan_at_) {
    rescan_at_ = clock_.now() + kExpiryRescan;
    positions_.clear();
  }
  return sweep_all();
}

// Groups take turns page by page. While one has a backlog, the others are asked again after each interval.
task<Result<void>> Expirer::sweep_all() {
  Result<void> outcome;
  std::vector<metadata::GroupId> busy;
  TimePoint ask_all_at = clock_.now();
  do {
    if (clock_.now() >= ask_all_at) {
      CO_CHECK(co_await add_next_groups(busy));
      ask_all_at = clock_.now() + kInterval;
    }
    const std::vector<metadata::GroupId> turns = std::exchange(busy, {});
    for (const metadata::GroupId group : turns) {
      if (const auto leads = co_await is_here({}); stopping() || !leads || !*leads) co_return outcome;
      const TimePoint began = clock_.now();
      if (began < retry_at_[group]) continue;
      const auto more = co_await sweep(soon(), group);
      if (!more) outcome = more.error();
      if (more && *more) {
        busy.push_back(group);
      } else {
        retry_at_[group] = clock_.now() + std::min<Duration>(kSlowGroupBackoff * (clock_.now() - began), kSlowGroupWaitMax);
      }
    }
  } while (!busy.empty());
  co_return outcome;
}

task<Result<void>> Expirer::add_next_groups(std::vector<metadata::GroupId>& busy) {
  CO_TRY(const auto all, co_await metadata_.groups(lagging(soon())));
  for (std::size_t i = 0; i < std::min(kGroupsPerInterval, all.size()); ++i) {
    const metadata::GroupId group = all[next_group_++ % all.size()];
    if (std::ranges::find(busy, group) == busy.end()) busy.push_back(group);
  }
  co_return Result<void>();
}

task<Result<bool>> Expirer::sweep(Context ctx, metadata::GroupId group) {
  const WallMicros now = clock_.believed();
  metadata::ExpiredRequest request{positions_[group], now - std::min(now, delay_us_), kExpiredPerPage};
  CO_TRY(metadata::ExpiredPage page, co_await metadata_.expired(ctx, group, std::move(request)));
  const bool deletes = !paused_.load();
  if (deletes && !page.objects.empty()) CO_CHECK(co_await remove(ctx, page.objects));
  if (deletes) positions_[group] = std::move(page.next);
  if (page.counting) {
    metadata::Command command;
    command.set_group(group);
    command.mutable_count_current()->set_limit(kCountedPerCommand);
    CO_CHECK(co_await metadata_.commit(ctx, std::move(command)));
  }
  const bool more = (deletes && page.more) || page.counting;
  if (more) co_await limit_.take(kExpiredPerPage);
  co_return more;
}

task<Result<void>> Expirer::remove(Context ctx, const std::vector<metadata::ExpiredObject>& objects) {
  CO_TRY(const Versionings versionings, co_await read_versionings(ctx, objects));
  metadata::Command command;
  command.mutable_origin()->set_cause(metadata::CAUSE_EXPIRATION);
  for (const metadata::ExpiredObject& object : objects) {
    const auto versioning = versionings.find(object.bucket);
    if (versioning == versionings.end()) continue;
    metadata::DeleteObject& removal = *command.mutable_delete_objects()->add_objects();
    removal.set_bucket(object.bucket);
    removal.set_key(object.key);
    removal.set_versioning(versioning->second);
    removal.set_if_delete_at_us(object.delete_at);
  }
  if (!command.has_delete_objects()) co_return Result<void>();
  CO_TRY(const metadata::CommandResult result, co_await metadata_.commit(ctx, std::move(command)));
  for (const metadata::CommandResult& each : result.each()) {
    if (each.outcome() == metadata::APPLIED) deleted_.add();
  }
  co_return Result<void>();
}

// Buckets are looked up by name. The whole directory is read only for a bucket that is new here.
task<Result<Expirer::Versionings>> Expirer::read_versionings(Context ctx, const std::vector<metadata::ExpiredObject>& objects) {
  const auto is_new = [this](const metadata::ExpiredObject& object) { return !bucket_names_.contains(object.bucket); };
  if (std::ranges::any_of(objects, is_new)) {
    CO_TRY(const auto buckets, co_await metadata_.buckets(ctx));
    bucket_names_.clear();
    for (const metadata::Bucket& bucket : buckets) bucket_names_.emplace(bucket.id(), bucket.name());
  }
  Versionings versionings;
  for (const metadata::ExpiredObject& object : objects) {
    const auto name = bucket_names_.find(object.bucket);
    if (name == bucket_names_.end() || versionings.contains(object.bucket)) continue;
    const auto bucket = co_await metadata_.bucket(ctx, name->second);
    if (!bucket && bucket.error().code != Errc::not_found) co_return bucket.error();
    if (bucket) versionings.emplace(bucket->id(), bucket->versioning());
  }
  co_return versionings;
}

}  // namespace gabion::gateway::upkeep
