#include "maintenance/backup/restore/planning.h"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>
#include <utility>

#include "common/exact_date.h"
#include "gateway/iam/directory.h"
#include "gateway/iam/user_lookup.h"
#include "gateway/objects/names.h"
#include "maintenance/backup/backups.h"
#include "maintenance/backup/restore/accounts.h"
#include "maintenance/backup/restore/narrowing.h"
#include "maintenance/backup/restore/rights.h"
#include "maintenance/backup/restore/run.h"
#include "maintenance/backup/restore/snapshot.h"
#include "maintenance/backup/restore/source.h"
#include "maintenance/import/import.pb.h"
#include "maintenance/remotes/places.h"

namespace gabion::backup::restore {
namespace {

using Range = std::pair<WallMicros, WallMicros>;

constexpr std::size_t kRangesNamed = 4;
constexpr std::size_t kPrefixMax = 1024;

bool contains(const std::vector<Range>& ranges, WallMicros at) {
  return std::ranges::any_of(ranges, [at](const Range& range) { return range.first <= at && at <= range.second; });
}

// A bucket that exists has not changed between its last point and `known_until`.
std::vector<Range> ranges_of(const repository::SavedBucket& bucket, WallMicros known_until) {
  std::vector<Range> out;
  out.reserve(bucket.points.size());
  for (const repository::Interval& interval : bucket.points) out.emplace_back(interval.from_us(), interval.to_us());
  if (!out.empty() && bucket.info.deleted_us() == 0) out.back().second = std::max(out.back().second, known_until);
  return out;
}

// Names the ranges around the time.
Error outside(std::string_view what, WallMicros at, std::vector<Range> ranges) {
  std::ranges::sort(ranges);
  std::vector<Range> merged;
  for (const Range& range : ranges) {
    if (merged.empty() || range.first > merged.back().second) merged.push_back(range);
    merged.back().second = std::max(merged.back().second, range.second);
  }
  const auto next = static_cast<std::size_t>(std::ranges::upper_bound(merged, Range(at, at)) - merged.begin());
  std::string text;
  for (std::size_t i = next - std::min(next, kRangesNamed / 2); i < std::min(merged.size(), next + kRangesNamed / 2); ++i) {
    const auto [from, to] = merged[i];
    text += text.empty() ? "" : ", ";
    text += from == to ? "at " + exact_date(from) : fmt::format("from {} to {}", exact_date(from), exact_date(to));
  }
  return {Errc::invalid, fmt::format("{} cannot be restored as of {}; it can be restored {}", what, exact_date(at), text)};
}

bool has_same_time(const Job& earlier, const Job& job) {
  return earlier.at_text() == job.at_text() || earlier.at_us() == job.at_us();
}

Error other_time(const Job& earlier) {
  const std::string name = job_name(earlier.id());
  std::string way_out = earlier.state() == STATE_RUNNING ? "; to stop it: gabion admin backup restore cancel " + name : "";
  if (earlier.kind() == KIND_CLUSTER) {
    way_out += ". For another state, recover on empty drives, or attach the repository and restore its buckets with --in-place";
  }
  return {Errc::conflict, fmt::format("{} has restored here as of {}{}", name, exact_date(earlier.at_us()), way_out)};
}

// The time of the repository's last news.
WallMicros end_of(const std::vector<repository::SavedBucket>& buckets) {
  WallMicros end = 0;
  for (const repository::SavedBucket& bucket : buckets) {
    end = std::max({end, bucket.info.deleted_us(), bucket.points.empty() ? 0 : bucket.points.back().to_us()});
  }
  return end;
}

// An idle backup writes once a day, so the times that its cluster has listed can lie that far past the repository's end.
WallMicros limit_to_end(WallMicros at, WallMicros end, WallMicros now, Job& job) {
  constexpr WallMicros kIdleSpanMax = 25 * 3'600'000'000ULL;
  if (at <= end || at > std::min(now, end + kIdleSpanMax)) return at;
  job.mutable_progress()->add_notes(
      fmt::format("the backup has no change after {}, so that time is restored. Anything that was written between then and {} "
                  "has not reached it",
                  exact_date(end), exact_date(at)));
  return end;
}

// --- The cluster, or a tenant ---

task<Result<WallMicros>> cluster_time(repository::Repository repository, repository::Config newest, std::optional<WallMicros> at,
                                      WallMicros now, Job& job) {
  CO_TRY(const auto buckets, co_await repository.buckets());
  const WallMicros end = std::max(newest.time_us, end_of(buckets));
  if (!at) co_return end;
  at = limit_to_end(*at, end, now, job);
  std::vector<Range> ranges(1, Range(newest.time_us, end));
  for (const repository::SavedBucket& bucket : buckets) std::ranges::copy(ranges_of(bucket, end), std::back_inserter(ranges));
  if (!contains(ranges, *at)) co_return outside("the cluster", *at, std::move(ranges));
  CO_TRY(const repository::Config then, co_await repository.config(at));
  if (then.unknown) {
    co_return Error(
        Errc::invalid,
        fmt::format("accounts, buckets or policies changed between {} and {}, while the backup was not running. Restore "
                    "the cluster as of one of these two times, and then single buckets as of {}",
                    exact_date(then.unknown->from_us() - 1), exact_date(then.unknown->to_us() + 1), exact_date(*at)));
  }
  co_return *at;
}

// Notes in the job how to open it again.
task<Result<repository::Repository>> open_wished(const Services& services, const Wish& wish, Job& job) {
  if (wish.backup.empty()) {
    if (!wish.location.directory.empty()) job.set_node(services.self);
    co_return co_await unlock_repository(services, wish.location, wish.passphrase, *job.mutable_location());
  }
  CO_TRY(const Backup backup, co_await services.backups.find(services.soon(), wish.backup));
  job.set_backup(wish.backup);
  job.set_node(backup.definition.node());
  co_return co_await services.backups.open(services.soon(), backup.definition);
}

task<Result<Snapshot>> wished_snapshot(repository::Repository repository, const Job& job) {
  CO_TRY(const repository::Config config, co_await repository.config(job.at_us()));
  CO_TRY(Snapshot snapshot, parse_snapshot(config.content));
  if (job.tenant().empty()) co_return snapshot;
  if (tenant_id(snapshot, job.tenant()).empty()) {
    co_return Error(Errc::not_found, fmt::format("the repository has no tenant '{}' as of {}; --at selects an earlier time",
                                                 job.tenant(), exact_date(job.at_us())));
  }
  narrow_to_tenant(snapshot, job.tenant());
  co_return snapshot;
}

task<Result<Plan>> plan_accounts(const Services& services, Wish wish, Job job, const std::vector<Job>& known) {
  job.set_tenant(wish.tenant);
  CO_TRY(const auto repository, co_await open_wished(services, wish, job));
  CO_TRY(repository::Config newest, co_await repository.config(std::nullopt));
  CO_CHECK(parse_snapshot(newest.content));
  CO_TRY(const WallMicros at, co_await cluster_time(repository, std::move(newest), wish.at, services.clock.wall(), job));
  job.set_at_us(at);
  CO_TRY(const Snapshot snapshot, co_await wished_snapshot(repository, job));
  CO_TRY(const bool empty, co_await is_empty(services));
  job.set_merges(!empty);
  job.set_defers_tiered(true);
  const auto room = co_await check_free(services, snapshot, job.undeletes());
  if (!room && room.error().code != Errc::denied) co_return room.error();
  Plan plan;
  for (const Job& earlier : known | std::views::reverse) {
    const bool runs = earlier.state() == STATE_RUNNING;
    if (earlier.kind() != KIND_CLUSTER || earlier.dry_run() || job.dry_run() || (room && !runs)) continue;
    if (earlier.location().repository_id() != job.location().repository_id() || earlier.backup() != job.backup() ||
        earlier.tenant() != job.tenant()) {
      if (!runs) continue;
      co_return Error(Errc::conflict, fmt::format("{} is restoring other accounts here; wait for it", job_name(earlier.id())));
    }
    if (!has_same_time(earlier, job)) co_return other_time(earlier);
    if (earlier.state() == STATE_DONE && !job.tenant().empty()) break;
    // A finished job does nothing more, so it must be what is asked for. The repository's latest time may have advanced.
    const bool differs = (!wish.at && earlier.at_us() != at) || earlier.leaves_out() != job.leaves_out();
    if (earlier.state() == STATE_DONE && differs) co_return other_time(earlier);
    plan.job = earlier;
    plan.job.set_node(job.node());
    if (job.has_location()) *plan.job.mutable_location() = job.location();
    co_return plan;
  }
  if (!room) job.mutable_progress()->add_notes("the restore would be refused: " + room.error().message);
  if (!job.dry_run()) {
    CO_CHECK(room);
    plan.question = fmt::format("This fills the cluster with the accounts and buckets of {}{} as of {}.",
                                job.tenant().empty() ? "" : fmt::format("the tenant {} in ", job.tenant()),
                                job.backup().empty() ? location_text(job.location()) : job.backup(), exact_date(at));
  }
  plan.job = std::move(job);
  co_return plan;
}

// --- One bucket ---

// Several buckets may have had the name. Sets the job's time and source.
task<Result<metadata::Bucket>> choose_bucket(repository::Repository repository, WallMicros known_until,
                                             std::optional<WallMicros> at, WallMicros now, Job& job) {
  CO_TRY(auto buckets, co_await repository.buckets());
  buckets = repository::with_former_buckets(std::move(buckets));
  if (known_until == 0) {
    known_until = end_of(buckets);
    if (at) {
      CO_TRY(const repository::Config newest, co_await repository.config(std::nullopt));
      known_until = std::max(known_until, newest.time_us);
      at = limit_to_end(*at, known_until, now, job);
    }
  }
  const repository::SavedBucket* chosen = nullptr;
  std::vector<Range> all;
  std::string lacking = fmt::format("the backup {} has no bucket '{}'", job.backup(), job.bucket());
  for (const repository::SavedBucket& bucket : buckets) {
    if (bucket.info.bucket().name().empty() && !bucket.problem.empty()) lacking += "; " + bucket.problem;
    if (bucket.info.bucket().name() != job.bucket()) continue;
    const std::vector<Range> ranges = ranges_of(bucket, known_until);
    if (ranges.empty()) {
      const char* const why = bucket.info.deleted_us() != 0 ? "none is kept any more" : "its first pass has not finished";
      lacking = fmt::format("the backup {} has no point of '{}': {}", job.backup(), job.bucket(),
                            bucket.problem.empty() ? why : bucket.problem);
      continue;
    }
    std::ranges::copy(ranges, std::back_inserter(all));
    if (at ? !contains(ranges, *at) : ranges.back().second < job.at_us()) continue;
    chosen = &bucket;
    job.set_at_us(at.value_or(ranges.back().second));
  }
  if (all.empty()) co_return Error(Errc::not_found, lacking);
  if (chosen == nullptr) co_return outside(fmt::format("'{}'", job.bucket()), *at, std::move(all));
  job.set_source(chosen->id);
  co_return chosen->info.bucket();
}

Result<void> name_buckets(const Services& services, const Wish& wish, const Definition& definition, Job& job) {
  namespace objects = gateway::objects;
  std::string tenant = wish.tenant.empty() ? definition.tenant() : wish.tenant;
  if (tenant.empty()) tenant = objects::parse_bucket_name(definition.bucket(), gateway::iam::kDefaultTenant).tenant;
  const objects::BucketName name = objects::parse_bucket_name(wish.bucket, tenant);
  job.set_bucket(objects::bucket_record(services.directory, name));
  job.set_target(job.bucket());
  if (wish.to.empty()) return {};
  const objects::BucketName to = objects::parse_bucket_name(wish.to, name.tenant);
  if (to.tenant != name.tenant) return Error(Errc::invalid, "a bucket is restored within its tenant");
  if (to.bucket != name.bucket && !objects::is_valid_bucket_name(to.bucket)) {
    return Error(Errc::invalid, fmt::format("'{}' is not a valid bucket name", to.bucket));
  }
  job.set_target(objects::bucket_record(services.directory, to));
  return {};
}

// The job that writes to the target, or has made it. nullptr: there is none.
const Job* earlier_job(const std::vector<Job>& known, const Job& job, const metadata::Bucket& saved,
                       const metadata::Bucket* live) {
  for (const Job& earlier : known | std::views::reverse) {
    if (earlier.dry_run() || job.dry_run() || earlier.kind() == KIND_DRILL) continue;
    if (earlier.state() == STATE_RUNNING && earlier.target() == job.target() && !earlier.has_ended_as()) return &earlier;
    const bool has_made_it = earlier.kind() == KIND_COPY && earlier.target() == job.target() && live != nullptr &&
                             live->created_us() == creation_time(earlier, saved);
    const bool is_wanted_again = job.kind() == KIND_COPY || has_same_time(earlier, job);
    if (has_made_it && earlier.state() != STATE_DONE && is_wanted_again) return &earlier;
  }
  return nullptr;
}

Result<std::string> prepare_in_place(const metadata::Bucket& saved, const metadata::Bucket& live, Job& job) {
  if (live.owner() != saved.owner() || metadata::is_disk(live.id()) != metadata::is_disk(saved.id())) {
    return Error(Errc::conflict, fmt::format("'{}' has another owner or kind than it had then; restore with --to", live.name()));
  }
  job.set_target_id(live.id());
  if (live.versioning() == metadata::VERSIONING_ENABLED || job.dry_run()) return std::string();
  return fmt::format("'{}' keeps no versions: what was written{} after {} is overwritten or deleted for good.", live.name(),
                     job.prefix().empty() ? "" : fmt::format(" under '{}'", job.prefix()), exact_date(job.at_us()));
}

// Without delete markers, an import takes what the restore deletes for missing, and copies it again.
task<Result<void>> check_no_import(const Services& services, const metadata::Bucket& live) {
  if (live.versioning() == metadata::VERSIONING_ENABLED) co_return Result<void>();
  const std::string folder = "import/order/";
  metadata::RecordFollower& records = services.metadata.follower();
  CO_TRY(const auto orders, co_await records.read<importer::Order>(services.soon(), folder));
  const std::string_view name = gateway::objects::name_in_tenant(live.name());
  for (const auto& record : orders) {
    const importer::Order& order = record.value;
    if (order.step() == importer::STEP_FINISH || order.was_finished() || order.tenant() != live.owner()) continue;
    if (!order.buckets().empty() && std::ranges::count(order.buckets(), name) == 0) continue;
    co_return Error(Errc::conflict,
                    fmt::format("the import from {0} could undo a restore of '{1}'; restore with --to, or first run: "
                                "gabion admin import cancel {0}",
                                order.remote(), name));
  }
  co_return Result<void>();
}

// Sets the job's buckets, prefix and time. Returns the bucket as it was saved.
task<Result<metadata::Bucket>> find_source(const Services& services, const Wish& wish, Job& job) {
  if (wish.prefix.size() > kPrefixMax) co_return Error(Errc::invalid, "the prefix is longer than 1024 bytes");
  CO_TRY(const Backup backup, co_await services.backups.find(services.soon(), wish.backup));
  CO_CHECK(co_await services.directory.catch_up(services.soon()));
  job.set_backup(wish.backup);
  job.set_node(backup.definition.node());
  job.set_prefix(wish.prefix);
  job.set_exact(wish.exact);
  CO_CHECK(name_buckets(services, wish, backup.definition, job));
  CO_TRY(const auto repository, co_await services.backups.open(services.soon(), backup.definition));
  co_return co_await choose_bucket(repository, backup.status.protected_until_us(), wish.at, services.clock.wall(), job);
}

Result<void> set_reader(const Services& services, const std::string& name, const metadata::Bucket& saved, Job& job) {
  if (!metadata::is_disk(saved.id()) || job.target() == job.bucket()) {
    return Error(Errc::invalid, "only the copy of a disk under another name can have a reader");
  }
  const gateway::iam::TenantPtr tenant = services.directory.tenant(saved.owner());
  if (!tenant) return Error(Errc::not_found, fmt::format("there is no tenant '{}' here", saved.owner()));
  TRY(const gateway::iam::User* const user, gateway::iam::find_user(*tenant, name, gateway::iam::Among::enabled));
  job.set_reader(user->id());
  return {};
}

task<Result<Plan>> plan_bucket(const Services& services, Wish wish, Job job, const std::vector<Job>& known) {
  job.set_kind(wish.to.empty() ? KIND_IN_PLACE : KIND_COPY);
  CO_TRY(const metadata::Bucket saved, co_await find_source(services, wish, job));
  if (!wish.reader.empty()) CO_CHECK(set_reader(services, wish.reader, saved, job));
  const auto live = co_await services.metadata.bucket(services.soon(), job.target());
  if (!live && live.error().code != Errc::not_found) co_return live.error();
  Plan plan;
  if (const Job* const earlier = earlier_job(known, job, saved, live ? &*live : nullptr)) {
    const bool is_same = earlier->source() == job.source() && earlier->prefix() == job.prefix() &&
                         earlier->exact() == job.exact() && earlier->reader() == job.reader() && has_same_time(*earlier, job);
    if (!is_same) co_return other_time(*earlier);
    plan.job = *earlier;
    co_return plan;
  }
  if (!live) {
    if (metadata::is_disk(saved.id()) && job.target() == job.bucket() && !job.prefix().empty()) {
      co_return Error(Errc::invalid, fmt::format("the disk '{}' was deleted, and sync clients would take a part of it for the "
                                                 "whole. Restore all of it, or this part under another name with --to",
                                                 job.bucket()));
    }
    if (!services.directory.has_tenant(saved.owner())) {
      co_return Error(
          Errc::not_found,
          fmt::format("there is no tenant '{0}' here; restore it with: gabion admin backup restore {1} --tenant {0} --at TIME",
                      saved.owner(), job.backup()));
    }
    job.set_kind(KIND_COPY);
  } else if (job.kind() == KIND_COPY) {
    co_return Error(Errc::already_exists, fmt::format("the bucket '{}' exists; --to takes a new name", job.target()));
  } else {
    if (job.leaves_out()) CO_CHECK(co_await check_no_import(services, *live));
    CO_TRY(plan.question, prepare_in_place(saved, *live, job));
  }
  job.mutable_progress()->add_notes(access_note(job, saved));
  plan.job = std::move(job);
  co_return plan;
}

// A time that is given as "latest" is the one that was the latest when the operator looked. It rejects no later changes.
bool has_chosen_time(const Wish& wish) { return wish.at && wish.at_text != "latest"; }

// What followed the time of --as-of may be the attack. Only a recovery with "--at latest" asks for it back.
task<Result<bool>> implies_chosen_time(const Services& services, const Wish& wish) {
  if (has_chosen_time(wish) || (!wish.to.empty() && wish.to != wish.bucket)) co_return false;
  if (wish.backup.empty()) co_return wish.location.as_of != 0 && wish.at_text != "latest";
  CO_TRY(const Backup found, co_await services.backups.find(services.soon(), wish.backup));
  co_return found.definition.as_of_us() != 0;
}

}  // namespace

task<Result<Plan>> plan_restore(const Services& services, Wish wish, const std::vector<Job>& known) {
  Job job;
  job.set_undeletes(wish.undeletes);
  if (has_chosen_time(wish)) job.set_at_text(wish.at_text.empty() ? exact_date(*wish.at) : wish.at_text);
  job.set_dry_run(wish.dry_run);
  CO_TRY(const bool is_implied, co_await implies_chosen_time(services, wish));
  job.set_leaves_out(has_chosen_time(wish) || is_implied);
  if (is_implied) {
    job.mutable_progress()->add_notes(
        "the repository is read as of an earlier time, so later changes are left out: sync clients set them aside");
  }
  const auto make = wish.bucket.empty() ? &plan_accounts : &plan_bucket;
  CO_TRY(Plan plan, co_await make(services, std::move(wish), std::move(job), known));
  if (plan.job.id() == 0 && plan.job.undeletes() && !plan.job.dry_run()) {
    plan.question += plan.question.empty() ? "" : " ";
    plan.question += "Data whose destruction was ordered comes back, and its receipts will say so.";
  }
  co_return plan;
}

task<Result<Job>> plan_reading(const Services& services, Wish wish) {
  Job job;
  job.set_kind(KIND_COPY);
  CO_CHECK(co_await find_source(services, wish, job));
  co_return job;
}

task<Result<Plan>> plan_drill(const Services& services, std::string backup, const std::vector<Job>& known) {
  CO_TRY(const Backup found, co_await services.backups.find(services.soon(), backup));
  if (found.definition.read_only()) {
    co_return Error(Errc::denied, fmt::format("{} is only attached; check it with `gabion backup verify`", backup));
  }
  CO_CHECK(co_await services.backups.places().ownership().check_known(services.soon(), place_of(found.definition)));
  if (found.status.protected_until_us() == 0) {
    co_return Error(Errc::conflict, fmt::format("the backup {} has not finished its first pass", backup));
  }
  Plan plan;
  const auto running = std::ranges::find_if(
      known, [&](const Job& job) { return job.kind() == KIND_DRILL && job.backup() == backup && job.state() == STATE_RUNNING; });
  if (running != known.end()) {
    plan.job = *running;
    co_return plan;
  }
  plan.job.set_kind(KIND_DRILL);
  plan.job.set_backup(std::move(backup));
  plan.job.set_node(found.definition.node());
  plan.job.set_at_us(services.clock.wall());  // for each bucket, its last point
  co_return plan;
}

}  // namespace gabion::backup::restore
