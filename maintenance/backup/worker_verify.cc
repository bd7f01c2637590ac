// The worker's verifications: they check the repository, compare it with the cluster, and have what is damaged saved again.
#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "maintenance/backup/condition.h"
#include "maintenance/backup/repository/reader.h"
#include "maintenance/backup/repository/repair.h"
#include "maintenance/backup/worker.h"

namespace gabion::backup {
namespace {

constexpr Duration kVerifyTick = std::chrono::milliseconds(100);
constexpr Duration kScanTimeout = std::chrono::seconds(30);
constexpr Duration kReverifyPause = std::chrono::seconds(20);
constexpr Duration kScheduleRetry = std::chrono::hours(1);
constexpr std::uint64_t kScheduleSeconds = 86400;
constexpr std::size_t kRereadMax = 1000;

task<Result<metadata::BucketCount>> count_objects(repository::Reader& reader, const repository::Pace& pace) {
  metadata::BucketCount count;
  for (bool more = true; more;) {
    CO_CHECK(co_await pace(0));
    CO_TRY(const repository::Batch batch, co_await reader.next());
    for (const repository::Entry& entry : batch.entries) {
      if (!entry.latest || entry.row.version().delete_marker()) continue;
      ++count.objects;
      count.bytes += entry.row.version().size();
    }
    more = !batch.last;
  }
  co_return count;
}

}  // namespace

struct Worker::Check {
  repository::VerifyOptions options;
  repository::Loss loss = repository::Loss::keep;
  bool follows_repair = false;
  repository::Verified verified;
  std::uint64_t differences = 0;  // from the cluster
  std::uint64_t scanning = 0;     // buckets that cannot be compared yet
  std::uint64_t compared = 0;
  Outcome outcome;

