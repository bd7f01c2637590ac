#include "maintenance/scrub/object_scrub.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "common/crypto/crc.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/log.h"
#include "metadata/tree.pb.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kVersionsScrubbedPerPage = 256;
constexpr std::size_t kObjectsScrubbedAtOnce = 8;
constexpr std::size_t kVersionsPerPosition = 4 * kObjectsScrubbedAtOnce;
constexpr Duration kRenamesInterval = std::chrono::hours(1);  // journals are kept for a week
constexpr int kRenameRoundsMax = 16;                          // at the end; each takes up what was renamed during the last
constexpr std::size_t kLostReasonMax = 300;
constexpr Duration kObjectScrubRetry = std::chrono::seconds(1);

// Repeats the call until it succeeds or fails with not_found or corrupt, which waiting does not change.
template <class T>
task<Result<T>> until_answered(Clock& clock, MayContinue may_continue, std::function<task<Result<T>>()> call) {
  for (bool logged = false;; logged = true) {
    const bool wanted = co_await may_continue();
    if (!wanted) co_return Error(Errc::cancelled, "the scrub was interrupted");
    Result<T> result = co_await call();
    if (result || result.error().code == Errc::not_found || result.error().code == Errc::corrupt) co_return result;
    if (!logged && result.error().code != Errc::cancelled) {
      LOG(warn, "scrub", "cannot verify objects now, will retry", field("error", result.error().message));
    }
    co_await clock.sleep(kObjectScrubRetry);
  }
}

std::string lost_record_key(const ObjectName& name) {
  const std::string identity = fmt::format("{}/{}/{}", name.bucket, hex_encode(as_bytes(name.version_id)), name.key);
  return std::string(kLostRecords) + hex_encode(as_bytes(sha256(as_bytes(identity)))).substr(0, 32);
}

void count_verdict(const ObjectVerdict& verdict, ScrubReport& report) {
  switch (verdict.state) {
    case ObjectVerdict::State::gone: break;
    case ObjectVerdict::State::verified: report.set_verified_objects(report.verified_objects() + 1); break;
    case ObjectVerdict::State::decrypted: report.set_decrypted_objects(report.decrypted_objects() + 1); break;
    case ObjectVerdict::State::key_destroyed: report.set_destroyed_objects(report.destroyed_objects() + 1); break;
    case ObjectVerdict::State::damaged:
      if (verdict.damage == DAMAGE_SUSPECT)
        report.set_suspect_objects(report.suspect_objects() + 1);
      else
        report.set_lost_objects(report.lost_objects() + 1);
  }
}

}  // namespace

bool update_finding(LostObject& lost, const ObjectVerdict& verdict) {
  const bool is_same =
      lost.sequence() == verdict.sequence && lost.damage() == verdict.damage && lost.wrong_manifest() == verdict.wrong_manifest;
  lost.set_sequence(verdict.sequence);
  lost.set_size(verdict.size);
  lost.set_damage(verdict.damage);
  lost.set_reason(verdict.reason.substr(0, kLostReasonMax));
  lost.set_wrong_manifest(verdict.wrong_manifest);
  lost.set_etag(verdict.etag);
  return !is_same;
}

void follow_lost_record(const metadata::Record& record, WrongVersions& wrong) {
  LostObject lost;
  if (!record.key().starts_with(kLostRecords) || !lost.ParseFromString(record.value())) return;
  wrong.set(record.key(), lost.wrong_manifest(), lost.etag());
}

task<Result<std::vector<metadata::Bucket>>> ObjectScrubber::list_buckets(Context ctx, const Running& running) {
  const auto list = [&] { return core_.deps.metadata.buckets(ctx); };
  CO_TRY(auto buckets, co_await until_answered<std::vector<metadata::Bucket>>(core_.deps.clock, running.what.may_continue, list));
  std::ranges::sort(buckets, {}, &metadata::Bucket::id);
  co_return buckets;
}

task<Result<void>> ObjectScrubber::scan(Context ctx, Scan what, ScrubReport& report) {
  Running running{std::move(what), report, {}, {}};
  ObjectScanPosition& position = running.what.from;
  CO_CHECK(co_await follow_renames(ctx, running));
  TimePoint renames_due = core_.deps.clock.now() + kRenamesInterval;
  CO_TRY(const auto buckets, co_await list_buckets(ctx, running));
  for (const metadata::Bucket& bucket : buckets) {
    if (bucket.id() < position.bucket()) continue;
    if (bucket.id() != position.bucket()) position.clear_after_key();
    position.set_bucket(bucket.id());
    running.bucket = bucket;
    CO_CHECK(co_await scan_bucket(ctx, running, renames_due));
  }
  for (int round = 0; round < kRenameRoundsMax; ++round) {
    running.met_gone = false;
    CO_CHECK(co_await follow_renames(ctx, running));
    if (!running.met_gone) co_return Result<void>();
  }
  LOG(warn, "scrub", "objects keep being renamed; the next scrub verifies the last of them");
  co_return Result<void>();
}

