#include "maintenance/backup/verifier.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "maintenance/backup/bucket_pass.h"
#include "maintenance/backup/condition.h"
#include "maintenance/backup/repository/reader.h"
#include "maintenance/backup/repository/repair.h"
#include "maintenance/remotes/places.h"

namespace gabion::backup {
namespace {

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

struct Verifier::Check {
  repository::VerifyOptions options;
  repository::Loss loss = repository::Loss::keep;
  bool follows_repair = false;
  bool is_asked = true;    // by an operator
  bool is_awaited = true;  // by an operator, or by a bucket that seems to lack files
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

std::string Verifier::Check::summary() const {
  std::string text = fmt::format("checked {} versions in {} buckets, and read {} of them ({}): {} damaged", verified.versions,
                                 verified.buckets, verified.read_versions, format_size(verified.read_bytes), verified.damaged);
  text += fmt::format("; compared {} buckets and the configuration with the cluster: {} differ", compared, differences);
  if (verified.accepted != 0) text += fmt::format("; {} earlier versions have no content", verified.accepted);
  return text;
}

std::string Verifier::Check::error() const {
  if (verified.damaged == 0 && differences == 0) {
    return scanning == 0 || !is_asked ? std::string() : fmt::format("{} buckets are not in the repository yet", scanning);
  }
  const std::string what = verified.damaged != 0
                               ? fmt::format("{} objects or files are damaged or missing", verified.damaged)
                               : fmt::format("the repository differs from the cluster in {} places", differences);
  if (outcome.repairing()) return what + "; what the cluster still has is being saved again";
  return what +
         ", and the cluster cannot replace them; `gabion backup verify` lists them all. Restore the files from another copy, or "
         "accept their loss with `gabion admin backup verify --accept-loss`";
}

task<void> Verifier::verify_if_due() {
  const Outcome earlier = state_.status.verify();
  const std::uint64_t number = state_.definition.verifies_wanted();
  const auto any = [this](bool FollowedBucket::* flag) {
    return std::ranges::any_of(state_.buckets, [flag](const auto& entry) { return entry.second.*flag; });
  };
  const TimePoint now = work_.clock.now();
  const bool is_calm = state_.is_reachable && state_.surveyed && !any(&FollowedBucket::scanning) && !state_.is_catching_up();
  const WallMicros last = state_.status.scheduled_us() > work_.clock.wall() ? 0 : state_.status.scheduled_us();
  const bool is_asked = number > earlier.number();
  const bool is_scheduled =
      is_calm && now >= schedule_at_ &&
      seconds_since(std::max(last, state_.definition.created_us()), work_.clock.believed()) >= kScheduleSeconds;
  Check check;
  check.follows_repair = earlier.repairing() && is_calm && now >= reverify_at_;
  if (!is_asked && !is_scheduled && !check.follows_repair && !(state_.is_reachable && any(&FollowedBucket::suspect))) co_return;

  check.options.repairs = true;
  check.options.unread_packs = &unread_packs_;
  check.is_asked = is_asked;
  check.is_awaited = is_asked || any(&FollowedBucket::suspect);
  if (is_asked) co_await work_.backups.places().probe(place_of(state_.definition));  // its findings go to health
  if (is_asked) check.options.read_share = state_.definition.read_share();
  if (state_.definition.loss_accepted() > earlier.number()) check.loss = repository::Loss::accept;
  if (check.follows_repair) check.options.read_buckets.insert(earlier.reread().begin(), earlier.reread().end());
  if (is_scheduled) check.options.turns = read_days(state_.definition);
  check.options.turn = std::min(state_.status.read_turn(), std::max(check.options.turns, 1U) - 1);
  const repository::VerifyOptions options = check.options;
  auto done = co_await verify(check);
  if (done && check.loss == repository::Loss::accept && !check.verified.harm.empty()) {
    check = Check();
    check.options.repairs = true;
    done = co_await verify(check);
  }
  if (state_.stopping()) co_return;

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
    state_.status.set_scheduled_us(work_.clock.wall());
    state_.status.set_read_turn(options.turn + 1 < options.turns ? options.turn + 1 : 0);
  }
  if (done && (options.read_share >= 1 || options.turn + 1 == options.turns)) state_.status.set_all_read_us(work_.clock.wall());
  if (done || check.is_awaited) after_failure_.reset();
  reverify_at_ = work_.clock.now() + (done ? kReverifyPause : after_failure_.next(work_.clock.now()));
  state_.finish(*state_.status.mutable_verify(), std::move(outcome), is_asked ? number : earlier.number());
  if (!done && !is_asked) co_await state_.stop_flag->sleep(work_.clock, std::chrono::seconds(1));
}

// Providers bill downloads, so a verification is not repeated until what has stopped the last one can be read.
task<Result<void>> Verifier::retry_unread_packs(repository::Repository repository) {
  for (; !unread_packs_.empty(); unread_packs_.erase(unread_packs_.begin())) {
    const auto first_byte = co_await repository.target().get(*unread_packs_.begin(), 0, 1);
    if (!first_byte && first_byte.error().code != Errc::not_found) co_return first_byte.error();
  }
  co_return Result<void>();
}

task<Result<void>> Verifier::verify(Check& check) {
  CO_TRY(const repository::Repository repository, co_await claim_.open_as_owner());
  const auto retried = co_await retry_unread_packs(repository);
  if (!check.is_awaited) CO_CHECK(retried);
  CO_TRY(const auto lacking, co_await surveyor_.compare_buckets(repository, true));
  for (const std::string& name : lacking) check.differ(name + ": the repository lacked its latest changes");
  check.outcome.set_repairing(!lacking.empty());
  // Damage to the configuration fails every survey.
  const auto surveyed = co_await surveyor_.wait_for_survey();
  CO_CHECK(co_await finish_repairs(repository));
  std::vector<metadata::BucketId> suspects;
  for (const auto& [id, bucket] : state_.buckets) {
    if (bucket.suspect) suspects.push_back(id);
  }
  CO_TRY(check.verified, co_await repository::verify(repository, check.options, state_.pace()));
  for (const repository::Damage& damage : check.verified.damage) add_finding(check.outcome, repository::describe(damage));
  if (surveyed) {
    CO_CHECK(co_await compare_configuration(repository, check));
    CO_CHECK(co_await compare_counts(repository, check));
  }
  // The index may name a missing pack that no point needs.
  for (const metadata::BucketId id : suspects) check.verified.harm[state_.saved_id(id)];
  CO_CHECK(co_await begin_repairs(repository, check));
  for (auto& [id, bucket] : state_.buckets) {
    const bool was_sound = bucket.is_sound();
    if (!check.verified.harm.contains(state_.saved_id(id))) bucket.damage.clear();
    if (std::ranges::count(suspects, id) != 0) bucket.suspect = false;
    if (!was_sound && bucket.is_sound()) state_.enqueue(id);
  }
  co_return check.verified.harm.contains(repository::kConfigShelf) ? Result<void>() : surveyed;
}

// What a prune cannot read, the verification reports.
task<Result<void>> Verifier::finish_repairs(repository::Repository repository) {
  CO_TRY(const repository::Keep keep, repository::parse_keep(state_.definition.keep()));
  CO_TRY(const auto saved, co_await repository.buckets_and_usage());
  for (const repository::SavedBucket& bucket : saved) {
    if (!bucket.wants_prune) continue;
    const auto pruned = co_await state_.exclusively(bucket.info.bucket().id(),
                                                    repository::prune_bucket(repository, bucket.id, keep, state_.pace()));
    if (!pruned && pruned.error().code != Errc::corrupt) co_return pruned.error();
  }
  CO_TRY(const repository::SavedBucket configuration, co_await repository.config_head());
  if (!configuration.wants_prune) co_return Result<void>();
  const auto pruned = co_await repository::prune_config(repository, keep, state_.pace());
  co_return pruned || pruned.error().code == Errc::corrupt ? Result<void>() : pruned.error();
}

// The survey has just compared its digest with the cluster's accounts and buckets.
task<Result<void>> Verifier::compare_configuration(repository::Repository repository, Check& check) {
  const std::string before = surveyor_.saved_configuration();
  const auto newest = co_await repository.config(std::nullopt);
  if (!newest && newest.error().code != Errc::corrupt && newest.error().code != Errc::not_found) co_return newest.error();
  if (before.empty() || before != surveyor_.saved_configuration() || (newest && configuration_digest(newest->content) == before))
    co_return Result<void>();
  check.differ("the latest snapshot of accounts and buckets is missing");
  check.verified.harm[repository::kConfigShelf].lacks_rows = true;
  co_return Result<void>();
}

task<Result<void>> Verifier::compare_counts(repository::Repository repository, Check& check) {
  std::map<metadata::BucketId, std::string> names;
  for (const auto& [id, bucket] : state_.buckets) {
    if (bucket.info.deleted_us() != 0 || check.verified.harm.contains(state_.saved_id(id))) continue;
    if (!bucket.scanning && !bucket.cursor.id().empty()) {
      names.emplace(id, bucket.info.bucket().name());
    } else if (bucket.scanning || !bucket.retry.error.empty()) {
      ++check.scanning;
    }
  }
  for (const auto& [id, name] : names) {
    const std::string saved_id = state_.saved_id(id);
    metadata::CountRequest request;
    request.buckets.push_back(id);
    // In this order, the changes that are not saved account for any difference.
    CO_CHECK(co_await state_.hold(id));
    const auto reader = co_await repository::Reader::open(repository, saved_id, repository::Query());
    const auto live = co_await work_.metadata.counts(work_.soon(), std::move(request));
    Result<std::optional<std::uint64_t>> unsaved = std::optional<std::uint64_t>();
    if (reader && state_.buckets.contains(id))
      unsaved = co_await count_unsaved(work_, state_.definition, id, (*reader)->bucket().cursor);
    state_.release();
    if (!state_.buckets.contains(id)) continue;
    if (!reader) co_return reader.error();
    CO_CHECK(live);
    CO_CHECK(unsaved);
    const metadata::BucketCount here = live->counts.front();
    if (!*unsaved || !here.complete) continue;
    CO_TRY(const metadata::BucketCount there, co_await count_objects(**reader, state_.pace()));
    if (saved_id != repository::kUsageShelf) ++check.compared;
    const std::uint64_t distance = std::max(here.objects, there.objects) - std::min(here.objects, there.objects);
    if (**unsaved == 0 ? here == there : distance <= **unsaved) continue;
    check.differ(fmt::format("{}: the cluster has {} objects of {} bytes, and the repository {} of {}", name, here.objects,
                             here.bytes, there.objects, there.bytes));
    // If a scan has not helped, the next one will not either.
    check.verified.harm[saved_id].lacks_rows = !check.follows_repair;
  }
  co_return Result<void>();
}

task<Result<void>> Verifier::begin_repairs(repository::Repository repository, Check& check) {
  Outcome& outcome = check.outcome;
  std::map<std::string, metadata::BucketId> followed;
  for (const auto& [id, bucket] : state_.buckets) followed.emplace(state_.saved_id(id), id);
  for (const auto& [saved_id, harm] : check.verified.harm) {
    const metadata::BucketId id = followed.contains(saved_id) ? followed.at(saved_id) : 0;
    CO_CHECK(co_await state_.hold(id));
    const auto lacks = co_await repository::note_harm(repository, saved_id, harm, check.loss);
    state_.release();
    if (harm.in_contents) outcome.set_needs_full_read(true);
    if (harm.in_contents && static_cast<std::size_t>(outcome.reread_size()) < kRereadMax) outcome.add_reread(saved_id);
    // A prune replaces tables that have one good copy.
    const bool is_mendable = harm.packs.empty() && !harm.has_holes && !harm.is_unusable && !check.follows_repair;
    if (!lacks || *lacks || is_mendable || harm.in_contents) outcome.set_repairing(true);
    if (!lacks) add_finding(outcome, "the repair waits: " + lacks.error().message);
    if (saved_id == repository::kConfigShelf && lacks && *lacks) surveyor_.save_configuration_again();
    if (!state_.buckets.contains(id)) continue;
    FollowedBucket& bucket = state_.buckets.at(id);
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
    state_.enqueue(id);
  }
  if (check.verified.replaced != 0) outcome.set_repairing(true);
  co_return Result<void>();
}

}  // namespace gabion::backup
