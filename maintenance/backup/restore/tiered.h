// A recovery loads the versions of remote classes last, in PHASE_TIERED. They pass through the drives, from where the class's
// worker uploads them. Staging admits them in batches, so that they never fill the drives. For one task; what it is given
// outlives it.
#pragma once

#include <vector>

#include "maintenance/backup/repository/reader.h"
#include "maintenance/backup/restore/source.h"
#include "maintenance/backup/restore/window.h"
#include "metadata/tiering.pb.h"

namespace gabion::backup::restore {

// Whether the job visits the bucket again in PHASE_TIERED.
bool has_tiered(const Job& job, const SourceBucket& bucket);
// Of all versions of one key, leaves those that the phase loads. History must never be current, so it waits if the current
// version does.
void keep_for_phase(Phase phase, std::vector<repository::Entry>& entries);

class Staging {
 public:
  Staging(const Services& services, Tracker& tracker, const Source& source, Window& window)
      : services_(services), tracker_(tracker), source_(source), window_(window) {}

  // Waits until the version may be loaded. Returns its tier, or 0 if it stays on the drives.
  task<Result<std::uint64_t>> admit(const metadata::Version& version);

 private:
  task<Result<void>> wait_for_class(const std::string& name);
  task<Result<void>> begin_batch(std::uint64_t tier, const metadata::Version& first);
  task<Result<metadata::TierTotal>> read_queue(std::uint64_t tier) const;
  task<Result<void>> pause(std::string problem);

  const Services& services_;
  Tracker& tracker_;
  const Source& source_;
  Window& window_;
  std::uint64_t batch_left_ = 0;  // bytes
  TimePoint next_batch_ = TimePoint::min();
};

}  // namespace gabion::backup::restore
