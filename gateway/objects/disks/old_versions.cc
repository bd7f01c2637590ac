#include "gateway/objects/disks/old_versions.h"

#include <algorithm>
#include <vector>

#include "common/log.h"
#include "gateway/upkeep/lifecycle.pb.h"

namespace gabion::gateway::objects {
namespace {

constexpr WallMicros kHourMicros = 3'600'000'000;
constexpr WallMicros kBriefMicros = kHourMicros / 6;
constexpr std::size_t kCandidatesMax = 50'000;
constexpr int kErasedAtOnce = 500;
constexpr std::uint64_t kSpareShare = 100;  // of the quota is freed besides, so that the next writes need no search
constexpr int kFutileScanRest = 10;         // times as long as the search took
constexpr Duration kTurnPoll = std::chrono::milliseconds(10);

struct OldVersion {
  std::string key, id;
  WallMicros superseded = 0;
  bool is_recent = false;  // within the disk's minimum, so that it may only go if it was current briefly
};

class OldVersions {
 public:
  OldVersions(const Backend& backend, const Call& call, WallMicros recent_since)
      : metadata_(backend.metadata), call_(call), disk_(call.bucket.record), recent_since_(recent_since) {}

  task<Result<void>> find() {
    metadata::ListVersionsRequest request;
    request.bucket = disk_.id();
    for (bool more = true; more && found_.size() < kCandidatesMax;) {
      CO_CHECK(co_await call_.keep_alive());
      CO_TRY(auto page, co_await metadata_.list_versions(call_.context, request));
      for (metadata::ListedVersion& version : page.versions) {
        if (version.current || of_key_.size() == kCandidatesMax) end_key();
        of_key_.push_back(std::move(version));
      }
      more = page.truncated;
      request.key_marker = std::move(page.next_key_marker);
      request.version_marker = std::move(page.next_version_marker);
    }
    end_key();
    std::ranges::sort(found_, {}, &OldVersion::superseded);
    co_return Result<void>();
  }

  // The oldest ones that cover the shortage; none if all together do not.
  task<Result<std::vector<metadata::DeleteObject>>> choose(limits::Shortage shortage) const {
    std::vector<metadata::DeleteObject> chosen;
    limits::Amount wanted = shortage.missing;
    if (wanted.bytes != 0) wanted.bytes += shortage.limit_bytes / kSpareShare;
    for (const OldVersion& old : found_) {
      const bool is_covered = shortage.missing.bytes == 0 && shortage.missing.objects == 0;
      if (is_covered && wanted.bytes == 0) break;
      const auto stored = co_await metadata_.version(call_.context, disk_.id(), old.key, old.id, With::version);
      if (!stored && stored.error().code != Errc::not_found) co_return stored.error();
      if (!stored || (shortage.writer && stored->version.writer() != *shortage.writer)) continue;
      const metadata::Version& version = stored->version;
      // The listing does not tell that only its attributes are new.
      const WallMicros written = version.entry().written_us();
      if (old.is_recent && written != 0 && old.superseded >= written + kBriefMicros) continue;
      if (is_covered && version.size() > wanted.bytes) break;
      wanted -= limits::Amount{version.size(), 1};
      shortage.missing -= limits::Amount{version.size(), 1};
      metadata::DeleteObject& removal = chosen.emplace_back();
      removal.set_bucket(disk_.id());
      removal.set_key(old.key);
      removal.set_versioning(disk_.versioning());
      removal.set_version_id(old.id);
      removal.set_if_noncurrent(true);
    }
    if (shortage.missing.bytes != 0 || shortage.missing.objects != 0) chosen.clear();
    co_return chosen;
  }

  task<Result<void>> erase(std::vector<metadata::DeleteObject> chosen) const {
    while (!chosen.empty()) {
      metadata::Command command;
      command.mutable_origin()->set_cause(metadata::CAUSE_EXPIRATION);
      auto& removals = *command.mutable_delete_objects()->mutable_objects();
      for (; !chosen.empty() && removals.size() < kErasedAtOnce; chosen.pop_back()) removals.Add(std::move(chosen.back()));
      CO_CHECK(co_await metadata_.commit(call_.context, std::move(command)));
    }
    co_return Result<void>();
  }

