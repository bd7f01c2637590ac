#include "maintenance/backup/restore/run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "common/async.h"
#include "common/backoff.h"
#include "common/encoding.h"
#include "common/log.h"
#include "maintenance/backup/backups.h"
#include "maintenance/backup/restore/accounts.h"
#include "maintenance/backup/restore/buckets.h"
#include "maintenance/backup/restore/closed_disks.h"
#include "maintenance/backup/restore/copy.h"
#include "maintenance/backup/restore/drill.h"
#include "maintenance/backup/restore/in_place.h"
#include "maintenance/backup/restore/layout.h"
#include "maintenance/backup/restore/pass.h"
#include "maintenance/backup/restore/recovery_report.h"
#include "maintenance/backup/restore/space.h"
#include "maintenance/backup/restore/tiered.h"
#include "maintenance/backup/restore/usage_history.h"
#include "maintenance/remotes/places.h"

namespace gabion::backup::restore {
namespace {

constexpr Duration kTick = std::chrono::milliseconds(50);
constexpr Duration kSaveInterval = std::chrono::seconds(1);
constexpr Duration kFirstRetryPause = std::chrono::seconds(1), kRetryPauseMax = std::chrono::seconds(30);
constexpr int kDrillAttempts = 3;
constexpr std::size_t kMatchesNamed = 5;

std::vector<Phase> phases_of(const Job& job) {
  if (job.kind() == KIND_IN_PLACE) return {PHASE_SURVEY, PHASE_DELETIONS, PHASE_VERSIONS, PHASE_END};
  if (job.dry_run()) return {PHASE_SURVEY, PHASE_END};
  if (job.progress().repeats()) {
    return {PHASE_SURVEY, PHASE_BUCKETS, PHASE_VERSIONS, PHASE_LINKS, PHASE_USAGE, PHASE_TIERED, PHASE_END};
  }
  if (job.kind() == KIND_COPY) return {PHASE_SURVEY, PHASE_BUCKETS, PHASE_VERSIONS, PHASE_LINKS, PHASE_END};
  return {PHASE_SURVEY, PHASE_ACCOUNTS, PHASE_BUCKETS,    PHASE_VERSIONS, PHASE_LINKS,
          PHASE_USAGE,  PHASE_TIERED,   PHASE_KEY_STATES, PHASE_END};
}

Phase next_phase(const Job& job) {
  std::vector<Phase> phases = phases_of(job);
  if (job.progress().tiered_buckets().empty()) std::erase(phases, PHASE_TIERED);
  if (!job.progress().has_usage()) std::erase(phases, PHASE_USAGE);
  const auto current = std::ranges::find(phases, job.progress().phase());
  GABION_CHECK(phases.end() - current > 1, "a running job is in one of its phases");
  return *(current + 1);
}

// After the survey, whose only failure is a bucket that cannot be read.
Result<void> check_found(const Job& job) {
  const Progress& progress = job.progress();
  if (job.prefix().empty() && job.kind() != KIND_IN_PLACE) return {};
  if (progress.total_versions() != 0 || progress.tally().failed() != 0 || progress.keeps_unknown()) return {};
  return Error(Errc::not_found,
               fmt::format("the backup has nothing {} '{}' at that time, so nothing was changed{}",
                           job.prefix().empty() ? "in" : "under", job.prefix().empty() ? job.bucket() : job.prefix(),
                           job.exact() ? "; for a folder, use --prefix FOLDER/ instead of --key" : ""));
}

State final_state(const Job& job, bool is_done) {
  if (!is_done) return STATE_FAILED;
  if (job.has_ended_as()) return job.ended_as();
  return job.progress().tally().failed() == 0 ? STATE_DONE : STATE_INCOMPLETE;
}

class Run {
 public:
  Run(const Services& services, Jobs& jobs, Tracker& tracker)
      : services_(services), jobs_(jobs), tracker_(tracker), job_(tracker.job()) {}

  task<bool> work();
  task<bool> keep_saved();

 private:
  using BucketStep = task<Result<void>> (Run::*)(const Source&, const SourceBucket&);

