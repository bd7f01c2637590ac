// AlarmSetup has the cluster's settings for alarms and notices. It remembers those that it read last, so that a node can report
// the loss of the quorum. Thread-safe; what it is given outlives it.
#pragma once

#include <functional>
#include <mutex>
#include <string>

#include "common/crypto/master_keys.h"
#include "maintenance/remotes/holds.h"
#include "metadata/record_follower.h"
#include "server/notices/notices.pb.h"

namespace gabion::serve {

struct Config;

// The settings in the copy that a node keeps on its drives. None if the node may be a clone. Blocks.
AlarmSettings open_kept_settings(const std::string& kept, const MasterKeys& master, const Config& config);

class AlarmSetup {
 public:
  struct Needs {
    const Config& config;
    metadata::Metadata& metadata;
    MasterKeys master;
    Rng& rng;
    remotes::Holds& holds;
    std::function<task<void>(std::string)> keep;  // stores the node's copy
  };
  struct Stored {
    AlarmSettings settings;
    std::string held_because;  // not empty: nothing may be sent
  };
  using Edit = std::function<Result<void>(AlarmSettings&)>;

  AlarmSetup(Needs needs, AlarmSettings kept) : needs_(std::move(needs)), in_force_(std::move(kept)) {}

  // As of the last read(). None while nothing may be sent.
  AlarmSettings in_force() const;
  task<Result<Stored>> read(Context ctx);
  task<Result<void>> change(Context ctx, Edit edit);
  // For Places: one, while anything is set up.
  task<Result<std::vector<remotes::Place>>> places(Context ctx);

 private:
  struct Record {
    AlarmSettings settings;
    SealedAlarmSettings stored;
    std::uint64_t revision = 0;
  };
  task<Result<Record>> read_record(Context ctx);

  const Needs needs_;
  metadata::RecordFollower& records_ = needs_.metadata.follower();
  mutable std::mutex mutex_;  // guards the rest
  AlarmSettings in_force_;
  std::optional<std::string> kept_;  // the sealed settings in the node's copy
};

}  // namespace gabion::serve