 private:
  // The last version before a deletion belongs to the trash, and stays.
  void end_key() {
    WallMicros kept_at = 0;
    for (std::size_t i = of_key_.size(); i-- > 1;) {
      metadata::ListedVersion& version = of_key_[i];
      const bool is_recent = version.superseded > recent_since_;
      const bool is_brief = version.superseded < version.modified + kBriefMicros && version.modified < kept_at + kHourMicros;
      if (version.delete_marker || of_key_[i - 1].delete_marker) {
        kept_at = 0;
      } else if (is_recent && !is_brief) {
        kept_at = version.modified;
      } else {
        found_.push_back({std::move(version.key), std::move(version.version_id), version.superseded, is_recent});
      }
    }
    of_key_.clear();
  }

  metadata::Metadata& metadata_;
  const Call& call_;
  const metadata::Bucket& disk_;
  const WallMicros recent_since_;
  std::vector<metadata::ListedVersion> of_key_;  // the newest first
  std::vector<OldVersion> found_;
};

task<Result<bool>> find_and_erase(const Backend& backend, const Call& call, const limits::Shortage& shortage, bool is_dry_run) {
  const metadata::Bucket& disk = call.bucket.record;
  const auto document = co_await backend.metadata.document(call.context, disk.id(), metadata::DOCUMENT_LIFECYCLE);
  if (!document && document.error().code != Errc::not_found) co_return document.error();
  upkeep::Rules rules;
  if (!document || !rules.ParseFromString(document->content()) || !rules.has_min_history_days()) co_return false;
  const WallMicros now = backend.clock.believed(), kept = WallMicros{rules.min_history_days()} * 24 * kHourMicros;
  OldVersions versions(backend, call, kept == 0 ? UINT64_MAX : now - std::min(now, kept));
  CO_CHECK(co_await versions.find());
  CO_TRY(auto chosen, co_await versions.choose(shortage));
  if (chosen.empty() || is_dry_run) co_return !chosen.empty();
  LOG(info, "disk", "erasing old versions to make room in a quota", field("disk", disk.name()), field("versions", chosen.size()));
  CO_CHECK(co_await versions.erase(std::move(chosen)));
  co_return true;
}

task<bool> search_in_turn(const Backend& backend, const Call& call, limits::Shortage shortage, bool is_dry_run) {
  const metadata::Bucket& disk = call.bucket.record;
  if (disk.mfa_delete()) co_return false;
  bool has_waited = false;
  ScanTurns::Turn turn = ScanTurns::Turn::busy;
  while ((turn = backend.scans.begin(disk.id(), shortage.missing.bytes, backend.clock.now())) == ScanTurns::Turn::busy) {
    has_waited = true;
    co_await backend.clock.sleep(kTurnPoll);
  }
  if (turn == ScanTurns::Turn::futile) co_return false;
  const TimePoint began = backend.clock.now();
  // The search that it has waited for may have made room.
  Result<bool> erased = true;
  if (!has_waited) erased = co_await find_and_erase(backend, call, shortage, is_dry_run);
  if (!erased) LOG(warn, "disk", "cannot erase old versions", field("disk", disk.name()), field("error", erased.error().message));
  const bool may_have_room = erased && *erased;
  const TimePoint now = backend.clock.now();
  backend.scans.end(disk.id(), may_have_room ? now : now + kFutileScanRest * (now - began));
  co_return may_have_room;
}

}  // namespace

task<bool> erase_old_versions(const Backend& backend, const Call& call, limits::Shortage shortage) {
  return search_in_turn(backend, call, std::move(shortage), false);
}

task<bool> could_erase_old_versions(const Backend& backend, const Call& call, limits::Shortage shortage) {
  return search_in_turn(backend, call, std::move(shortage), true);
}

}  // namespace gabion::gateway::objects
