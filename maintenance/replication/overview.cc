#include "maintenance/replication/overview.h"

#include <algorithm>

#include "maintenance/replication/bucket_source.h"
#include "maintenance/replication/records.h"

namespace gabion::replication {
namespace {

constexpr Duration kStatusAgeMax = std::chrono::milliseconds(200);
constexpr std::size_t kKnownBucketsMax = 1000;

std::string record_key(std::string_view kind, std::string_view name) {
  return std::string(kRecordFolder).append(kind).append(name);
}

}  // namespace

void name_progress(const metadata::Bucket& bucket, const Route& route, Progress& out) {
  out.set_bucket(bucket.id());
  out.set_tenant(bucket.owner());
  out.set_bucket_name(bucket.name());
  out.set_remote(route.remote);
  out.set_target(route.target);
}

Overview::Overview(metadata::Metadata& metadata, Clock& clock)
    : metadata_(metadata), clock_(clock), records_(metadata.follower()) {}

task<Result<std::shared_ptr<const Overview::Known>>> Overview::read(Context ctx, const metadata::Bucket& bucket,
                                                                    std::shared_ptr<const Known> old) {
  const auto out = std::make_shared<Known>();
  out->revision = rules_revision(bucket);
  out->read = clock_.now();
  if (old && old->revision == out->revision) {
    out->routes = old->routes;
  } else {
    CO_TRY(const auto rules, co_await read_rules(ctx, metadata_, bucket.id()));
    out->routes = routes_of(rules);
  }
  CO_TRY(auto stored, co_await records_.read<Progress>(ctx, record_key(kProgressRecords, stream_name(bucket.id(), ""))));
  for (const Route& route : out->routes) {
    const std::string key = record_key(kProgressRecords, stream_name(bucket.id(), route.destination()));
    const auto found = std::ranges::find_if(stored, [&](const auto& record) { return record.key == key; });
    out->progress.push_back(found == stored.end() ? Progress() : std::move(found->value));
  }
  co_return std::shared_ptr<const Known>(out);
}

task<Result<std::optional<Status>>> Overview::status(Context ctx, const metadata::Bucket& bucket, const std::string& key,
                                                     const metadata::Version& version) {
  std::shared_ptr<const Known> known;
  {
    const std::lock_guard lock(mutex_);
    if (const auto found = known_.find(bucket.id()); found != known_.end()) known = found->second;
  }
  if (!known || known->revision != rules_revision(bucket) || clock_.now() - known->read > kStatusAgeMax) {
    CO_TRY(known, co_await read(ctx, bucket, known));
    const std::lock_guard lock(mutex_);
    if (known_.size() == kKnownBucketsMax) known_.clear();
    known_[bucket.id()] = known;
  }
  std::optional<Status> worst;
  for (std::size_t i = 0; i < known->routes.size(); ++i) {
    if (known->routes[i].select(key, version) == nullptr) continue;
    const Progress& progress = known->progress[i];
    gateway::upkeep::FeedCursor cursor;
    const bool passed = cursor.ParseFromString(progress.cursor()) && has_passed(cursor, key, version.sequence());
    worst = std::max(worst, std::optional(status_of(known->routes[i], progress, key, version, passed)));
  }
  co_return worst;
}

task<Result<std::vector<Standing>>> Overview::standings(Context ctx) {
  CO_TRY(const auto buckets, co_await metadata_.buckets(ctx));
  // Read first: an order is erased only after the progress shows that it was taken.
  CO_TRY(const auto orders, co_await records_.read<Order>(ctx, record_key(kOrderRecords, "")));
  std::vector<Standing> out;
  for (const metadata::Bucket& bucket : buckets) {
    if (rules_revision(bucket) == 0) continue;
    CO_TRY(const auto known, co_await read(ctx, bucket, nullptr));
    for (std::size_t i = 0; i < known->routes.size(); ++i) {
      const Route& route = known->routes[i];
      const std::string order_key = record_key(kOrderRecords, stream_name(bucket.id(), route.destination()));
      Standing& standing = out.emplace_back();
      standing.route = route;
      standing.begun = known->progress[i].rules() == route.fingerprint && !known->progress[i].ended();
      standing.ordered = std::ranges::any_of(orders, [&](const auto& order) { return order.key == order_key; });
      if (standing.begun) standing.progress = known->progress[i];
      name_progress(bucket, route, standing.progress);
    }
  }
  co_return out;
}

task<Result<bool>> Overview::is_drained(Context ctx, Progress progress) {
  gateway::upkeep::FeedCursor cursor;
  if (progress.cursor().empty() || progress.scan_us() != 0 || progress.pending_objects() != 0) co_return false;
  if (!cursor.ParseFromString(progress.cursor())) co_return false;
  const auto feed = feed_of(metadata_, progress.bucket(), destination_of(progress));
  CO_TRY(const auto batch, co_await feed.next(ctx, std::move(cursor), 1));
  co_return batch.caught_up && !batch.scan && batch.items.empty();
}

task<Result<std::vector<Progress>>> Overview::destinations(Context ctx) {
  CO_TRY(auto stored, co_await records_.read<Progress>(ctx, record_key(kProgressRecords, "")));
  std::vector<Progress> out;
  out.reserve(stored.size());
  for (auto& record : stored) out.push_back(std::move(record.value));
  co_return out;
}

task<Result<std::vector<remotes::Place>>> Overview::places(Context ctx) {
  CO_TRY(const auto buckets, co_await metadata_.buckets(ctx));
  std::vector<remotes::Place> out;
  for (const metadata::Bucket& bucket : buckets) {
    if (rules_revision(bucket) == 0) continue;
    CO_TRY(const auto rules, co_await read_rules(ctx, metadata_, bucket.id()));
    for (const Rule& rule : rules.rules()) {
      remotes::Place& place = out.emplace_back(remotes::replica_place(rule.remote(), rule.bucket()));
      place.use = "replication of " + bucket.name();
      place.is_active = rule.enabled();
    }
  }
  co_return out;
}

task<Result<void>> Overview::order(Context ctx, Progress of, Order order) {
  const std::string key = record_key(kOrderRecords, stream_name(of.bucket(), destination_of(of)));
  CO_TRY(const auto waiting, co_await records_.read<Order>(ctx, key));
  // An order that is still waiting must not be weakened.
  if (!waiting.empty() && waiting.front().key == key) order.MergeFrom(waiting.front().value);
  order.set_given_us(clock_.wall());
  co_return co_await records_.write(ctx, key, order.SerializeAsString());
}

}  // namespace gabion::replication
