// ObjectScrubber scans the object versions of all buckets, verifies them (object_check.h) and adds the unreadable ones to the
// list of lost objects. The list is a bounded set of health records; every finding is also logged.
//
// A scan waits while the metadata is unavailable and then continues where it was. Each scan belongs to one executor. The
// references outlive the scrubber.
#pragma once

#include <deque>
#include <set>

#include "common/crypto/opaque_ids.h"
#include "gateway/data/wrong_versions.h"
#include "maintenance/blocks/share.h"
#include "maintenance/health/health_records.h"
#include "maintenance/scrub/object_check.h"

namespace gabion::gateway::data {

// Brings an entry of the list up to date. False: it was.
bool update_finding(LostObject& lost, const ObjectVerdict& verdict);
// For any record of group 0 that has changed.
void follow_lost_record(const metadata::Record& record, WrongVersions& wrong);

class ObjectScrubber {
 public:
  // Every gateway follows the records of group 0, so the list stays small.
  static constexpr std::size_t kLostMax = 10'000;

  struct Scan {
    Share share;
    // Only the versions that have bytes in these manifests; nullptr: all of the share, which is a deep scrub.
    const std::set<metadata::ManifestId>* manifests = nullptr;
    MayContinue may_continue;
    std::function<void(const ObjectVerdict&)> verified;  // optional
    ObjectScanPosition from = {};
    std::function<task<void>(const ObjectScanPosition&)> reached = {};  // optional; the report is complete up to there
    // It also verifies what the journals show to have got a new name. The share is then by ETag, which a rename keeps.
    bool follows_renames = false;
  };

  ObjectScrubber(Core& core, metadata::RecordFollower& records, const OpaqueIds& version_ids, std::size_t lost_max = kLostMax)
      : core_(core), records_(records), version_ids_(version_ids), lost_max_(lost_max) {}

  // Adds what it finds to `report`. cancelled when `may_continue` says so.
  task<Result<void>> scan(Context ctx, Scan what, ScrubReport& report);
  // Records that more objects are lost than the list shows.
  task<Result<void>> note_overflow(Context ctx, bool deep);
  // If the listed version of a disk has another path or id by now, lists it under those and returns true.
  task<Result<bool>> follow_move(Context ctx, const metadata::Stored<LostObject>& listed);
  metadata::RecordFollower& records() { return records_; }

 private:
  struct Running {
    Scan what;
    ScrubReport& report;
    metadata::Bucket bucket;
    std::deque<metadata::ListedVersion> queue;
    bool overflowed = false;
    bool met_gone = false;  // a version or folder was not where it was expected
  };
  task<Result<std::vector<metadata::Bucket>>> list_buckets(Context ctx, const Running& running);
  task<Result<void>> scan_bucket(Context ctx, Running& running, TimePoint& renames_due);
  // Verifies a page and advances `request`. Returns whether there is another.
  task<Result<bool>> scan_page(Context ctx, Running& running, metadata::ListVersionsRequest& request, bool advances);
  task<Result<void>> follow_renames(Context ctx, Running& running);
  task<Result<void>> follow_journal(Context ctx, Running& running, metadata::GroupId group, std::uint64_t after,
                                    std::uint64_t until);
  task<Result<void>> empty_queue(Context ctx, Running& running);
  task<Result<void>> work_on_queue(Context ctx, Running& running);
  task<Result<void>> examine(Context ctx, Running& running, ObjectName name);
  task<Result<bool>> uses_manifests(Context ctx, const Running& running, ObjectName name);
  task<Result<void>> locate_on_disk(Context ctx, LostObject& lost);
  task<Result<void>> add_lost(Context ctx, Running& running, ObjectName name, ObjectVerdict verdict);

  Core& core_;
  metadata::RecordFollower& records_;
  const OpaqueIds& version_ids_;
  const std::size_t lost_max_;
};

}  // namespace gabion::gateway::data
