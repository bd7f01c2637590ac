// Carries out a planned move, or what an earlier run has left of it. References must outlive the task.
#pragma once

#include "gateway/moves/job.h"

namespace gabion::gateway::moves {

// The files and folders that could not be moved, and stay in the source.
struct Leftovers {
  Leftovers() = default;

  std::uint64_t count = 0;
  std::string path;  // of the first
  std::optional<Failure> reason;
};

// Fails only with what is transient.
task<Outcome<Leftovers>> move_items(const Job& job);

}  // namespace gabion::gateway::moves
