// Which versions the rules of a bucket send to which destination. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"
#include "gateway/upkeep/replication.pb.h"
#include "maintenance/replication/progress.pb.h"
#include "metadata/records.pb.h"

namespace gabion::replication {

using Rule = gateway::upkeep::ReplicationRule;

// The enabled rules that have one destination.
struct Route {
  Route() = default;
  // The rule that decides about the version; nullptr if none sends it. Whether it is a replica is not considered.
  const Rule* select(std::string_view key, const metadata::Version& version) const;
  std::string destination() const { return remote + ":" + target; }

  std::string remote, target;
  std::vector<Rule> rules;  // the highest priority first
  std::string fingerprint;  // of what they select
};

std::vector<Route> routes_of(const gateway::upkeep::ReplicationRules& rules);

// It is encrypted with a key that only its client has, so it cannot be replicated.
bool needs_customer_key(const metadata::Version& version);

inline std::string destination_of(const Progress& progress) { return progress.remote() + ":" + progress.target(); }
// The age of the oldest change that is pending.
std::uint64_t lag_seconds(const Progress& progress, WallMicros now);
std::uint64_t failed_count(const Progress& progress);

enum class Status { completed, pending, failed };  // ascending: the worst of several destinations counts
// Of a version that the route selects. `passed`: Progress.cursor is beyond it.
Status status_of(const Route& route, const Progress& progress, std::string_view key, const metadata::Version& version,
                 bool passed);

}  // namespace gabion::replication
