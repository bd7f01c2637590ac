// Checks a move before anything is changed. References must outlive the tasks.
#pragma once

#include "gateway/moves/job.h"

namespace gabion::gateway::moves {

struct Plan {
  Plan() = default;

  std::uint64_t files = 0, folders = 0;
  std::uint64_t versions = 0, bytes = 0;  // that will be copied, with the current ones
  std::uint64_t versions_left = 0;        // that the caller may not read
  bool erases = true;                     // see Record
};

// Sees each file and folder that would move.
using Inspector = std::function<void(const Entry& entry)>;

// Completes the job's record. Fails with the first name, right or lock that is in the way.
task<Outcome<Plan>> make_plan(Job& job, Inspector inspect);
// kQuotaExceeded unless everything fits.
task<Outcome<>> check_room(const Job& job, const Plan& plan);

}  // namespace gabion::gateway::moves