  task<Result<void>> attempt();
  task<Result<void>> run_phase(const Source& source);
  task<Result<void>> for_each_bucket(const Source& source, BucketStep step);
  task<Result<void>> survey(const Source& source, const SourceBucket& bucket);
  task<Result<void>> follow_rename(const Source& source);
  task<Result<void>> note_matches(std::set<std::string> names);
  task<Result<void>> correct_receipts(const Source& source);
  task<Result<void>> restore_configuration(const Source& source);
  task<Result<void>> make_bucket(const Source& source, const SourceBucket& bucket);
  task<Result<void>> load_bucket(const Source& source, const SourceBucket& bucket);
  task<Result<void>> check_bucket(const Source& source, const SourceBucket& bucket, metadata::BucketId target);
  task<Result<void>> change_in_place(const Source& source);
  task<Result<void>> link_disks(const Source& source);
  task<Result<void>> turn_rules_on();
  task<Result<void>> end_drill(std::string error);
  // nullopt: the job has no bucket for it.
  task<Result<std::optional<metadata::Bucket>>> target_of(const SourceBucket& bucket) const;
  std::string target_name(const SourceBucket& bucket) const {
    return job_.target().empty() ? bucket.saved.name() : job_.target();
  }
  void add_notes(const Notes& notes);
  task<void> pause(Duration duration) const;

