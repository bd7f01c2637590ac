// Sender makes one attempt to bring one version, or its attributes, to the target. For one task. What it is given outlives it.
#pragma once

#include <optional>

#include "common/crypto/opaque_ids.h"
#include "maintenance/replication/replica_headers.h"
#include "maintenance/replication/source.h"
#include "maintenance/replication/target_identity.h"

namespace gabion::replication {

struct Delivered {
  enum class How {
    sent,
    needless,    // the target has it or a later version of this bucket, or it is gone here
    superseded,  // the target has a later version from another writer
    gap,         // the target lacks it, and cannot store it below its later versions
  };
  How how = How::needless;
  std::uint64_t bytes = 0;
  std::string version = {};  // the target's id of the content that was sent, if it has one
};

class Sender {
 public:
  struct Needs {
    Source& source;
    s3client::Client& client;
    Clock& clock;
    const OpaqueIds& ids;
    metadata::BucketId bucket;
    TargetIdentity& target;
    bool sends_back;                         // also what was imported from the target, if that lacks it
    bool fills_history;                      // also if the target has a later version
    const metadata::Version& newest_import;  // of the key, from a bucket with the target's name; empty: none is known
  };
  Sender(const Needs& needs, const Item& item, const Rule& rule);

  // `careful`: it may have been sent before, so the target is asked first. The errors:
  //   invalid  the target refuses this version, or it cannot be sent
  //   corrupt  its content cannot be read, which may pass
  //   others   the target or its configuration is at fault; wait and try again
  task<Result<Delivered>> send(bool careful);

 private:
  // A version at the target that is not a delete marker.
  struct Replica {
    Replica() = default;
    s3client::ObjectName name;
    s3client::Answer head;
    std::optional<Stamp> stamp;
    std::string revision;
  };
  struct Position {
    Position() = default;
    std::optional<Replica> newest;
    bool deleted = false;  // a delete marker is on top
  };

  task<Result<Delivered>> deliver(bool careful);
  task<Result<Replica>> describe(std::string version);
  task<Result<std::vector<s3client::Listed>>> list_versions(std::uint32_t limit);
  task<Result<void>> check_name();
  task<Result<Position>> find_position();
  task<Result<bool>> has_original(const metadata::Version& imported);
  task<Result<Delivered>> update_original();
  task<Result<std::optional<Replica>>> find_replica(std::vector<s3client::Listed> versions);
  task<Result<Delivered>> deliver_noncurrent(const Replica& newest);
  task<Result<Delivered>> update(Replica replica, bool is_current);
  task<Result<Delivered>> put_marker();
  task<Result<Delivered>> put_content(Stamp stamp);
  task<Result<Bytes>> read(s3client::Range range);
  task<Result<Bytes>> read_next(std::shared_ptr<s3client::Range> rest);
  s3client::Source source_of(s3client::Range range);
  task<Result<std::string>> md5_of(s3client::Range range);

  const Needs needs_;
  const Item& item_;
  const Rule& rule_;
  Stamp stamp_;
  // S3 cannot change a version's metadata, so after a Swift POST it is sent again with this appended to its stamp. Ascending.
  std::string revision_;
  const s3client::ObjectName name_;
  std::unique_ptr<Content> content_;
  std::optional<Error> own_error_;  // one that is not the target's
};

}  // namespace gabion::replication
