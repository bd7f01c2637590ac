#include "gateway/upkeep/lifecycle.h"

#include <algorithm>

#include "common/log.h"

namespace gabion::gateway::upkeep {
namespace {

constexpr std::string_view kRecords = "lifecycle/";
// Between two looks for buckets that nobody works on, which read the whole directory of buckets.
constexpr Duration kLookMost = std::chrono::minutes(5);
// Between two looks for changed buckets, which send no message while there are none.
constexpr Duration kChangePoll = std::chrono::seconds(1);

Duration look_interval(WallMicros interval) {
  return std::clamp<Duration>(std::chrono::microseconds(interval / 4), std::chrono::milliseconds(250), kLookMost);
}

std::string progress_name(metadata::BucketId bucket) { return fmt::format("{:016x}", bucket); }

// One that cannot be read is as good as none: the walk begins anew.
Walk walk_in(const Claims::Claim& claim) {
  Walk walk;
  if (!walk.ParseFromString(claim.value)) walk.Clear();
  return walk;
}

// A transition to a class that was removed must not keep versions from the one before it.
void drop_unknown_classes(Rules& rules, const data::DataStore& store) {
  const auto is_unknown = [&](const Transition& transition) { return !store.takes_transitions(transition.storage_class()); };
  for (Rule& rule : *rules.mutable_rules()) {
    for (auto* transitions : {rule.mutable_transitions(), rule.mutable_noncurrent_transitions()}) {
      transitions->erase(std::remove_if(transitions->begin(), transitions->end(), is_unknown), transitions->end());
    }
  }
}

}  // namespace

Lifecycle::Lifecycle(metadata::Metadata& metadata, Clock& clock, Rng& rng, data::Pace& pace, LifecycleOptions options)
    : Periodic(clock,
               {"lifecycle", "lifecycle processing failed, will retry", std::min(kChangePoll, look_interval(options.interval))}),
      metadata_(metadata),
      clock_(clock),
      rng_(rng),
      pace_(pace),
      options_(options),
      claims_(metadata, clock, std::string(kRecords)) {}

void Lifecycle::set_paused(bool paused) {
  if (paused == is_paused()) return;
  if (paused) pause();
  else resume();
}

void Lifecycle::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_lifecycle_seen_total", "Versions and uploads evaluated against lifecycle rules.", "", metrics_.seen);
  registry.add("gabion_lifecycle_expired_total", "Objects that lifecycle rules have deleted.", "", metrics_.expired);
  registry.add("gabion_lifecycle_removed_total", "Noncurrent versions and delete markers that lifecycle rules have removed.", "",
               metrics_.removed);
  registry.add("gabion_lifecycle_aborted_total", "Uploads that lifecycle rules have aborted.", "", metrics_.aborted);
  registry.add("gabion_lifecycle_moved_total", "Versions that lifecycle rules have moved to another storage class.", "",
               metrics_.moved);
  registry.add("gabion_lifecycle_unmoved_total", "Versions that could not be moved when they were due.", "", metrics_.unmoved);
  registry.add("gabion_lifecycle_locked_total", "Versions that lifecycle rules could not remove because they are locked.", "",
               metrics_.locked);
}

task<Result<void>> Lifecycle::step(Context ctx) {
  if (was_woken()) next_look_ = TimePoint::min();
  CO_CHECK(co_await walk_changed(ctx));
  if (clock_.now() < next_look_) co_return skipped();
  next_look_ = clock_.now() + look_interval(options_.interval);
  co_return co_await look_for_work(ctx);
}

task<Result<void>> Lifecycle::walk_changed(Context ctx) {
  auto changes = co_await metadata_.directory_changes(lagging(ctx), directory_);
  // The next look at all buckets finds the changes, or reports the outage.
  if (!changes) co_return Result<void>();
  if (!changes->known) next_look_ = TimePoint::min();
  for (metadata::Bucket& bucket : changes->changed) {
    if (rules_revision(bucket) != 0) CO_CHECK(co_await walk_if_free(ctx, std::move(bucket)));
  }
  directory_ = changes->position;
  co_return Result<void>();
}

task<Result<void>> Lifecycle::look_for_work(Context ctx) {
  CO_CHECK(co_await claims_.catch_up(ctx));
  CO_TRY(auto buckets, co_await metadata_.buckets(ctx));
  CO_CHECK(co_await forget_others(ctx, buckets));
  std::erase_if(buckets, [&](const metadata::Bucket& bucket) { return !is_free(bucket); });
  // Nodes that look at the same moment begin with different ones.
  if (!buckets.empty()) std::rotate(buckets.begin(), buckets.begin() + rng_.below(buckets.size()), buckets.end());
  for (metadata::Bucket& bucket : buckets) {
    if (stopping()) break;
    CO_CHECK(co_await walk_changed(ctx));  // new rules do not wait for all daily walks
    CO_CHECK(co_await walk_if_free(ctx, std::move(bucket)));
  }
  co_return Result<void>();
}