task<Result<void>> ObjectScrubber::scan_bucket(Context ctx, Running& running, TimePoint& renames_due) {
  metadata::ListVersionsRequest request;
  request.key_marker = running.what.from.after_key();
  for (bool more = true; more;) {
    CO_TRY(more, co_await scan_page(ctx, running, request, true));
    if (core_.deps.clock.now() < renames_due) continue;
    CO_CHECK(co_await follow_renames(ctx, running));
    renames_due = core_.deps.clock.now() + kRenamesInterval;
  }
  co_return Result<void>();
}

task<Result<bool>> ObjectScrubber::scan_page(Context ctx, Running& running, metadata::ListVersionsRequest& request,
                                             bool advances) {
  Scan& what = running.what;
  const bool deep = what.manifests == nullptr;
  if (!deep && running.overflowed) co_return false;
  request.bucket = running.bucket.id();
  request.limit = kVersionsScrubbedPerPage;
  const auto list = [&] { return core_.deps.metadata.list_versions(ctx, request); };
  const auto page = co_await until_answered<metadata::VersionPage>(core_.deps.clock, what.may_continue, list);
  if (!page && page.error().code == Errc::not_found) co_return false;  // the bucket was deleted
  if (!page && page.error().code == Errc::corrupt) {
    LOG(error, "scrub", "cannot list the rest of a bucket", field("bucket", running.bucket.name()),
        field("after", request.key_marker), field("error", page.error().message));
    running.report.set_failed_listings(running.report.failed_listings() + 1);
    co_return false;
  }
  if (!page) co_return page.error();
  const auto& versions = page->versions;
  running.met_gone = running.met_gone || versions.empty() || versions.front().delete_marker;
  for (std::size_t i = 0; i < versions.size(); ++i) {
    const metadata::ListedVersion& version = versions[i];
    const bool is_own = what.share.owns_number(crc32c(0, as_bytes(what.follows_renames ? version.etag : version.key)));
    if (is_own && !version.delete_marker && (deep || version.size > kInlineMax)) running.queue.push_back(version);
    const bool ends_key = i + 1 == versions.size() ? !page->truncated : versions[i + 1].key != version.key;
    const bool is_due = running.queue.size() >= kVersionsPerPosition || i + 2 >= versions.size();
    if (!advances || !what.reached || !ends_key || !is_due) continue;
    CO_CHECK(co_await empty_queue(ctx, running));
    what.from.set_after_key(version.key);
    co_await what.reached(what.from);
  }
  CO_CHECK(co_await empty_queue(ctx, running));
  request.key_marker = page->next_key_marker;
  request.version_marker = page->next_version_marker;
  co_return page->truncated;
}

// A group numbers the entries of all its buckets in one sequence. The first call of a scan only notes where each group is.
task<Result<void>> ObjectScrubber::follow_renames(Context ctx, Running& running) {
  if (!running.what.follows_renames) co_return Result<void>();
  auto& journals = *running.what.from.mutable_journals();
  std::map<metadata::GroupId, std::uint64_t> since, heads{{metadata::kRootGroup, 0}};
  std::uint64_t least = UINT64_MAX;  // for a new group, which continues the numbers of its parent
  for (const auto& journal : journals)
    least = std::min(least, since[journal.group()] = heads[journal.group()] = journal.sequence());
  const metadata::Bucket scanned = running.bucket;
  for (const bool verifies : {false, true}) {
    if (verifies && since.empty()) break;
    CO_TRY(const auto buckets, co_await list_buckets(ctx, running));
    for (const metadata::Bucket& bucket : buckets) {
      running.bucket = bucket;
      CO_TRY(const auto groups, co_await core_.deps.metadata.groups_of(ctx, std::vector<metadata::BucketId>(1, bucket.id())));
      for (const metadata::GroupId group : groups) {
        if (verifies) {
          CO_CHECK(co_await follow_journal(ctx, running, group, since.try_emplace(group, least).first->second, heads[group]));
          continue;
        }
        const auto page = co_await core_.deps.metadata.journal(ctx, group, bucket.id(), UINT64_MAX, 1);
        if (!page && page.error().code != Errc::corrupt) co_return page.error();
        if (page) heads[group] = std::max(heads[group], page->head);
      }
    }
  }
  running.bucket = scanned;
  journals.Clear();
  for (const auto& [group, head] : heads) {
    ObjectScanPosition::Journal& journal = *journals.Add();
    journal.set_group(group);
    journal.set_sequence(head);
  }
  co_return Result<void>();
}

