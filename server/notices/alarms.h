// Alarms watches the cluster's health. The leader of group 0 reports its problems, and records what it has reported for its
// successor. That needs no lease, so it also works while nothing can be written. If the metadata cannot be read, one node of
// those that reach each other reports that. What it is given outlives it.
#pragma once

#include <mutex>
#include <optional>

#include "server/admin/admin_api.h"
#include "server/notices/alarm_setup.h"
#include "server/notices/announcer.h"

namespace gabion::serve {

// For the announcer of a node that has no quorum, also while it starts.
Observation observe_outage(std::string reason);
// Whether such a node is the one to report it. Not if another node has a quorum: the leader then reports this one. Otherwise
// it is the one that has run the longest, which stays the same while the others start.
task<bool> reports_outage(const AlarmState& outage, const ClusterControl& control, AskNode ask, Clock& clock,
                          std::vector<NodeId> nodes);

class Alarms {
 public:
  struct Needs {
    AlarmSetup& setup;
    Courier& courier;
    SendQueue& queue;
    Announcer& outage;  // may have reported during the node's start
    ClusterControl& control;
    AskNode ask;
    metadata::Metadata& metadata;
    Clock& clock;
  };
  explicit Alarms(Needs needs) : needs_(std::move(needs)) {}

  // One observation, and the heartbeat. For one task at a time, together with submit().
  task<Result<void>> check();
  // Hands the messages to the queue, and records which have been delivered.
  task<void> submit();
  // HEARTBEAT_FAILING. Thread-safe.
  std::vector<Problem> failures() const;

 private:
  Context soon() const;
  task<Result<void>> check_with_quorum();
  task<Result<void>> report_health(AlarmSettings settings);
  task<void> save();
  void set_beat_error(std::string error);
  task<void> beat(AlarmSettings settings);

  const Needs needs_;
  metadata::RecordFollower& records_ = needs_.metadata.follower();
  std::vector<NodeId> nodes_;
  std::optional<Announcer> cluster_;  // while this node leads
  std::string saved_;                 // its state in the record
  TimePoint next_beat_ = TimePoint::min();
  mutable std::mutex mutex_;
  std::string beat_error_;  // guarded by mutex_

  static constexpr const char* kRecord = "notices/alarms";
};

}  // namespace gabion::serve
