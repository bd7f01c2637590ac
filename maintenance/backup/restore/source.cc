#include "maintenance/backup/restore/source.h"

#include <fmt/format.h>

#include <algorithm>
#include <limits>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "common/exact_date.h"
#include "gateway/iam/directory.h"
#include "maintenance/backup/backups.h"
#include "maintenance/backup/repository/hindsight.h"
#include "maintenance/backup/repository/latest.h"
#include "maintenance/backup/restore/capture.h"
#include "maintenance/backup/restore/jobs.h"
#include "maintenance/backup/restore/narrowing.h"
#include "maintenance/backup/restore/rights.h"
#include "maintenance/backup/restore/saved_accounts.h"
#include "maintenance/backup/restore/snapshot.h"
#include "maintenance/remotes/places.h"
#include "maintenance/remotes/remotes.h"

namespace gabion::backup::restore {
namespace {

constexpr std::string_view kLocationPurpose = "gabion restore location";

repository::Environment environment_of(const Services& services) { return {services.clock, services.rng, services.blocking}; }

bool replicates(const metadata::Bucket& bucket) {
  return std::ranges::any_of(bucket.documents(), [](const auto& each) { return each.kind() == metadata::DOCUMENT_REPLICATION; });
}

task<Result<Snapshot>> read_snapshot(Source& source, std::optional<WallMicros> at) {
  CO_TRY(repository::Config config, co_await source.repository.config(at));
  if (!config.problem.empty()) {
    std::string damage = "an older configuration is used, which may lack revocations and destruction orders: " + config.problem;
    if (std::ranges::find(source.damage, damage) == source.damage.end()) source.damage.push_back(std::move(damage));
  }
  co_return parse_snapshot(config.content);
}

SourceBucket describe_bucket(metadata::Bucket saved, const repository::SavedBucket* stored, WallMicros at) {
  SourceBucket out;
  out.saved = std::move(saved);
  if (stored != nullptr) out.problem = stored->problem;
  out.is_damaged = !out.problem.empty();
  if (stored == nullptr || stored->points.empty()) {
    if (out.problem.empty()) out.problem = "the repository has no complete pass of this bucket";
    return out;
  }
  out.last_point = stored->points.back().to_us();
  const auto has_it = [at](const repository::Interval& each) { return each.from_us() <= at && at <= each.to_us(); };
  if (at > stored->points.back().to_us() || std::ranges::any_of(stored->points, has_it))
    out.id = stored->id;
  else
    out.problem = fmt::format("the repository does not have this bucket at {}", exact_date(at));
  return out;
}

task<Result<void>> add_all_buckets(Source& source, WallMicros at) {
  CO_TRY(const std::vector<repository::SavedBucket> all, co_await source.repository.buckets());
  std::map<std::string, const repository::SavedBucket*> by_id;
  for (const repository::SavedBucket& stored : all) by_id[stored.id] = &stored;
  for (const metadata::Bucket& saved : source.then.buckets()) {
    const repository::SavedBucket* const stored = by_id[repository::bucket_id(source.then.cluster(), saved.id())];
    if (source.destroyed.covers(saved) || (stored != nullptr && stored->purged_us != 0)) {
      source.notes.push_back(fmt::format(
          "the bucket {} is left out, as it was destroyed; unless it was purged, --undelete restores it", saved.name()));
    } else if (stored == nullptr || stored->info.deleted_us() == 0 || stored->info.deleted_us() > at) {
      source.buckets.push_back(describe_bucket(saved, stored, at));
    }
  }
  co_return Result<void>();
}

const metadata::Bucket* find_saved(const Snapshot& snapshot, const repository::BucketInfo& info) {
  const auto found = std::ranges::find_if(snapshot.buckets(), [&](const metadata::Bucket& one) {
    return one.id() == info.bucket().id() && one.created_us() == info.bucket().created_us();
  });
  return found == snapshot.buckets().end() ? nullptr : &*found;
}

// Limits the rights of the job's bucket to those of the last snapshot that has it. Returns the time of that snapshot.
task<Result<WallMicros>> apply_later_rights(Source& source, const Job& job, const repository::BucketInfo& info) {
  std::optional<WallMicros> at;
  if (info.deleted_us() != 0) at = info.deleted_us();
  for (;;) {
    CO_TRY(const repository::Config config, co_await source.repository.config(at));
    if (config.time_us <= job.at_us() || (at && config.time_us > *at)) co_return config.time_us;
    CO_TRY(const Snapshot later, parse_snapshot(config.content));
    if (const metadata::Bucket* const saved = find_saved(later, info)) {
      keep_common_rights(source.buckets.front().saved, *saved);
      keep_common_links(source.then, later, saved->id());
      co_return config.time_us;
    }
    at = config.time_us - 1;
  }
}

// Moves the accounts of the tenants in `pending` from `later` to `last`. Returns the tenants that `later` lacks.
std::set<std::string> take_tenants(const Job& job, Snapshot& later, bool is_newest, std::set<std::string> pending,
                                   Snapshot& last) {
  std::set<std::string> lacking = pending;
  for (metadata::Record& record : *later.mutable_accounts()) {
    const gateway::iam::RecordName name = gateway::iam::parse_record_name(record.key());
    if (name.kind == "gone" || !pending.contains(std::string(name.tenant))) continue;
    lacking.erase(std::string(name.tenant));
    gateway::iam::Tenant tenant;
    if (name.kind == "tenant" && tenant.ParseFromString(record.value()) && (!is_newest || tenant.has_deletion())) {
      tenant.clear_deletion();
      if (!job.undeletes()) tenant.set_suspended(true);
      record.set_value(tenant.SerializeAsString());
    }
    *last.add_accounts() = std::move(record);
  }
  lacking.erase(std::string(gateway::iam::kDefaultTenant));  // it cannot be deleted
  return lacking;
}

// The same for a restore of accounts: each tenant and each bucket is compared with the last snapshot that has it.
task<Result<void>> apply_later_revocations(Source& source, const Job& job) {
  const auto report = [&source](std::vector<std::string> sentences) {
    std::ranges::move(sentences, std::back_inserter(source.revoked));
  };
  // A bucket that was deleted and restored has another id, but the same creation time.
  std::map<std::pair<std::string, WallMicros>, metadata::Bucket*> buckets;
  for (metadata::Bucket& bucket : *source.then.mutable_buckets()) buckets[{bucket.name(), bucket.created_us()}] = &bucket;
  std::set<std::string> tenants;
  for (const metadata::Record& record : source.then.accounts()) {
    const gateway::iam::RecordName name = gateway::iam::parse_record_name(record.key());
    if (name.kind != "gone") tenants.emplace(name.tenant);
  }
  const SavedAccounts accounts(source.then);
  Snapshot last = source.newest;
  last.clear_accounts();
  std::optional<WallMicros> at;
  while (!at || !tenants.empty() || !buckets.empty()) {
    CO_TRY(const repository::Config config, co_await source.repository.config(at));
    if (!at && config.time_us <= job.at_us()) co_return Result<void>();
    if (at && config.time_us > *at) break;
    CO_TRY(Snapshot later, parse_snapshot(config.content));
    std::set<std::uint64_t> disks;
    for (const metadata::Bucket& bucket : later.buckets()) {
      const auto found = buckets.extract({bucket.name(), bucket.created_us()});
      if (!found) continue;
      const metadata::Bucket earlier = *found.mapped();
      keep_common_rights(*found.mapped(), bucket);
      report(describe_lost_rights(earlier, *found.mapped(), accounts));
      disks.insert(earlier.id());
    }
    report(keep_common_links(source.then, later, disks));
    tenants = take_tenants(job, later, !at, std::move(tenants), last);
    if (config.time_us <= job.at_us()) break;
    at = config.time_us - 1;
  }
  report(keep_common_credentials(source.then, last));
  // What a deleted tenant loses is reported against its last state.
  if (!job.tenant().empty() && tenant_id(source.newest, job.tenant()).empty())
    source.newest.mutable_accounts()->Swap(last.mutable_accounts());
  co_return Result<void>();
}

// Only a cluster that takes the place of a lost one gets its alarms.
task<Result<void>> limit_alarms(const Services& services, Source& source, const Job& job) {
  CO_TRY(const bool rehearses, co_await services.remotes.places().ownership().holds().is_rehearsal(services.soon()));
  if (rehearses || job.merges() || !job.tenant().empty()) source.then.clear_alarms();
  co_return Result<void>();
}

task<Result<void>> set_rights(const Services& services, Source& source, const Job& job, const repository::BucketInfo& info) {
  CO_TRY(const WallMicros known_at, co_await apply_later_rights(source, job, info));
  metadata::Bucket& saved = source.buckets.front().saved;
  source.notes.push_back(access_note(job, saved));
  if (job.target() != job.bucket()) {
    close_as_copy(saved, job.target());
    if (!job.reader().empty()) add_reader(saved, job.reader());
    co_return Result<void>();
  }
  const gateway::iam::TenantPtr tenant = services.directory.tenant(saved.owner());
  source.notes.push_back(fmt::format("its grants: {}. The backup does not know of any that was revoked after {}",
                                     describe_grants(saved, source.then, tenant.get()), exact_date(known_at)));
  co_return Result<void>();
}

task<Result<void>> add_one_bucket(const Services& services, Source& source, const Job& job) {
  CO_TRY(const repository::SavedBucket latest, co_await source.repository.bucket(job.source()));
  const auto with_id = repository::with_former_buckets(std::vector(1, latest));
  const repository::SavedBucket& stored = *std::find_if(
      with_id.begin(), with_id.end() - 1, [&](const auto& former) { return job.at_us() <= former.points.back().to_us(); });
  if (stored.purged_us != 0 || source.destroyed.covers(stored.info.bucket())) {
    co_return Error(Errc::denied,
                    fmt::format("the bucket '{}' was destroyed, and is not restored{}", job.bucket(),
                                stored.purged_us != 0 ? "" : "; if that was a mistake, add --undelete and an earlier --at"));
  }
  // The snapshot of a bucket's last moment may lack it already.
  if (find_saved(source.then, stored.info) == nullptr && !stored.points.empty()) {
    CO_TRY(source.then, co_await read_snapshot(source, stored.points.back().from_us()));
  }
  const metadata::Bucket* const saved = find_saved(source.then, stored.info);
  SourceBucket& bucket =
      source.buckets.emplace_back(describe_bucket(saved ? *saved : stored.info.bucket(), &stored, job.at_us()));
  if (saved == nullptr) {
    bucket.saved.clear_documents();
    if (job.kind() == KIND_COPY) source.damage.emplace_back("the bucket's configuration, such as its policy, is missing");
  }
  if (job.kind() == KIND_COPY) CO_CHECK(co_await set_rights(services, source, job, stored.info));
  co_return Result<void>();
}

// Only a cluster that takes the place of a lost one gets its usage history.
task<Result<void>> add_usage(Source& source, const Job& job) {
  if (job.kind() != KIND_CLUSTER || !job.tenant().empty() || source.is_own) co_return Result<void>();
  const auto stored = co_await source.repository.bucket(repository::kUsageShelf);
  if (!stored && stored.error().code != Errc::not_found) co_return stored.error();
  std::string_view obstacle;
  if (job.merges()) obstacle = "this cluster is not empty";
  if (!stored) obstacle = "the backup has none";
  if (!obstacle.empty()) {
    source.notes.push_back(fmt::format("usage history is not restored, as {}", obstacle));
    co_return Result<void>();
  }
  source.usage = describe_bucket(stored->info.bucket(), &*stored, std::numeric_limits<WallMicros>::max());
  if (!source.usage->problem.empty()) source.damage.push_back("the usage history: " + source.usage->problem);
  if (source.usage->id.empty()) source.usage.reset();
  co_return Result<void>();
}

// A restore in place would replace good data by old data, so it leaves such a bucket alone. Any other restores what there is.
task<Result<void>> note_lost_commits(Source& source, const Job& job) {
  CO_TRY(const auto lost, co_await repository::find_lost_commits(source.repository));
  if (lost.contains(repository::kConfigShelf) && job.source().empty()) source.damage.push_back(lost.at(repository::kConfigShelf));
  if (lost.contains(repository::kUsageShelf) && source.usage) source.damage.push_back(lost.at(repository::kUsageShelf));
  for (SourceBucket& bucket : source.buckets) {
    if (!lost.contains(bucket.id)) continue;
    CO_TRY(const repository::SavedBucket stored, co_await source.repository.bucket(bucket.id));
    if (!stored.points.empty() && job.at_us() < stored.points.back().to_us()) continue;
    if (job.kind() == KIND_IN_PLACE) {
      bucket.problem = lost.at(std::exchange(bucket.id, {}));
    } else {
      source.damage.push_back(fmt::format("{}: {}", bucket.saved.name(), lost.at(bucket.id)));
    }
  }
  co_return Result<void>();
}

task<Result<void>> note_buckets_behind(Source& source, const Job& job) {
  if (job.kind() == KIND_DRILL) co_return Result<void>();
  CO_TRY(const auto all, co_await repository::read_behind(source.repository));
  std::map<std::string_view, const repository::Latest::Behind*> by_id;
  for (const repository::Latest::Behind& one : all) by_id[one.id()] = &one;
  const repository::Latest::Behind* const usage = by_id[repository::kUsageShelf];
  if (source.usage && usage != nullptr && source.usage->last_point < usage->due_us()) {
    source.damage.push_back("the backup of the usage history was behind, so it ends at " + exact_date(source.usage->last_point));
  }
  for (SourceBucket& bucket : source.buckets) {
    const repository::Latest::Behind* const behind = by_id[bucket.id];
    if (behind == nullptr || bucket.last_point >= behind->due_us()) continue;
    const WallMicros reached = std::max<WallMicros>(bucket.last_point, behind->reached_us());
    if (job.at_us() <= reached) continue;
    if (job.kind() == KIND_IN_PLACE) {
      bucket.id.clear();
      bucket.problem = fmt::format("its backup was behind; it can be restored in place up to {}", exact_date(bucket.last_point));
      continue;
    }
    bucket.is_behind = true;
    source.damage.push_back(fmt::format("{}: its backup was behind, so it is restored as of {} and lacks its later changes",
                                        bucket.saved.name(), exact_date(reached)));
  }
  co_return Result<void>();
}

// A snapshot can be a minute old, so a running restore counts only if the repository never saw it finish.
void note_unfinished_restores(Source& source) {
  for (const UnfinishedRestore& restore : source.then.unfinished()) {
    if (restore.is_running() && std::ranges::count(source.newest.unfinished(), restore.job(), &UnfinishedRestore::job) == 0)
      continue;
    const std::set<metadata::BucketId> ids(restore.buckets().begin(), restore.buckets().end());
    bool applies = false;
    for (SourceBucket& bucket : source.buckets) {
      if (ids.contains(bucket.saved.id())) applies = bucket.may_be_partial = true;
    }
    if (!applies) continue;
    source.damage.push_back(
        fmt::format("this backup was made while its cluster's own restore {} had not brought everything back. "
                    "Restore the rest in place from the repository that it read, or accept the loss",
                    job_name(restore.job())));
  }
}

// Those for the job's buckets that were carried out after its time.
std::vector<SavedOrder> lift_orders_of(const Job& job, const Source& source, Snapshot& snapshot) {
  if (!job.undeletes()) return {};
  return lift_orders(snapshot, [&](const SavedOrder& order) {
    if (order.removed_us() != 0 && order.removed_us() < job.at_us()) return false;
    if (order.bucket().empty() && job.bucket().empty()) return !tenant_id(source.then, order.tenant()).empty();
    return std::ranges::any_of(source.then.buckets(), [&](const metadata::Bucket& bucket) {
      const bool is_named = order.bucket().empty() || (order.bucket() == bucket.name() && order.bucket_id() == bucket.id());
      return is_named && order.tenant() == bucket.owner() && (job.bucket().empty() || job.bucket() == bucket.name());
    });
  });
}

// This cluster may have orders that the repository has not heard of yet.
task<Result<void>> add_live_orders(const Services& services, Source& source, const Job& job) {
  Capture capture({services.metadata, services.data, services.remotes, services.master, services.clock}, "", "");
  CO_TRY(const std::string live, co_await capture.destructions(services.soon()));
  CO_TRY(Snapshot orders, parse_snapshot(live));
  source.lifted = lift_orders_of(job, source, orders);
  if (std::ranges::count(source.lifted, WallMicros{0}, &SavedOrder::removed_us) != 0) {
    co_return Error(Errc::unavailable, "the destruction is still under way");
  }
  source.destroyed.add(orders);
  co_return Result<void>();
}

// An order without nodes names only the path that a file of a disk had last.
task<Result<void>> add_destroyed_nodes(Source& source, const Job& job) {
  for (const SourceBucket& bucket : source.buckets) {
    if (bucket.id.empty() || !metadata::is_disk(bucket.saved.id())) continue;
    for (const SavedOrder& order : source.destroyed.orders_in(bucket.saved)) {
      if (!order.nodes().empty() || order.ordered_us() <= job.at_us()) continue;
      CO_TRY(repository::SavedBucket stored, co_await source.repository.bucket(bucket.id));
      const auto found = co_await repository::locate(source.repository, std::move(stored), order.object(), order.ordered_us());
      if (!found && found.error().code != Errc::corrupt) co_return found.error().as(Errc::unavailable);
      if (!found) {
        source.damage.push_back(fmt::format("{}: the destroyed file '{}' may return under an earlier path: {}",
                                            bucket.saved.name(), order.object(), found.error().message));
        continue;
      }
      for (const std::string& node : found->nodes) source.destroyed.add_node(order, node);
    }
  }
  co_return Result<void>();
}

}  // namespace

task<Result<repository::Repository>> unlock_repository(const Services& services, repository::Location location,
                                                       std::string passphrase, Location& out) {
  CO_TRY(auto target, repository::open_target(location, services.clock, services.blocking));
  auto found = co_await repository::Repository::open(environment_of(services), std::move(target), std::move(passphrase));
  if (!found && !location.endpoint.empty() && location.as_of == 0 && !is_passing(found.error())) {
    co_return found.error().followed_by(". If its files were overwritten or deleted in a versioned bucket, add --as-of TIME");
  }
  CO_TRY(auto opened, std::move(found));
  out.set_directory(location.directory);
  out.set_endpoint(location.endpoint);
  out.set_bucket(location.bucket);
  out.set_prefix(location.prefix);
  out.set_region(location.region);
  out.set_ca_text(location.ca_text);
  out.set_as_of_us(location.as_of);
  out.set_repository_id(opened.id());
  Credentials credentials;
  credentials.set_repository_key(std::string(as_text(opened.key().view())));
  credentials.set_access_key(location.access_key);
  credentials.set_secret_key(location.secret_key);
  credentials.set_session_token(location.session_token);
  out.set_sealed(wrap(services.master, as_bytes(credentials.SerializeAsString()), kLocationPurpose, services.rng));
  co_return opened;
}

task<Result<repository::Repository>> open_repository(const Services& services, const Job& job, std::function<bool()> stopping) {
  if (!job.backup().empty()) {
    CO_TRY(Backup backup, co_await services.backups.find(services.soon(), job.backup()));
    co_return co_await services.backups.open(services.soon(), std::move(backup.definition), std::move(stopping));
  }
  const Location& stored = job.location();
  CO_TRY(const std::string opened, unwrap(services.master, stored.sealed(), kLocationPurpose));
  Credentials credentials;
  if (!credentials.ParseFromString(opened)) co_return Error(Errc::corrupt, "cannot decode the repository's credentials");
  CO_TRY(const SecretKey key, SecretKey::from_raw(credentials.repository_key()));
  repository::Location location;
  location.directory = stored.directory();
  location.endpoint = stored.endpoint();
  location.bucket = stored.bucket();
  location.prefix = stored.prefix();
  location.region = stored.region();
  location.ca_text = stored.ca_text();
  location.as_of = stored.as_of_us();
  location.access_key = credentials.access_key();
  location.secret_key = credentials.secret_key();
  location.session_token = credentials.session_token();
  CO_TRY(auto target, repository::open_target(location, services.clock, services.blocking));
  co_return co_await repository::Repository::open_with_key(environment_of(services), std::move(target), key);
}

Result<bool> reseal_location(const Services& services, Location& location) {
  return wrap_anew(services.master, *location.mutable_sealed(), kLocationPurpose, services.rng);
}

std::string location_text(const Location& location) {
  if (!location.directory().empty()) return location.directory();
  return fmt::format("{}/{}{}{}", location.endpoint(), location.bucket(), location.prefix().empty() ? "" : "/",
                     location.prefix());
}

task<Result<Source>> open_source(const Services& services, const Job& job, std::function<bool()> stopping) {
  if (!job.backup().empty()) CO_CHECK(co_await services.backups.find(services.soon(), job.backup()));
  auto opened = co_await open_repository(services, job, std::move(stopping));
  // The repository was there when the job began, so it may be mounted or accept the credentials again.
  if (!opened) co_return opened.error().as(Errc::unavailable);
  Source source(*std::move(opened));
  CO_TRY(source.newest, co_await read_snapshot(source, std::nullopt));
  CO_TRY(source.then, co_await read_snapshot(source, job.at_us()));
  CO_TRY(const auto cluster, co_await services.metadata.cluster_state(services.soon()));
  source.is_own = source.newest.cluster() == cluster.state.cluster_id();
  for (Snapshot* const snapshot : {&source.then, &source.newest}) {
    if (!job.tenant().empty()) narrow_to_tenant(*snapshot, job.tenant());
    lift_orders_of(job, source, *snapshot);
    source.destroyed.add(*snapshot);
  }
  if (job.kind() == KIND_CLUSTER) {
    CO_CHECK(co_await apply_later_revocations(source, job));
    CO_CHECK(co_await limit_alarms(services, source, job));
  }
  if (job.kind() != KIND_CLUSTER || job.merges() || job.undeletes() || !job.tenant().empty()) {
    CO_CHECK(co_await add_live_orders(services, source, job));
  }
  if (job.kind() == KIND_CLUSTER && std::ranges::any_of(source.then.buckets(), replicates)) {
    source.notes.emplace_back(
        "replication targets are not rolled back: they keep what was replicated after that time, and `gabion admin replication "
        "status --wait` names what a chosen time has undone");
  }
  if (job.source().empty()) {
    CO_CHECK(co_await add_all_buckets(source, job.at_us()));
  } else {
    CO_CHECK(co_await add_one_bucket(services, source, job));
  }
  if (job.kind() == KIND_CLUSTER || job.kind() == KIND_COPY) note_unfinished_restores(source);
  CO_CHECK(co_await add_usage(source, job));
  CO_CHECK(co_await note_lost_commits(source, job));
  CO_CHECK(co_await note_buckets_behind(source, job));
  CO_CHECK(co_await add_destroyed_nodes(source, job));
  co_return source;
}

}  // namespace gabion::backup::restore
