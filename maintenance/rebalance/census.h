// The census says how many bytes are stored with which erasure profile. Each manifest keeps the profile that it was written with,
// so this takes a scan of all manifests. The leader of group 0 scans in the background and stores the result in a record, which
// survives restarts and leader changes.
//
// New blocks get the current profile of their class. So while the classes stay the same, the record and the classes together
// cover everything that is stored. The leader scans again when the classes or the ring change, when writers no longer use an
// older ring, after a re-encoding job, while underprotected data exists, and once a day.
//
// When the census finds underprotected data or wasteful copies (coding.h), the leader starts a re-encoding job.
#pragma once

#include <functional>
#include <optional>

#include "common/metrics.h"
#include "common/periodic.h"
#include "maintenance/blocks/coding.h"
#include "maintenance/health/health_records.h"

namespace gabion::gateway::data {

// Whether a wrapped data key is under a destroyed key. Such data is garbage and is not counted.
using KeyDestroyed = std::function<bool(std::string_view)>;

// Scans the manifests of all groups. Calls `may_continue` after each page that has manifests; cancelled when that returns false.
task<Result<CensusRecord>> take_census(metadata::Metadata& metadata, Context ctx, metadata::ClusterState state,
                                       KeyDestroyed destroyed, std::function<bool(std::size_t manifests)> may_continue);

// Together with the classes of the state, the census covers everything that is stored.
bool census_covers(const CensusRecord& census, const metadata::ClusterState& state);
// It covers everything, and nothing has happened since that would change it.
bool census_is_current(const CensusRecord& census, const metadata::ClusterState& state);

Coding coding_of(const CensusEntry& entry);
// The profile of new blocks of a class. A class that does not exist is treated as STANDARD.
erasure::Profile class_profile(const metadata::ClusterState& state, std::string_view storage_class);
Result<std::uint64_t> underprotected_bytes(const CensusRecord& census, const metadata::ClusterState& state);

// Keeps the record up to date while this node leads. Thread-safe. The references outlive it; call stop() before destruction.
class CensusTaker final : public Periodic {
 public:
  struct CensusOptions {
    std::function<bool()> leads;
    KeyDestroyed destroyed;
  };
  CensusTaker(metadata::Metadata& metadata, metadata::RecordFollower& records, Clock& clock, CensusOptions options);

  void add_to(MetricsRegistry& registry) const;

 private:
  task<Result<void>> step(Context ctx) override;
  void elsewhere() override { underprotected_ = 0; }
  task<Result<void>> keep_current(Context ctx);
  task<Result<CensusRecord>> scan(Context ctx, metadata::ClusterState state);
  task<Result<void>> start_reencoding(Context ctx, metadata::ClusterState state);

  metadata::Metadata& metadata_;
  metadata::RecordFollower& records_;
  Clock& clock_;
  const CensusOptions options_;
  std::atomic<std::uint64_t> underprotected_{0};
  // Used by step() alone.
  TimePoint rested_ = TimePoint::min();  // the earliest time of a scan that only follows progress, or repeats a failed one
  bool failing_ = false;
};

}  // namespace gabion::gateway::data