  const Services& services_;
  Jobs& jobs_;
  Tracker& tracker_;
  const Job& job_;
  bool ended_ = false;
};

task<void> Run::pause(Duration duration) const {
  const TimePoint until = services_.clock.now() + duration;
  while (!ended_ && tracker_.check() && services_.clock.now() < until) co_await services_.clock.sleep(kTick);
}

task<bool> Run::keep_saved() {
  while (tracker_.check()) {
    co_await pause(kSaveInterval);
    if (!tracker_.check()) break;
    const bool is_last = ended_;
    const auto saved = co_await tracker_.save();
    if (saved && is_last) break;
    if (saved || !tracker_.check()) continue;
    LOG(warn, "restore", "cannot save the progress, will retry", field("job", job_name(job_.id())),
        field("error", saved.error().message));
    if (saved.error().code == Errc::not_found) tracker_.stop();
    if (is_last) co_await services_.clock.sleep(kSaveInterval);
  }
  co_return true;
}

task<bool> Run::work() {
  const bool is_drill = job_.kind() == KIND_DRILL;
  Result<void> done;
  Backoff backoff(kFirstRetryPause, kRetryPauseMax);
  for (int attempts = 1;; ++attempts) {
    done = co_await attempt();
    if (!is_drill && tracker_.check() && (done || !is_passing(done.error()))) {
      Job ending = job_;
      ending.set_state(final_state(job_, done.has_value()));
      const auto opened = co_await open_remaining_disks(services_, jobs_, &ending);
      if (!opened) done = opened;
    }
    if (done || !tracker_.check() || !is_passing(done.error()) || (is_drill && attempts == kDrillAttempts)) break;
    if (job_.problem() != done.error().message) {
      LOG(warn, "restore", "a restore waits", field("job", job_name(job_.id())), field("error", done.error().message));
    }
    tracker_.set_problem(done.error().message);
    co_await pause(backoff.next(services_.clock.now()));
  }
  if (is_drill) {
    const auto ended = co_await end_drill(done ? "" : done.error().message);
    if (done) done = ended;
  }
  if (!tracker_.check()) co_return false;
  tracker_.set_problem(done ? "" : done.error().message);
  tracker_.finish(final_state(job_, done.has_value()));
  LOG(info, "restore", "a restore has ended", field("job", job_name(job_.id())), field("state", State_Name(job_.state())),
      field("versions", job_.progress().tally().versions()), field("failed", job_.progress().tally().failed()));
  ended_ = true;
  co_return true;
}

task<Result<void>> Run::attempt() {
  if (job_.has_ended_as()) co_return co_await turn_rules_on();
  std::function<bool()> stopping = [this] { return !tracker_.check(); };
  CO_TRY(const Source source, co_await open_source(services_, job_, std::move(stopping)));
  if (job_.kind() == KIND_DRILL) {
    tracker_.progress().clear_tally();
    tracker_.enter(PHASE_VERSIONS);
    CO_CHECK(co_await drill(services_, tracker_, source));
    tracker_.enter(PHASE_END);
  }
  while (job_.progress().phase() != PHASE_END) {
    CO_CHECK(co_await run_phase(source));
    tracker_.enter(next_phase(job_));
  }
  co_return Result<void>();
}

void Run::add_notes(const Notes& notes) {
  for (const std::string& note : notes) tracker_.note(note);
}

task<Result<void>> Run::run_phase(const Source& source) {
  Notes notes;
  switch (job_.progress().phase()) {
    case PHASE_SURVEY: {
      CO_CHECK(co_await for_each_bucket(source, &Run::survey));
      if (job_.kind() == KIND_IN_PLACE && !check_found(job_)) CO_CHECK(co_await follow_rename(source));
      CO_CHECK(check_found(job_));
      if (job_.kind() != KIND_IN_PLACE && !job_.progress().repeats())
        CO_CHECK(co_await estimate_space(services_, tracker_, source.then));
      if (!job_.dry_run()) CO_CHECK(co_await correct_receipts(source));
      Yield damage;
      for (const std::string& problem : source.damage) damage.fail("", "", problem);
      tracker_.count(std::move(damage));
      tracker_.progress().set_has_usage(source.usage.has_value());
      notes = source.notes;
      if (job_.kind() == KIND_CLUSTER && !job_.progress().repeats()) report_differences(tracker_, source);
      break;
    }
    case PHASE_ACCOUNTS:
      if (tracker_.progress().has_usage()) CO_CHECK(co_await announce_usage(services_));
      co_return co_await restore_configuration(source);
    case PHASE_BUCKETS: co_return co_await for_each_bucket(source, &Run::make_bucket);
    case PHASE_LINKS: co_return co_await link_disks(source);
    case PHASE_USAGE: co_return co_await restore_usage(services_, tracker_, source);
    case PHASE_TIERED:
      CO_CHECK(co_await for_each_bucket(source, &Run::load_bucket));
      CO_CHECK(co_await link_disks(source));
      break;
    case PHASE_KEY_STATES: CO_CHECK(co_await restore_key_states(services_, source.then, source.newest, notes)); break;
    default:
      if (job_.kind() == KIND_IN_PLACE) co_return co_await change_in_place(source);
      co_return co_await for_each_bucket(source, &Run::load_bucket);
  }
  add_notes(notes);
  co_return Result<void>();
}

// Newer destruction orders may shorten the list between two runs, so the progress names the bucket.
task<Result<void>> Run::for_each_bucket(const Source& source, BucketStep step) {
  for (const SourceBucket& bucket : source.buckets) {
    const std::string& name = bucket.saved.name();
    if (name <= job_.progress().bucket_done()) continue;
    CO_CHECK(co_await tracker_.pace());
    if (name != job_.current()) tracker_.progress().clear_after();
    tracker_.set_current(name);
    CO_CHECK(co_await (this->*step)(source, bucket));
    tracker_.progress().set_bucket_done(name);
  }
  co_return Result<void>();
}

task<Result<void>> Run::survey(const Source& source, const SourceBucket& bucket) {
  const bool in_place = job_.kind() == KIND_IN_PLACE, is_all = job_.dry_run() && !in_place;
  Yield found, total;
  BucketSizes sizes;
  std::set<std::string> matches;
  if (bucket.id.empty()) found.fail(bucket.saved.name(), "", bucket.problem);
  Pass pass(services_, tracker_, source, bucket);
  if (!bucket.id.empty()) CO_CHECK(co_await pass.open(job_.prefix(), "", false));
  while (!bucket.id.empty()) {
    CO_TRY(const auto entry, co_await pass.next());
    if (!entry) break;
    if (in_place ? !is_current_object(*entry) : is_hidden_folder(*entry)) continue;
    total.count_passed(entry->row.version());
    const std::size_t slash = entry->key.find('/', job_.prefix().size());
    if (matches.size() <= kMatchesNamed) matches.insert(entry->key.substr(0, slash == std::string::npos ? slash : slash + 1));
    if (!in_place && !pass.is_destroyed(*entry)) sizes.count(*entry);
    if (is_all && pass.admits(*entry, found)) found.count_restored(entry->row.version());
  }
  if (!matches.empty()) CO_CHECK(co_await note_matches(std::move(matches)));
  if (is_all) found.add(pass.take_damage());
  tracker_.count(std::move(found));
  Progress& progress = tracker_.progress();
  progress.set_total_versions(progress.total_versions() + total.tally.passed_versions());
  progress.set_total_bytes(progress.total_bytes() + total.tally.passed_bytes());
  sizes.add_to(progress);
  if (job_.defers_tiered() && sizes.has_tiered()) progress.add_tiered_buckets(bucket.saved.id());
  if (pass.has_met_damage()) progress.set_keeps_unknown(true);
  co_return Result<void>();
}

// "Docs" is often typed for "Docs/". `names`: the first files and folders that it matches in the backup.
task<Result<void>> Run::note_matches(std::set<std::string> names) {
  if (job_.exact() || job_.prefix().empty() || job_.prefix().ends_with('/')) co_return Result<void>();
  if (job_.kind() == KIND_IN_PLACE) {
    metadata::ListRequest request;
    request.bucket = job_.target_id();
    request.prefix = job_.prefix();
    request.delimiter = "/";
    request.limit = kMatchesNamed + 1;
    CO_TRY(const metadata::ObjectPage page, co_await services_.metadata.list_objects(services_.soon(), std::move(request)));
    names.insert(page.common_prefixes.begin(), page.common_prefixes.end());
    for (const metadata::ListedObject& live : page.objects) names.insert(live.key);
  }
  if (names.size() == 1) co_return Result<void>();
  const bool has_more = names.size() > kMatchesNamed;
  while (names.size() > kMatchesNamed) names.erase(std::prev(names.end()));
  tracker_.note(fmt::format("the prefix '{}' matches '{}'{}. For one folder, end it with /", job_.prefix(),
                            fmt::join(names, "', '"), has_more ? " and more" : ""));
  co_return Result<void>();
}

// The backup has nothing at the path, which may be today's path of an item that was renamed.
task<Result<void>> Run::follow_rename(const Source& source) {
  if (!metadata::is_disk(job_.target_id())) co_return Result<void>();
  CO_TRY(const std::string saved, co_await find_saved_prefix(services_, tracker_, source));
  if (saved.empty()) co_return Result<void>();
  tracker_.progress().set_saved_prefix(saved);
  tracker_.note(fmt::format("'{}' was '{}' at that time, and keeps today's path", job_.prefix(), saved));
  co_return co_await survey(source, source.buckets.front());
}

// Before any data comes back.
task<Result<void>> Run::correct_receipts(const Source& source) {
  for (const SavedOrder& order : source.lifted) {
    Outcome undeletion;
    undeletion.set_order(hex_encode(as_bytes(order.id())));
    undeletion.set_number(job_.id());
    undeletion.set_finished_us(job_.started_us());
    undeletion.set_summary(job_.bucket().empty() ? order.bucket() : job_.bucket());
    tracker_.note(fmt::format("the receipt {} now says that its data was restored", undeletion.order()));
    CO_CHECK(co_await services_.backups.write_undeletion(services_.soon(), std::move(undeletion)));
  }
  co_return co_await remember_repositories(services_, job_, source);
}

task<Result<void>> Run::restore_configuration(const Source& source) {
  Notes notes;
  CO_CHECK(co_await restore_classes(services_, source.then, notes));
  add_notes(notes);
  CO_CHECK(co_await restore_accounts(services_, source.then, job_.merges(), notes));
  CO_CHECK(co_await restore_remotes(services_, source.then, notes));
  CO_CHECK(co_await restore_alarms(services_, source.then));
  add_notes(notes);
  co_return co_await create_keys(services_, source.newest, "", job_.undeletes());
}

task<Result<void>> Run::make_bucket(const Source& source, const SourceBucket& bucket) {
  if (job_.kind() == KIND_COPY) CO_CHECK(co_await create_keys(services_, source.newest, bucket.saved.owner(), job_.undeletes()));
  CO_TRY(const metadata::Bucket model, co_await as_closed(services_, job_, source.then, bucket));
  const auto made =
      co_await create_bucket(services_, model, target_name(bucket), creation_time(job_, bucket.saved), job_.progress().repeats());
  if (!made && (is_passing(made.error()) || job_.kind() == KIND_COPY)) co_return made.error();
  if (!made) {
    Yield failure;
    failure.fail(bucket.saved.name(), "", made.error().message);
    tracker_.count(std::move(failure));
    co_return Result<void>();
  }
  metadata::Bucket rules = held_rules(bucket.saved, *made);
  if (rules.documents().empty() || job_.progress().repeats()) co_return Result<void>();
  CO_CHECK(co_await jobs_.hold(services_.soon(), job_.id(), std::move(rules)));
  tracker_.progress().set_held(job_.progress().held() + 1);
  co_return Result<void>();
}

task<Result<std::optional<metadata::Bucket>>> Run::target_of(const SourceBucket& bucket) const {
  std::optional<metadata::Bucket> target;
  auto found = co_await services_.metadata.bucket(services_.soon(), target_name(bucket));
  if (!found && found.error().code != Errc::not_found) co_return found.error();
  const bool in_place = job_.kind() == KIND_IN_PLACE;
  if (found && (in_place ? found->id() == job_.target_id() : found->created_us() == creation_time(job_, bucket.saved))) {
    target = *std::move(found);
  }
  if (!target && job_.kind() != KIND_CLUSTER) co_return bucket_gone(job_.target());
  co_return target;
}

task<Result<void>> Run::load_bucket(const Source& source, const SourceBucket& bucket) {
  const bool is_second_pass = job_.progress().phase() == PHASE_TIERED;
  if (bucket.id.empty() || (is_second_pass && !has_tiered(job_, bucket))) co_return Result<void>();
  CO_TRY(auto target, co_await target_of(bucket));
  Result<void> done = bucket_gone(bucket.saved.name());
  if (target) CO_CHECK(co_await close_disk(services_, jobs_, tracker_, target->id()));
  if (target) done = co_await copy_versions(services_, tracker_, source, bucket, *target);
  // Clients may be deleting objects during the second pass.
  if (target && done && !is_second_pass) done = co_await check_bucket(source, bucket, target->id());
  if (done || is_passing(done.error()) || job_.kind() != KIND_CLUSTER) co_return done;
  Yield failure;
  failure.fail(bucket.saved.name(), "", done.error().message);
  tracker_.count(std::move(failure));
  co_return Result<void>();
}

// Clients may have added objects meanwhile, and some may have expired. A job with failures has said what it lacks.
task<Result<void>> Run::check_bucket(const Source& source, const SourceBucket& bucket, metadata::BucketId target) {
  if (job_.progress().tally().failed() != 0) co_return Result<void>();
  metadata::CountRequest request;
  request.buckets.push_back(target);
  CO_TRY(const metadata::CountPage counts, co_await services_.metadata.counts(services_.soon(), std::move(request)));
  const metadata::BucketCount restored = counts.counts.front();
  Pass pass(services_, tracker_, source, bucket);
  CO_CHECK(co_await pass.open(job_.prefix(), "", false));
  std::uint64_t saved = 0;
  for (;;) {
    CO_TRY(const auto entry, co_await pass.next());
    if (!entry) break;
    if (job_.defers_tiered() && entry->row.version().tier() != 0) continue;
    const WallMicros expiry = job_.kind() == KIND_CLUSTER ? entry->row.version().delete_at_us() : 0;
    if (is_current_object(*entry) && !pass.is_destroyed(*entry) && (expiry == 0 || expiry > services_.clock.wall())) ++saved;
  }
  if (!restored.complete || restored.objects >= saved) co_return Result<void>();
  Yield failure;
  failure.fail(bucket.saved.name(), "",
               fmt::format("it has {} objects, and the repository has {}; did a client delete some?", restored.objects, saved));
  tracker_.count(std::move(failure));
  co_return Result<void>();
}

task<Result<void>> Run::change_in_place(const Source& source) {
  const SourceBucket& bucket = source.buckets.front();
  if (bucket.id.empty()) co_return Result<void>();
  CO_TRY(const auto target, co_await target_of(bucket));
  CO_CHECK(co_await close_disk(services_, jobs_, tracker_, target->id()));
  if (job_.progress().phase() == PHASE_DELETIONS)
    CO_CHECK(co_await record_undone_span(services_, tracker_, source, target->id()));
  if (job_.progress().phase() == PHASE_VERSIONS) co_return co_await write_earlier_objects(services_, tracker_, source, *target);
  if (!job_.progress().keeps_unknown()) CO_CHECK(co_await delete_later_objects(services_, tracker_, source, *target));
  if (job_.progress().keeps_unknown()) tracker_.note("later objects were not deleted, as the repository's catalogue is damaged");
  co_return Result<void>();
}

// A link leads to one disk, so a copy under another name has none.
task<Result<void>> Run::link_disks(const Source& source) {
  std::map<metadata::BucketId, metadata::Bucket> disks;
  for (const SourceBucket& bucket : source.buckets) {
    if (!metadata::is_disk(bucket.saved.id()) || target_name(bucket) != bucket.saved.name()) continue;
    if (has_tiered(job_, bucket) != (job_.progress().phase() == PHASE_TIERED)) continue;
    CO_TRY(auto target, co_await target_of(bucket));
    if (target) disks.emplace(bucket.saved.id(), *std::move(target));
  }
  if (!job_.progress().repeats()) {
    CO_CHECK(co_await restore_favorites(services_, source.then, disks));
    CO_CHECK(co_await restore_links(services_, source.then, disks));
  }
  for (const SourceBucket& bucket : source.buckets) {
    const auto disk = disks.find(bucket.saved.id());
    if (disk == disks.end() || bucket.id.empty()) continue;
    const auto opened = co_await open_loaded_disk(services_, tracker_, source, bucket, disk->second.id());
    // A disk whose catalogue is unreadable was reported.
    if (!opened && is_passing(opened.error())) co_return opened;
  }
  co_return Result<void>();
}

task<Result<void>> Run::turn_rules_on() {
  for (;;) {
    CO_TRY(const auto held, co_await jobs_.some_held(services_.soon(), job_.id()));
    if (held.empty()) break;
    for (const metadata::Bucket& rules : held) {
      CO_CHECK(tracker_.check());
      CO_CHECK(co_await apply_rules(services_, rules));
      CO_CHECK(co_await jobs_.release(services_.soon(), job_.id(), rules.id()));
    }
  }
  tracker_.progress().clear_held();
  co_return Result<void>();
}

task<Result<void>> Run::end_drill(std::string error) {
  const auto cleaned = co_await clean_up_drill(services_, job_);
  CO_CHECK(tracker_.check());
  const Tally& tally = job_.progress().tally();
  if (error.empty() && !cleaned) error = cleaned.error().message;
  if (error.empty() && tally.failed() != 0) {
    error = fmt::format("{} items cannot be restored; see: gabion admin backup restore status {}", tally.failed(),
                        job_name(job_.id()));
  }
  CO_TRY(const Backup backup, co_await services_.backups.find(services_.soon(), job_.backup()));
  CO_TRY(const std::string held,
         co_await services_.backups.places().ownership().refusal(services_.soon(), place_of(backup.definition)));
  if (!held.empty()) co_return cleaned;  // the drill has compared the repository with a cluster that does not own it
  DrillStatus status;
  status.set_id(backup.definition.id());
  status.set_finished_us(services_.clock.wall());
  status.set_last_good_us(error.empty() ? status.finished_us() : backup.drill.last_good_us());
  status.set_error(std::move(error));
  status.set_objects(tally.versions());
  status.set_bytes(tally.bytes());
  CO_CHECK(co_await services_.backups.write_drill(services_.soon(), job_.backup(), std::move(status)));
  co_return cleaned;
}

}  // namespace

task<void> run_job(const Services& services, Jobs& jobs, Tracker& tracker) {
  Run run(services, jobs, tracker);
  std::vector<task<bool>> both;
  both.push_back(run.work());
  both.push_back(run.keep_saved());
  co_await gather(std::move(both));
}

WallMicros creation_time(const Job& job, const metadata::Bucket& saved) {
  // A destruction order holds for every bucket of its tenant that is older.
  return job.target() == job.bucket() && !job.undeletes() ? saved.created_us() : job.started_us();
}

}  // namespace gabion::backup::restore
