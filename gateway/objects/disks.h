// Disks creates, lists and configures disks: versioned buckets with real folders. Their files are read and written with Objects
// and Uploads, and navigated with Trees. Each operation authorizes itself. Thread-safe. References must outlive the tasks.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "common/task.h"
#include "gateway/objects/call.h"
#include "gateway/objects/members.pb.h"
#include "metadata/tree.pb.h"

namespace gabion::gateway::objects {

struct Backend;

bool is_disk(const metadata::Bucket& bucket);

std::string share_name(const metadata::Bucket& disk, const Share& share);
// Whether the member is the identity, or one of its groups.
bool applies_to(const Member& member, const iam::Identity& who);

struct NewDisk {
  NewDisk() = default;

  std::string name;                           // a valid S3 bucket name
  std::optional<std::uint32_t> history_days;  // absent: Options::disk_history_days
  std::string title;                          // its display name; may be empty
};

struct Retention {
  Retention() = default;

  // For how long deleted and overwritten files can be restored. Absent: the lifecycle rules do not say.
  std::optional<std::uint32_t> history_days;
  // For how long overwritten versions are neither thinned nor erased for lack of room. Absent: they never are.
  std::optional<std::uint32_t> min_history_days;
};

struct RetentionChange {
  RetentionChange() = default;

  std::optional<std::uint32_t> history_days;
  std::optional<std::optional<std::uint32_t>> min_history_days;
};

struct VisibleDisk {
  VisibleDisk() = default;

  metadata::Bucket record;
  std::string name;                         // within its tenant
  Role role = ROLE_NONE;                    // what the caller may do to the disk as a whole, as a member or by policies
  bool is_home = false;                     // the caller's
  std::string title;                        // its display name; may be empty
  std::string whole_title;                  // that of the disk that a share is in
  std::shared_ptr<const SharePlace> share;  // nullptr: it is a whole disk
  bool is_member = false;                   // the caller is its owner or a member, or the root that made it
  std::uint64_t invited = 0;                // see Disks::invited()
};

// What a user has written into one bucket or disk, with trash and history.
struct Holding {
  Holding() = default;

  metadata::Bucket record;
  std::string title;  // the display name of a disk that the user may list
  std::uint64_t bytes = 0;
  Role role = ROLE_NONE;
};

// Bytes, as the quota with the least room counts them.
struct Space {
  Space() = default;

  std::uint64_t used = 0;                  // without a quota: the size of the current files
  std::optional<std::uint64_t> available;  // absent: no quota limits the caller
};

class Disks {
 public:
  explicit Disks(const Backend& backend) : backend_(backend) {}

  // Buckets::open() for a call whose operations will authorize themselves. kNoSuchDisk also for a bucket that is no disk.
  task<Outcome<>> open(Call& call, const BucketRef& disk) const;

  // The disks of the caller's tenant that the caller may list, by name. Admits the call if that has not happened.
  task<Outcome<std::vector<VisibleDisk>>> list(Call& call) const;
  // The same with the folders and files that are shared with the caller, after giving a user a home disk if it has none and may
  // have one.
  task<Outcome<std::vector<VisibleDisk>>> sign_in(Call& call) const;

  // A live file with this size and raw SHA-256 checksum that the caller may list and read: in Call::bucket, or else in one of the
  // caller's first kDisksSearchedMax disks. What the caller may not read is never told from what does not exist.
  struct FoundFile {
    std::string disk;
    metadata::TreeEntry entry;
  };
  static constexpr std::size_t kDisksSearchedMax = 100;
  task<Outcome<std::optional<FoundFile>>> find_digest(const Call& call, const std::string& digest, std::uint64_t size) const;

  // In the caller's tenant; needs s3:CreateBucket. A user becomes its manager. Admits the call and sets Call::bucket's record.
  task<Outcome<>> create(Call& call, const NewDisk& disk) const;

  // What counts against the caller's own quota, also where it has lost access; the largest first. After list().
  task<Outcome<std::vector<Holding>>> holdings(const Call& call) const;

  // --- Of Call::bucket. ---

  // Member.joined of the caller's latest membership that somebody else has added; 0 if there is none.
  std::uint64_t invited(const Call& call) const;
  // The node with this id and the folders above it, innermost first, without the root. It authorizes nothing, and in a share it
  // also returns the ids and paths of the whole disk. Empty if the node is deleted.
  task<Outcome<std::vector<metadata::TreeEntry>>> lineage(const Call& call, std::string node) const;
  // As change_members(), for any user without a narrowing policy. `edit` may only remove the caller.
  task<Outcome<>> leave(const Call& call, const std::function<Outcome<>(Members&)>& edit) const;

  Role role(const Call& call) const;
  // Whether the caller is a reader, and no policy allows it a change at any path.
  bool is_read_only(const Call& call) const;
  // Absent for a caller that may not list the whole disk or belongs to another tenant. After list() there is no disk: then only
  // the quotas of the user and the tenant count, and it is absent without them.
  task<Outcome<std::optional<Space>>> space(const Call& call) const;
  task<Outcome<Members>> members(const Call& call) const;
  // Applies `edit` to the newest members, again if another change came first.
  task<Outcome<>> change_members(const Call& call, const std::function<Outcome<>(Members&)>& edit) const;
  // An empty title removes the display name.
  task<Outcome<>> set_title(const Call& call, std::string title) const;
  // A share of the node, whose one member has only `joined`. For change_members().
  task<Outcome<Share>> plan_share(const Call& call, const metadata::NodeState& node) const;

  task<Outcome<Retention>> retention(const Call& call) const;
  task<Outcome<Retention>> change_retention(const Call& call, RetentionChange change) const;

 private:
  const Backend& backend_;
};

}  // namespace gabion::gateway::objects