  void differ(const std::string& text) {
    ++differences;
    add_finding(outcome, text);
  }
  std::string summary() const;
  std::string error() const;
};

std::string Worker::Check::summary() const {
  std::string text = fmt::format("checked {} versions in {} buckets, and read {} of them ({}): {} damaged", verified.versions,
                                 verified.buckets, verified.read_versions, format_size(verified.read_bytes), verified.damaged);
  text += fmt::format("; compared {} buckets and the configuration with the cluster: {} differ", compared, differences);
  if (verified.accepted != 0) text += fmt::format("; {} earlier versions have no content", verified.accepted);
  return text;
}

std::string Worker::Check::error() const {
  if (verified.damaged == 0 && differences == 0) {
    return scanning == 0 ? std::string() : fmt::format("{} buckets are not in the repository yet", scanning);
  }
  const std::string what = verified.damaged != 0
                               ? fmt::format("{} objects or files are damaged or missing", verified.damaged)
                               : fmt::format("the repository differs from the cluster in {} places", differences);
  if (outcome.repairing()) return what + "; what the cluster still has is being saved again";
  return what +
         ", and the cluster cannot replace them; `gabion backup verify` lists them all. Restore the files from another copy, or "
         "accept their loss with `gabion admin backup verify --accept-loss`";
}

task<void> Worker::verify_if_due() {
  const Outcome earlier = status_.verify();
  const std::uint64_t number = definition_.verifies_wanted();
  const auto any = [this](bool Followed::* flag) {
    return std::ranges::any_of(buckets_, [flag](const auto& entry) { return entry.second.*flag; });
  };
  const TimePoint now = work_.clock.now();
  const bool is_calm = repository_ && surveyed_ && !any(&Followed::scanning);
  const WallMicros last = status_.scheduled_us() > work_.clock.wall() ? 0 : status_.scheduled_us();
  const bool is_asked = number > earlier.number();
  const bool is_scheduled = is_calm && now >= schedule_at_ &&
                            seconds_since(std::max(last, definition_.created_us()), work_.clock.believed()) >= kScheduleSeconds;
  Check check;
  check.follows_repair = earlier.repairing() && is_calm && now >= reverify_at_;
  if (!is_asked && !is_scheduled && !check.follows_repair && !(repository_ && any(&Followed::suspect))) co_return;

  check.options.repairs = true;
  if (is_asked) check.options.read_share = definition_.read_share();
  if (definition_.loss_accepted() > earlier.number()) check.loss = repository::Loss::accept;
  if (check.follows_repair) check.options.read_buckets.insert(earlier.reread().begin(), earlier.reread().end());
  if (is_scheduled) check.options.turns = read_days(definition_);
  check.options.turn = std::min(status_.read_turn(), std::max(check.options.turns, 1U) - 1);
  const repository::VerifyOptions options = check.options;
  auto done = co_await verify(check);
  if (done && check.loss == repository::Loss::accept && !check.verified.harm.empty()) {
    check = Check();
    check.options.repairs = true;
    done = co_await verify(check);
  }
  if (stopping()) co_return;

  Outcome& outcome = check.outcome;
  outcome.set_error(done ? check.error() : done.error().message);
  if (done) outcome.set_summary(check.summary());
  if (!done || check.scanning != 0) outcome.set_repairing(true);
  const bool has_reread = options.read_share >= 1 || (check.follows_repair && !earlier.reread().empty());
  if (earlier.needs_full_read() && !(done && has_reread)) {
    outcome.set_needs_full_read(true);
    outcome.set_repairing(outcome.repairing() || earlier.repairing());
    for (const std::string& id : earlier.reread()) {
      if (std::ranges::count(outcome.reread(), id) == 0) outcome.add_reread(id);
    }
    if (outcome.error().empty()) {
      *outcome.mutable_findings() = earlier.findings();
      outcome.set_error("an earlier verification found damaged contents; only one that reads them can clear that (--read 100%)");
    }
  }
  if (is_scheduled && !done) schedule_at_ = work_.clock.now() + kScheduleRetry;
  if (is_scheduled && done) {
    status_.set_scheduled_us(work_.clock.wall());
    status_.set_read_turn(options.turn + 1 < options.turns ? options.turn + 1 : 0);
  }
  if (done && (options.read_share >= 1 || options.turn + 1 == options.turns)) status_.set_all_read_us(work_.clock.wall());
  reverify_at_ = work_.clock.now() + kReverifyPause;
  finish(*status_.mutable_verify(), std::move(outcome), is_asked ? number : earlier.number());
  if (!done && !is_asked) co_await stopping_->sleep(work_.clock, std::chrono::seconds(1));
}

task<Result<void>> Worker::verify(Check& check) {
  CO_TRY(const repository::Repository repository, co_await open_for_care());
  CO_TRY(const auto lacking, co_await compare_buckets(repository, true));
  for (const std::string& name : lacking) check.differ(name + ": the repository lacked its latest changes");
  check.outcome.set_repairing(!lacking.empty());
  // Damage to the configuration fails every survey.
  const auto surveyed = co_await wait_for_survey();
  CO_CHECK(co_await finish_repairs(repository));
  std::vector<metadata::BucketId> suspects;
  for (const auto& [id, bucket] : buckets_) {
    if (bucket.suspect) suspects.push_back(id);
  }
  CO_TRY(check.verified, co_await repository::verify(repository, check.options, pace()));
  for (const repository::Damage& damage : check.verified.damage) add_finding(check.outcome, repository::describe(damage));
  if (surveyed) {
    CO_CHECK(co_await compare_configuration(repository, check));
    CO_CHECK(co_await compare_counts(repository, check));
  }
  // The index may name a missing pack that no point needs.
  for (const metadata::BucketId id : suspects) check.verified.harm[repository::bucket_id(cluster_, id)];
  CO_CHECK(co_await begin_repairs(repository, check));
  for (auto& [id, bucket] : buckets_) {
    const bool was_sound = bucket.is_sound();
    if (!check.verified.harm.contains(repository::bucket_id(cluster_, id))) bucket.damage.clear();
    if (std::ranges::count(suspects, id) != 0) bucket.suspect = false;
    if (!was_sound && bucket.is_sound()) enqueue(id);
  }
  co_return check.verified.harm.contains(repository::kConfigShelf) ? Result<void>() : surveyed;
}

// Also for the passes that it causes, unless they take long or fail.
task<Result<void>> Worker::wait_for_survey() {
  const std::uint64_t wanted = surveys_begun_ + 1;
  for (survey_retry_.at = TimePoint::min(); mark_.survey < wanted; co_await work_.clock.sleep(kVerifyTick)) {
    if (stopping()) co_return Error(Errc::cancelled, "the backup is stopping");
    if (surveys_begun_ >= wanted && !repository_ && !survey_retry_.error.empty()) {
      co_return Error(Errc::unavailable, survey_retry_.error);
    }
    if (surveys_begun_ < wanted) survey_at_ = TimePoint::min();
  }
  const auto is_pending = [wanted](const auto& entry) {
    const Followed& bucket = entry.second;
    return bucket.reached.survey < wanted && bucket.is_sound() && bucket.retry.error.empty();
  };
  const TimePoint end = work_.clock.now() + kScanTimeout;
  while (!stopping() && work_.clock.now() < end && std::ranges::any_of(buckets_, is_pending)) {
    co_await work_.clock.sleep(kVerifyTick);
  }
  co_return Result<void>();
}

// What a prune cannot read, the verification reports.
task<Result<void>> Worker::finish_repairs(repository::Repository repository) {
  CO_TRY(const repository::Keep keep, repository::parse_keep(definition_.keep()));
  CO_TRY(const auto saved, co_await repository.buckets());
  for (const repository::SavedBucket& bucket : saved) {
    if (!bucket.wants_prune) continue;
    const auto pruned =
        co_await exclusively(bucket.info.bucket().id(), repository::prune_bucket(repository, bucket.id, keep, pace()));
    if (!pruned && pruned.error().code != Errc::corrupt) co_return pruned.error();
  }
  CO_TRY(const repository::SavedBucket configuration, co_await repository.config_head());
  if (!configuration.wants_prune) co_return Result<void>();
  const auto pruned = co_await repository::prune_config(repository, keep, pace());
  co_return pruned || pruned.error().code == Errc::corrupt ? Result<void>() : pruned.error();
}

// The survey has just compared its digest with the cluster's accounts and buckets.
task<Result<void>> Worker::compare_configuration(repository::Repository repository, Check& check) {
  const std::string before = saved_configuration_;
  const auto newest = co_await repository.config(std::nullopt);
  if (!newest && newest.error().code != Errc::corrupt && newest.error().code != Errc::not_found) co_return newest.error();
  if (before.empty() || before != saved_configuration_ || (newest && digest_of(newest->content) == before))
    co_return Result<void>();
  check.differ("the latest snapshot of accounts and buckets is missing");
  check.verified.harm[repository::kConfigShelf].lacks_rows = true;
  co_return Result<void>();
}

task<Result<void>> Worker::compare_counts(repository::Repository repository, Check& check) {
  std::map<metadata::BucketId, std::string> names;
  for (const auto& [id, bucket] : buckets_) {
    if (bucket.info.deleted_us() != 0 || check.verified.harm.contains(repository::bucket_id(cluster_, id))) continue;
    if (!bucket.scanning && !bucket.cursor.id().empty()) {
      names.emplace(id, bucket.info.bucket().name());
    } else if (bucket.scanning || !bucket.retry.error.empty()) {
      ++check.scanning;
    }
  }
  for (const auto& [id, name] : names) {
    const std::string saved_id = repository::bucket_id(cluster_, id);
    metadata::CountRequest request;
    request.buckets.push_back(id);
    // In this order, the changes that are not saved account for any difference.
    CO_CHECK(co_await hold(id));
    const auto reader = co_await repository::Reader::open(repository, saved_id, repository::Query());
    const auto live = co_await work_.metadata.counts(work_.soon(), std::move(request));
    Result<std::optional<std::uint64_t>> unsaved = std::optional<std::uint64_t>();
    if (reader && buckets_.contains(id)) unsaved = co_await count_unsaved(work_, definition_, id, (*reader)->bucket().cursor);
    cared_for_.reset();
    if (!buckets_.contains(id)) continue;
    if (!reader) co_return reader.error();
    CO_CHECK(live);
    CO_CHECK(unsaved);
    const metadata::BucketCount here = live->counts.front();
    if (!*unsaved || !here.complete) continue;
    CO_TRY(const metadata::BucketCount there, co_await count_objects(**reader, pace()));
    ++check.compared;
    const std::uint64_t distance = std::max(here.objects, there.objects) - std::min(here.objects, there.objects);
    if (**unsaved == 0 ? here == there : distance <= **unsaved) continue;
    check.differ(fmt::format("{}: the cluster has {} objects of {} bytes, and the repository {} of {}", name, here.objects,
                             here.bytes, there.objects, there.bytes));
    // If a scan has not helped, the next one will not either.
    check.verified.harm[saved_id].lacks_rows = !check.follows_repair;
  }
  co_return Result<void>();
}

task<Result<void>> Worker::begin_repairs(repository::Repository repository, Check& check) {
  Outcome& outcome = check.outcome;
  std::map<std::string, metadata::BucketId> followed;
  for (const auto& [id, bucket] : buckets_) followed.emplace(repository::bucket_id(cluster_, id), id);
  for (const auto& [saved_id, harm] : check.verified.harm) {
    const metadata::BucketId id = followed.contains(saved_id) ? followed.at(saved_id) : 0;
    CO_CHECK(co_await hold(id));
    const auto lacks = co_await repository::note_harm(repository, saved_id, harm, check.loss);
    cared_for_.reset();
    if (harm.in_contents) outcome.set_needs_full_read(true);
    if (harm.in_contents && static_cast<std::size_t>(outcome.reread_size()) < kRereadMax) outcome.add_reread(saved_id);
    // A prune replaces tables that have one good copy.
    const bool is_mendable = harm.packs.empty() && !harm.has_holes && !harm.is_unusable && !check.follows_repair;
    if (!lacks || *lacks || is_mendable || harm.in_contents) outcome.set_repairing(true);
    if (!lacks) add_finding(outcome, "the repair waits: " + lacks.error().message);
    if (saved_id == repository::kConfigShelf && lacks && *lacks) {
      configuration_is_damaged_ = true;
      survey_at_ = survey_retry_.at = TimePoint::min();
    }
    if (!buckets_.contains(id)) continue;
    Followed& bucket = buckets_.at(id);
    bucket.damage.clear();
    if (!lacks && (harm.lacks_rows || !harm.packs.empty())) bucket.damage = lacks.error().message;
    if (harm.is_unusable && check.loss == repository::Loss::keep) {
      bucket.damage =
          "its key files or head files are missing from the repository. Restore them from a copy, or drop the bucket's restore "
          "points and start a new full backup with `gabion admin backup verify --accept-loss`";
    }
    if (!bucket.damage.empty()) bucket.damage = fmt::format("bucket {}: {}", bucket.info.bucket().name(), bucket.damage);
    if (lacks && *lacks) {
      bucket.scanning = true;
      bucket.retry = Retry();
      bucket.cursor.Clear();
    }
    enqueue(id);
  }
  if (check.verified.replaced != 0) outcome.set_repairing(true);
  co_return Result<void>();
}

}  // namespace gabion::backup