task<Result<void>> ObjectScrubber::follow_journal(Context ctx, Running& running, metadata::GroupId group, std::uint64_t after,
                                                  std::uint64_t until) {
  while (after < until) {
    const bool wanted = co_await running.what.may_continue();
    if (!wanted) co_return Error(Errc::cancelled, "the scrub was interrupted");
    const auto page = co_await core_.deps.metadata.journal(ctx, group, running.bucket.id(), after, kVersionsScrubbedPerPage);
    if (!page && page.error().code != Errc::corrupt) co_return page.error();
    if (!page) running.report.set_failed_listings(running.report.failed_listings() + 1);
    if (!page || page->entries.empty()) break;
    after = page->entries.back().sequence();
    std::set<std::string> keys;
    for (const metadata::JournalEntry& entry : page->entries) {
      const bool is_copy = entry.kind() == metadata::JOURNAL_PUT && entry.origin().cause() == metadata::CAUSE_COPY;
      if (entry.sequence() <= until && (is_copy || !entry.former_key().empty())) keys.insert(entry.key());
    }
    for (const std::string& key : keys) {
      metadata::ListVersionsRequest request;
      request.prefix = key;
      const bool is_folder = metadata::is_disk(running.bucket.id()) && key.ends_with('/');
      if (!is_folder) request.before = key + '\1';
      running.met_gone = running.met_gone || is_folder;  // a file may leave it before it is listed
      for (bool more = true; more;) {
        CO_TRY(more, co_await scan_page(ctx, running, request, false));
      }
    }
  }
  co_return Result<void>();
}

task<Result<void>> ObjectScrubber::empty_queue(Context ctx, Running& running) {
  std::vector<task<Result<void>>> lanes;
  lanes.reserve(kObjectsScrubbedAtOnce);
  for (std::size_t i = 0; i < kObjectsScrubbedAtOnce; ++i) lanes.push_back(work_on_queue(ctx, running));
  for (const Result<void>& lane : co_await gather(std::move(lanes))) CO_CHECK(lane);
  co_return Result<void>();
}

task<Result<void>> ObjectScrubber::work_on_queue(Context ctx, Running& running) {
  while (!running.queue.empty()) {
    const ObjectName name{running.bucket.id(), running.queue.front().key, running.queue.front().version_id};
    running.queue.pop_front();
    const auto call = [&] { return examine(ctx, running, name); };
    CO_CHECK(co_await until_answered<void>(core_.deps.clock, running.what.may_continue, call));
  }
  co_return Result<void>();
}

task<Result<bool>> ObjectScrubber::uses_manifests(Context ctx, const Running& running, ObjectName name) {
  const auto object = co_await core_.deps.metadata.version(ctx, name.bucket, std::move(name.key), std::move(name.version_id),
                                                           metadata::Metadata::With::manifest);
  if (!object && object.error().code == Errc::not_found) co_return false;
  if (!object && is_damaged_row(object.error())) co_return true;
  if (!object) co_return object.error();
  const std::set<metadata::ManifestId>& wanted = *running.what.manifests;
  const auto& slices = object->manifest.slices();
  co_return wanted.contains(object->version.manifest()) ||
      std::any_of(slices.begin(), slices.end(), [&](const metadata::Slice& slice) { return wanted.contains(slice.manifest()); });
}

task<Result<void>> ObjectScrubber::examine(Context ctx, Running& running, ObjectName name) {
  if (running.what.manifests != nullptr) {
    CO_TRY(const bool affected, co_await uses_manifests(ctx, running, name));
    if (!affected) co_return Result<void>();
  }
  CO_TRY(const ObjectVerdict verdict, co_await check_object(core_, ctx, name, running.what.may_continue));
  if (verdict.state == ObjectVerdict::State::damaged) CO_CHECK(co_await add_lost(ctx, running, std::move(name), verdict));
  count_verdict(verdict, running.report);
  running.met_gone = running.met_gone || verdict.state == ObjectVerdict::State::gone;
  if (running.what.verified) running.what.verified(verdict);
  co_return Result<void>();
}

