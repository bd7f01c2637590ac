// AlarmBook decides which changes of the cluster's health are worth a message. Pure.
//
// * Problems are told apart by a key: the code and the subject. DRIVE_OUT is a worse DRIVE_DOWN; NODE_OUT is no news.
// * A problem is reported when it has lasted for the delay, and again when it becomes an error or affects more parts.
// * A warning that ends by itself is reported only after 20 times the delay.
// * An error is repeated daily.
// * A problem ends when it has been gone for the delay. After each relapse within a day, that takes four times as long.
// * Nodes that stop or return one after another share a message. DOMAIN_DOWN is only its heading, and has no alarm of its own.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "common/clock.h"
#include "server/admin/cluster_view.h"
#include "server/notices/notices.pb.h"

namespace gabion::serve {

struct Observation {
  std::vector<Problem> problems;
  std::vector<std::string> unknown = {};  // codes that begin with one of these cannot be observed now, and so do not end
  bool data_at_risk = false;
  std::string safety = {};
  std::set<std::string> unknown_subjects = {};  // nor do the problems of these
  std::vector<NodeView> nodes = {};
};

// Leaves out what a maintenance window or a node's outage explains.
Observation observe_health(const ClusterView& view);

class AlarmBook {
 public:
  using Alarms = google::protobuf::RepeatedPtrField<Alarm>;

  // Updates `reported`. The message has no items if there is no news.
  AlarmMessage update(Alarms& reported, const Observation& seen, Duration delay, TimePoint now, WallMicros wall);

 private:
  struct Trend {
    bool is_worse = false;
    TimePoint since;
    int delays = 0;  // that it must last; 0: it is not seen at the moment
  };
  // The keys whose change is reported now.
  std::vector<std::string> due_keys(Duration delay, TimePoint now) const;

  std::map<std::string, Trend> trends_;  // of the keys that differ from what was reported
  TimePoint updated_;
};

}  // namespace gabion::serve
