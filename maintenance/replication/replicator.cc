#include "maintenance/replication/replicator.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/log.h"
#include "gateway/objects/bucket_documents.h"
#include "gateway/objects/names.h"
#include "maintenance/remotes/places.h"
#include "maintenance/replication/comparison.h"
#include "maintenance/replication/overview.h"
#include "maintenance/replication/records.h"

namespace gabion::replication {
namespace {

constexpr Duration kReplicatorInterval = std::chrono::seconds(1);
constexpr Duration kRemoteAgeMax = std::chrono::seconds(1);
constexpr Duration kPlaceCheckInterval = std::chrono::seconds(10);
constexpr Duration kFailedPlaceCheckInterval = std::chrono::milliseconds(200), kPlaceCheckPoll = std::chrono::milliseconds(10);
constexpr std::size_t kTransfersToRemote = 32;

std::string progress_record(std::string_view name) { return std::string(kProgressRecords).append(name); }
std::string order_record(std::string_view name) { return std::string(kOrderRecords).append(name); }

// The metrics of one stream, for as long as it runs on this node.
class StreamMetrics {
 public:
  StreamMetrics(MetricsRegistry& registry, const metadata::Bucket& bucket, const Route& route)
      : registry_(registry),
        labels_(fmt::format(R"(tenant="{}",bucket="{}",destination="{}")", label_value(bucket.owner()),
                            label_value(gateway::objects::name_in_tenant(bucket.name())), label_value(route.destination()))) {
    registry.add("gabion_replication_lag_seconds", "Age of the oldest change that is not replicated yet.", labels_, lag_);
    registry.add("gabion_replication_pending_objects", "Versions waiting to be replicated.", labels_, objects_);
    registry.add("gabion_replication_pending_bytes", "Bytes waiting to be replicated.", labels_, bytes_);
    registry.add("gabion_replication_failed_objects", "Versions that could not be replicated.", labels_, failed_);
    registry.add("gabion_replication_waiting", "1 while replication fails and is retried.", labels_, waiting_);
  }
  StreamMetrics(const StreamMetrics&) = delete;
  StreamMetrics& operator=(const StreamMetrics&) = delete;
  ~StreamMetrics() { registry_.remove(labels_); }

  void show(const Progress& progress, WallMicros now) {
    lag_.set(static_cast<std::int64_t>(lag_seconds(progress, now)));
    objects_.set(static_cast<std::int64_t>(progress.pending_objects()));
    bytes_.set(static_cast<std::int64_t>(progress.pending_bytes()));
    failed_.set(static_cast<std::int64_t>(failed_count(progress)));
    waiting_.set(progress.problem().empty() ? 0 : 1);
  }

 private:
  MetricsRegistry& registry_;
  const std::string labels_;
  Gauge lag_, objects_, bytes_, failed_, waiting_;
};

}  // namespace

struct Replicator::Link {
  Slots slots{kTransfersToRemote};
  std::optional<TimePoint> read;  // when the next three were
  std::string tenant, url;
  std::shared_ptr<s3client::Client> client;
};

struct Replicator::Running {
  Running(Replicator& owner, std::string stream_name, const Wanted& what, Link& to)
      : name(std::move(stream_name)),
        wanted(what),
        link(to),
        source(owner.needs_.cluster, owner.watcher_, what.bucket, what.route),
        metrics(owner.needs_.registry, what.bucket, what.route) {}
  void stop() {
    stopping->set();
    stream->stop();
  }

  const std::string name;
  const Wanted wanted;
  Link& link;
  BucketSource source;
  StreamMetrics metrics;
  std::optional<Stream> stream;
  std::uint64_t revision = 0;  // of its record
  const SharedStopFlag stopping = std::make_shared<StopFlag>();
  bool ended = false;
  TimePoint place_check_due = TimePoint::min();
  bool is_checking_place = false;
  Result<void> place_check;
  std::weak_ptr<s3client::Client> checked_client;
  std::string url;  // where its progress was made
  bool has_moved() const { return !url.empty() && !link.url.empty() && url != link.url; }
};

// All streams have one lease.
class Replicator::Worker final : public jobs::PostJob {
 public:
  Worker(Replicator& owner, std::string name)
      : PostJob(owner.needs_.cluster.metadata, owner.needs_.cluster.clock, owner.needs_.node, std::string(kRecordFolder),
                std::move(name)),
        owner_(owner) {}
  task<void> run(SharedStopFlag stopping) override { return owner_.run_streams(std::move(stopping)); }