task<Result<void>> Lifecycle::walk_if_free(Context ctx, metadata::Bucket bucket) {
  CO_CHECK(co_await claims_.catch_up(ctx));
  if (stopping() || !is_free(bucket)) co_return Result<void>();
  const std::string name = bucket.name();
  const auto walked = co_await walk_through(ctx, std::move(bucket));
  // conflict: another node was faster, or there are new rules.
  if (walked || walked.error().code == Errc::conflict || stopping()) co_return Result<void>();
  LOG(warn, "lifecycle", "lifecycle processing of a bucket failed, will retry", field("bucket", name),
      field("error", walked.error().message));
  co_return Result<void>();
}

// It has rules, a walk is due, and nobody is at it.
bool Lifecycle::is_free(const metadata::Bucket& bucket) const {
  const std::uint64_t rules = rules_revision(bucket);
  if (rules == 0) return false;
  const Claims::Claim claim = claims_.find(progress_name(bucket.id()));
  if (claim.revision == 0) return true;
  const Walk walk = walk_in(claim);
  // One of its own that this node is not at was interrupted when it died.
  if (walk.finished_us() == 0) return walk.left() || walk.node() == options_.node || claims_.is_given_up(claim);
  return walk.rules() != rules || clock_.believed() / options_.interval != walk.started_us() / options_.interval;
}

// The one that another node has left, or a new one.
Walk Lifecycle::next_walk(const metadata::Bucket& bucket) const {
  Walk walk = walk_in(claims_.find(progress_name(bucket.id())));
  if (walk.finished_us() != 0 || walk.rules() != rules_revision(bucket)) walk.Clear();
  if (walk.started_us() == 0) walk.set_started_us(clock_.believed());
  walk.set_bucket_name(bucket.name());
  walk.set_rules(rules_revision(bucket));
  walk.set_node(options_.node);
  walk.set_left(false);
  return walk;
}

task<Result<void>> Lifecycle::walk_through(Context ctx, metadata::Bucket bucket) {
  const std::string name = progress_name(bucket.id());
  CO_TRY(const auto document, co_await metadata_.document(ctx, bucket.id(), metadata::DOCUMENT_LIFECYCLE));
  Rules rules;
  if (!rules.ParseFromString(document.content())) co_return Error(Errc::corrupt, "the lifecycle rules cannot be read");
  if (options_.data != nullptr) drop_unknown_classes(rules, *options_.data);
  if (document.revision() != rules_revision(bucket)) co_return Error(Errc::conflict, "the lifecycle rules have changed");
  Walk walk = next_walk(bucket);
  CO_CHECK(co_await claims_.write(ctx, name, claims_.find(name).revision, walk.SerializeAsString()));

  const auto renew = [&] { return keep(ctx, name, walk); };
  BucketWalk::Needs needs{metadata_, clock_, pace_, metrics_, options_.day, renew};
  needs.data = options_.data;
  needs.next_walk = (walk.started_us() / options_.interval + 1) * options_.interval;
  const auto done = co_await BucketWalk(needs, std::move(bucket), rules, walk).run(ctx);
  if (done) walk.set_finished_us(clock_.wall());
  else walk.set_left(true);
  CO_CHECK(co_await claims_.write(ctx, name, claims_.find(name).revision, walk.SerializeAsString()));
  co_return done;
}

// Tells the others now and then that this node is at it.
task<Result<void>> Lifecycle::keep(Context ctx, std::string name, const Walk& walk) {
  if (stopping()) co_return Error(Errc::cancelled, "the scan was interrupted");
  const Claims::Claim claim = claims_.find(name);
  if (clock_.now() - claim.heard < Claims::kRenewal) co_return Result<void>();
  co_return co_await claims_.write(ctx, std::move(name), claim.revision, walk.SerializeAsString());
}

// What is known of buckets that are gone or have no rules any more.
task<Result<void>> Lifecycle::forget_others(Context ctx, const std::vector<metadata::Bucket>& buckets) {
  std::map<std::string, Claims::Claim, std::less<>> others = claims_.all();
  for (const metadata::Bucket& bucket : buckets) {
    if (rules_revision(bucket) != 0) others.erase(progress_name(bucket.id()));
  }
  for (const auto& [name, claim] : others) {
    const auto erased = co_await claims_.erase(ctx, name, claim.revision);
    if (!erased && erased.error().code != Errc::conflict) co_return erased;
  }
  co_return Result<void>();
}

task<Result<std::vector<Walk>>> list_walks(Context ctx, metadata::Metadata& metadata, Clock& clock) {
  Claims claims(metadata, clock, std::string(kRecords));
  CO_CHECK(co_await claims.catch_up(ctx));
  CO_TRY(const auto buckets, co_await metadata.buckets(ctx));
  std::vector<Walk> walks;
  for (const metadata::Bucket& bucket : buckets) {
    if (rules_revision(bucket) == 0) continue;
    Walk& walk = walks.emplace_back(walk_in(claims.find(progress_name(bucket.id()))));
    if (walk.rules() == rules_revision(bucket)) continue;
    walk.Clear();
    walk.set_bucket_name(bucket.name());
    walk.set_left(true);
  }
  std::sort(walks.begin(), walks.end(), [](const Walk& a, const Walk& b) { return a.bucket_name() < b.bucket_name(); });
  co_return walks;
}

}  // namespace gabion::gateway::upkeep