task<Result<void>> ObjectScrubber::add_lost(Context ctx, Running& running, ObjectName name, ObjectVerdict verdict) {
  LostObject lost;
  lost.set_tenant(running.bucket.owner());
  lost.set_bucket(running.bucket.name());
  lost.set_bucket_id(name.bucket);
  lost.set_key(name.key);
  lost.set_version_id(name.version_id);
  lost.set_version_text(name.version_id.empty() ? "null" : version_ids_.text(name.version_id));
  update_finding(lost, verdict);
  lost.set_found_us(core_.deps.clock.wall());
  const bool suspect = verdict.damage == DAMAGE_SUSPECT;
  LOG(warn, "scrub", suspect ? "object is suspect" : "object is unreadable", field("tenant", lost.tenant()),
      field("bucket", lost.bucket()), field("key", lost.key()), field("version", lost.version_text()),
      field("reason", lost.reason()));
  if (running.overflowed) co_return Result<void>();
  const std::string key = lost_record_key(name);
  CO_TRY(auto listed, co_await records_.read<LostObject>(ctx, key));
  if (listed.empty()) {
    CO_TRY(const std::size_t count, co_await records_.count(ctx, std::string(kLostRecords)));
    // Suspect objects are probably intact, and must not crowd out the others.
    if (suspect && count >= lost_max_ / 2) co_return Result<void>();
    if (count >= lost_max_) {
      CO_CHECK(co_await note_overflow(ctx, running.what.manifests == nullptr));
      running.overflowed = true;
      co_return Result<void>();
    }
  } else if (!update_finding(listed.front().value, verdict)) {
    co_return Result<void>();
  }
  if (metadata::is_disk(name.bucket)) CO_CHECK(co_await locate_on_disk(ctx, lost));
  co_return co_await records_.write(ctx, key, lost.SerializeAsString());
}

task<Result<void>> ObjectScrubber::locate_on_disk(Context ctx, LostObject& lost) {
  metadata::TreeRequest request;
  request.set_bucket(lost.bucket_id());
  request.set_read(metadata::TREE_HISTORY);
  request.set_path(lost.key());
  request.mutable_after()->set_number(lost.sequence() + 1);
  const auto page = co_await core_.deps.metadata.tree(ctx, request);
  if (!page && page.error().code != Errc::not_found && !is_damaged_row(page.error())) co_return page.error();
  if (!page) co_return Result<void>();
  const bool is_current = page->subject().state().revision() == lost.sequence();
  const metadata::NodeState& state = (is_current || page->entries().empty() ? page->subject() : page->entries(0)).state();
  if (state.revision() != lost.sequence()) co_return Result<void>();
  lost.set_folder(state.folder());
  lost.set_name(state.name());
  lost.set_content(state.content());
  co_return Result<void>();
}

task<Result<bool>> ObjectScrubber::follow_move(Context ctx, const metadata::Stored<LostObject>& listed) {
  LostObject lost = listed.value;
  if (lost.content() == 0) co_return false;
  metadata::TreeRequest request;
  request.set_bucket(lost.bucket_id());
  request.set_read(metadata::TREE_CONTENT);
  request.mutable_state()->set_folder(lost.folder());
  request.mutable_state()->set_name(lost.name());
  request.mutable_state()->set_content(lost.content());
  const auto page = co_await core_.deps.metadata.tree(ctx, std::move(request));
  if (!page && page.error().code != Errc::not_found) co_return page.error();
  if (!page || page->entries().empty()) co_return false;
  const metadata::TreeEntry& found = page->entries(0);
  if (found.path() == lost.key() && found.version().version_id() == lost.version_id()) co_return false;
  lost.set_key(found.path());
  lost.set_version_id(found.version().version_id());
  lost.set_version_text(version_ids_.text(lost.version_id()));
  lost.set_sequence(found.version().sequence());
  const ObjectName name{lost.bucket_id(), lost.key(), lost.version_id()};
  CO_CHECK(co_await records_.write(ctx, lost_record_key(name), lost.SerializeAsString()));
  CO_CHECK(co_await records_.erase(ctx, listed.key, listed.revision));
  co_return true;
}

task<Result<void>> ObjectScrubber::note_overflow(Context ctx, bool deep) {
  CO_TRY(const auto before, co_await records_.read<LostOverflow>(ctx, std::string(kLostOverflowRecord)));
  LostOverflow overflow;
  overflow.set_found_us(core_.deps.clock.wall());
  overflow.set_deep(deep || (!before.empty() && before.front().value.deep()));
  co_return co_await records_.write(ctx, std::string(kLostOverflowRecord), overflow.SerializeAsString());
}

}  // namespace gabion::gateway::data