 private:
  Replicator& owner_;
};

Replicator::Replicator(Needs needs)
    : needs_(std::move(needs)),
      watcher_(needs_.cluster.metadata, needs_.cluster.clock),
      claims_(needs_.cluster.metadata, needs_.cluster.clock, std::string(kRecordFolder)),
      runner_(needs_.cluster.clock, {"replication", [this](Context ctx) { return list_work(ctx); },
                                     [this](const std::string& name) { return std::make_unique<Worker>(*this, name); }}) {
  MetricsRegistry& registry = needs_.registry;
  runner_.add_status_to(registry);
  registry.add("gabion_replication_sent_objects_total", "Versions and delete markers replicated.", "", totals_.objects);
  registry.add("gabion_replication_sent_bytes_total", "Bytes replicated.", "", totals_.bytes);
  registry.add("gabion_replication_superseded_total", "Versions not replicated because the target had a later one.", "",
               totals_.superseded);
}

Replicator::~Replicator() = default;

void Replicator::start(const Executor& executor) {
  watcher_.start(executor);
  runner_.start(executor);
}

task<void> Replicator::stop() {
  // A stream that outlived the watcher would never pause again.
  co_await runner_.stop();
  co_await watcher_.stop();
}

task<Result<jobs::JobRunner::Names>> Replicator::list_work(Context ctx) {
  jobs::JobRunner::Names names;
  CO_CHECK(co_await read_directory(ctx));
  has_records_ = has_records_ || !wanted_.empty();
  if (!has_records_ && !settled_) {
    CO_CHECK(co_await claims_.catch_up(lagging(ctx)));
    has_records_ = !claims_.all().empty();
    settled_ = !has_records_;
  }
  if (!settled_ || !wanted_.empty()) names.emplace_back("worker");
  co_return names;
}

task<void> Replicator::run_streams(SharedStopFlag stopping) {
  Gate gate;
  for (; !stopping->is_set(); co_await stopping->sleep(needs_.cluster.clock, kReplicatorInterval)) {
    const auto done = co_await reconcile(needs_.cluster.soon(), gate, *stopping);
    for (const auto& [name, running] : running_) running->metrics.show(running->stream->progress(), needs_.cluster.clock.wall());
    if (done || stopping->is_set()) continue;
    LOG(warn, "replication", "replication cannot be coordinated, will retry", field("error", done.error().message));
  }
  for (const auto& [name, running] : running_) running->stop();
  co_await gate.close();
  running_.clear();
}

task<Result<void>> Replicator::reconcile(Context ctx, Gate& gate, const StopFlag& stopping) {
  CO_CHECK(co_await claims_.catch_up(lagging(ctx)));
  reap();
  Result<void> outcome = co_await end_unwanted(ctx);
  const auto wanted_now = wanted_;  // list_work() changes it meanwhile
  for (const auto& [name, wanted] : wanted_now) {
    if (stopping.is_set() || needs_.cluster.clock.now() > ctx.deadline) break;
    if (const auto running = running_.find(name); running != running_.end()) {
      // An order is carried out by a new stream, which launch() prepares for it.
      // So is a remote's new address. The stream itself reports a remote that cannot be read.
      const auto refreshed = co_await refresh(running->second->link, wanted.route.remote);
      if (claims_.find(order_record(name)).revision != 0 || (refreshed && running->second->has_moved())) running->second->stop();
    } else if (auto launched = co_await launch(ctx, gate, name, wanted); !launched) {
      outcome = std::move(launched);
    }
  }
  co_return outcome;
}

// --- What the buckets want ---

task<Result<void>> Replicator::read_directory(Context ctx) {
  metadata::Metadata& metadata = needs_.cluster.metadata;
  CO_TRY(metadata::DirectoryChanges changes, co_await metadata.directory_changes(lagging(ctx), position_));
  if (!changes.known) {
    CO_TRY(changes.changed, co_await metadata.buckets(ctx));
  }
  // The worker ends every stream that is not in `wanted_`, so it must not see a part of the change.
  auto next = wanted_;
  const std::size_t gone = std::erase_if(next, [&](const auto& entry) {
    const metadata::Bucket& bucket = entry.second.bucket;
    const auto now = std::ranges::find(changes.changed, bucket.name(), &metadata::Bucket::name);
    if (now != changes.changed.end()) return now->id() != bucket.id() || rules_revision(*now) != rules_revision(bucket);
    return !changes.known || std::ranges::count(changes.removed, bucket.name()) != 0;
  });
  for (const metadata::Bucket& bucket : changes.changed) {
    if (rules_revision(bucket) == 0) continue;
    CO_TRY(const auto rules, co_await read_rules(ctx, metadata, bucket.id()));
    for (Route& route : routes_of(rules)) {
      Wanted& wanted = next[stream_name(bucket.id(), route.destination())];
      wanted.bucket = bucket;
      wanted.route = std::move(route);
    }
  }
  wanted_ = std::move(next);
  if (gone != 0 || !changes.known) settled_ = false;
  position_ = changes.position;
  co_return Result<void>();
}

// --- Beginning and ending streams ---

void Replicator::reap() {
  std::erase_if(running_, [](const auto& entry) { return entry.second->ended; });
  for (const auto& [name, running] : running_) {
    const auto wanted = wanted_.find(name);
    const bool is_current =
        wanted != wanted_.end() && rules_revision(wanted->second.bucket) == rules_revision(running->wanted.bucket);
    if (!is_current) running->stop();
  }
}

task<Result<void>> Replicator::launch(Context ctx, Gate& gate, const std::string& name, const Wanted& wanted) {
  const WallMicros now = needs_.cluster.clock.wall();
  const gateway::upkeep::Claims::Claim stored = claims_.find(progress_record(name)), given = claims_.find(order_record(name));
  Progress progress;
  Order order;
  if (!progress.ParseFromString(stored.value) || !order.ParseFromString(given.value)) {
    co_return Error(Errc::corrupt, fmt::format("the records of the replication {} cannot be decoded", name));
  }
  CO_TRY(const auto cluster, co_await needs_.cluster.metadata.cluster_state(lagging(ctx)));
  std::unique_ptr<Link>& link = links_[wanted.route.remote];
  if (!link) link = std::make_unique<Link>();
  auto made = std::make_unique<Running>(*this, name, wanted, *link);
  Running& running = *made;
  running.url = progress.url();
  const bool has_moved = running.has_moved();  // perhaps to another server
  if (has_moved) running.url = link->url;
  const bool retries = given.revision != 0;
  // Failures that are not listed can only be found by another pass.
  const bool rescans = has_moved || order.resync() || (retries && progress.unlisted() != 0);
  if (rescans || progress.ended() || progress.rules() != wanted.route.fingerprint) {
    restart(progress, order.replicas() || progress.replicas(), now);
  }
  if (rescans) progress.set_fills_history(true);
  if (retries) progress.set_pending_objects(progress.pending_objects() + failed_count(progress));
  name_progress(wanted.bucket, wanted.route, progress);
  progress.set_rules(wanted.route.fingerprint);
  progress.set_ended(false);

  running.revision = stored.revision;
  CO_CHECK(co_await save(running, progress));
  if (retries) CO_CHECK(co_await claims_.erase(ctx, order_record(name), given.revision));
  Stream::Needs needs{running.source, needs_.cluster.clock, needs_.ids, link->slots, totals_, {}, {}};
  needs.url = [&running] { return running.link.url; };
  needs.connect = [this, &running] { return connect(running); };
  needs.save = [this, &running](Progress next) { return save(running, std::move(next)); };
  needs.audit = [this, &running](Audit state) { return audit(running, std::move(state)); };
  needs.must_connect = cluster.state.recovered_us() != 0;
  running.stream.emplace(std::move(needs), wanted.route, std::move(progress));
  if (retries) running.stream->retry_failed();
  running_[name] = std::move(made);
  spawn(co_await asio::this_coro::executor, gate, "replication", run(running));
  co_return Result<void>();
}

task<void> Replicator::run(Running& running) {
  co_await running.stream->run();
  running.ended = true;
}

task<Result<void>> Replicator::end_unwanted(Context ctx) {
  std::vector<std::string> others;
  for (const auto& [record, claim] : claims_.all()) {
    const std::size_t slash = record.find('/');
    if (slash != std::string::npos && !wanted_.contains(record.substr(slash + 1))) others.push_back(record);
  }
  for (const std::string& record : others) {
    if (running_.contains(record.substr(record.find('/') + 1))) continue;
    const gateway::upkeep::Claims::Claim claim = claims_.find(record);
    Progress progress;
    const bool is_progress = record.starts_with(kProgressRecords) && progress.ParseFromString(claim.value);
    if (progress.ended()) continue;
    if (is_progress) {
      const auto feed = feed_of(needs_.cluster.metadata, progress.bucket(), destination_of(progress));
      CO_CHECK(co_await feed.stop(ctx));
    }
    if (progress.sent_objects() == 0 && progress.url().empty()) {  // it has never connected
      CO_CHECK(co_await claims_.erase(ctx, record, claim.revision));
      continue;
    }
    restart(progress, false, 0);
    progress.clear_problem();
    progress.set_ended(true);
    CO_CHECK(co_await claims_.write(ctx, record, claim.revision, progress.SerializeAsString()));
  }
  settled_ = running_.empty() && wanted_.empty();
  co_return Result<void>();
}

// --- What streams need ---

task<Result<void>> Replicator::save(Running& running, Progress progress) {
  const std::string record = progress_record(running.name);
  const Context ctx = needs_.cluster.soon();
  if (running.url.empty()) running.url = running.link.url;
  progress.set_url(running.url);
  CO_CHECK(co_await claims_.write(ctx, record, running.revision, progress.SerializeAsString()));
  running.revision = claims_.find(record).revision;
  co_return Result<void>();
}

task<Result<Audit>> Replicator::audit(Running& running, Audit state) {
  const auto wanted = wanted_.find(running.name);
  if (wanted == wanted_.end()) co_return state;
  const metadata::Bucket bucket = wanted->second.bucket;
  const std::uint64_t revision = gateway::objects::document_revision(bucket, metadata::DOCUMENT_RESTORE);
  if (revision == 0 || (revision == state.revision() && state.complete())) co_return state;
  if (revision != state.revision()) state.clear_after();
  state.set_revision(revision);
  CO_TRY(const auto client, co_await connect(running));
  co_return co_await audit_page(needs_.cluster.soon(), needs_.cluster.metadata, *client, needs_.ids, bucket, running.wanted.route,
                                std::move(state));
}

task<Result<void>> Replicator::refresh(Link& link, std::string name) {
  const TimePoint now = needs_.cluster.clock.now();
  if (link.read && now - *link.read <= kRemoteAgeMax) co_return Result<void>();
  const Context ctx = needs_.cluster.soon();
  CO_TRY(const remotes::Remote remote, co_await needs_.remotes.find(ctx, name));
  CO_TRY(link.client, co_await needs_.remotes.client(ctx, name));
  link.tenant = remote.tenant;
  link.url = remote.settings.url;
  link.read = now;
  co_return Result<void>();
}

task<Result<std::shared_ptr<s3client::Client>>> Replicator::connect(Running& running) {
  Link& link = running.link;
  const std::string& name = running.wanted.route.remote;
  Clock& clock = needs_.cluster.clock;
  CO_CHECK(co_await refresh(link, name));
  if (link.tenant != running.wanted.bucket.owner()) {
    co_return Error(Errc::denied, fmt::format("the remote {} is not for the tenant {}", name, running.wanted.bucket.owner()));
  }
  auto client = s3client::with_stopping(link.client, is_set_function(running.stopping));
  // One check serves all transfers of the stream. A remote with other settings may be another place.
  const auto unwrapped = link.client;
  while (running.is_checking_place) co_await clock.sleep(kPlaceCheckPoll);
  if (clock.now() >= running.place_check_due || running.checked_client.lock() != unwrapped) {
    running.is_checking_place = true;
    running.place_check =
        co_await needs_.remotes.places().check_replica(remotes::replica_place(name, running.wanted.route.target), client);
    running.is_checking_place = false;
    running.checked_client = unwrapped;
    running.place_check_due = clock.now() + (running.place_check ? kPlaceCheckInterval : kFailedPlaceCheckInterval);
  }
  CO_CHECK(running.place_check);
  // The place check is the cluster's own traffic. All that follows is the tenant's, also if the target then rejects it.
  const auto meter_bytes = [&meter = needs_.meter, &bucket = running.wanted.bucket](std::size_t bytes) {
    meter.count({.tenant = bucket.owner(), .bucket = bucket.id(), .name = bucket.name(), .bytes_out = bytes});
  };
  co_return s3client::with_on_sent(std::move(client), meter_bytes);
}

}  // namespace gabion::replication
