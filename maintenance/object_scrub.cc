#include "maintenance/object_scrub.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/crypto/crc.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/log.h"
#include "metadata/tree.pb.h"

namespace gabion::gateway::data {
namespace {

constexpr std::size_t kVersionsScrubbedPerPage = 256;
constexpr std::size_t kObjectsScrubbedAtOnce = 8;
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

task<Result<void>> ObjectScrubber::scan(Context ctx, Scan what, ScrubReport& report) {
  Running running{std::move(what), report, {}, {}};
  const auto list = [&] { return core_.deps.metadata.buckets(ctx); };
  CO_TRY(const auto buckets,
         co_await until_answered<std::vector<metadata::Bucket>>(core_.deps.clock, running.what.may_continue, list));
  for (const metadata::Bucket& bucket : buckets) {
    running.bucket = bucket;
    CO_CHECK(co_await scan_bucket(ctx, running));
  }
  co_return Result<void>();
}

task<Result<void>> ObjectScrubber::scan_bucket(Context ctx, Running& running) {
  metadata::ListVersionsRequest request;
  request.bucket = running.bucket.id();
  request.limit = kVersionsScrubbedPerPage;
  const auto list = [&] { return core_.deps.metadata.list_versions(ctx, request); };
  const bool deep = running.what.manifests == nullptr;
  while (deep || !running.overflowed) {
    auto page = co_await until_answered<metadata::VersionPage>(core_.deps.clock, running.what.may_continue, list);
    if (!page && page.error().code == Errc::not_found) break;  // the bucket was deleted
    if (!page && page.error().code == Errc::corrupt) {
      LOG(error, "scrub", "cannot list the rest of a bucket", field("bucket", running.bucket.name()),
          field("after", request.key_marker), field("error", page.error().message));
      running.report.set_failed_listings(running.report.failed_listings() + 1);
      break;
    }
    if (!page) co_return page.error();
    for (metadata::ListedVersion& version : page->versions) {
      if (version.delete_marker || !running.what.share.owns_number(crc32c(0, as_bytes(version.key)))) continue;
      if (deep || version.size > kInlineMax) running.queue.push_back(std::move(version));
    }
    std::vector<task<Result<void>>> lanes;
    lanes.reserve(kObjectsScrubbedAtOnce);
    for (std::size_t i = 0; i < kObjectsScrubbedAtOnce; ++i) lanes.push_back(work_on_queue(ctx, running));
    for (const Result<void>& lane : co_await gather(std::move(lanes))) CO_CHECK(lane);
    if (!page->truncated) break;
    request.key_marker = page->next_key_marker;
    request.version_marker = page->next_version_marker;
  }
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
  lost.set_sequence(verdict.sequence);
  lost.set_size(verdict.size);
  lost.set_damage(verdict.damage);
  lost.set_reason(verdict.reason.substr(0, kLostReasonMax));
  lost.set_found_us(core_.deps.clock.wall());
  const bool suspect = verdict.damage == DAMAGE_SUSPECT;
  LOG(warn, "scrub", suspect ? "object is suspect" : "object is unreadable", field("tenant", lost.tenant()),
      field("bucket", lost.bucket()), field("key", lost.key()), field("version", lost.version_text()),
      field("reason", lost.reason()));
  if (running.overflowed) co_return Result<void>();
  const std::string key = lost_record_key(name);
  CO_TRY(const auto listed, co_await records_.read<LostObject>(ctx, key));
  if (listed.empty()) {
    CO_TRY(const std::size_t count, co_await records_.count(ctx, std::string(kLostRecords)));
    // Suspect objects are probably intact, and must not crowd out the others.
    if (suspect && count >= lost_max_ / 2) co_return Result<void>();
    if (count >= lost_max_) {
      CO_CHECK(co_await note_overflow(ctx, running.what.manifests == nullptr));
      running.overflowed = true;
      co_return Result<void>();
    }
  } else if (listed.front().value.sequence() == lost.sequence() && listed.front().value.damage() == lost.damage()) {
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

task<Result<bool>> ObjectScrubber::follow_move(Context ctx, const HealthRecords::Stored<LostObject>& listed) {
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
