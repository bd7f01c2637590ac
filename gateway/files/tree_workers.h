// TreeWorkers lets a recursive operation work on many entries at once, so that their steps share commits however the files are
// spread over folders. All levels of the recursion have at most kStepsAtOnce workers together. It belongs to the call's task.
#pragma once

#include <functional>

#include "gateway/files/steps.h"

namespace gabion::gateway::files {

class TreeWorkers {
 public:
  using Work = std::function<task<Outcome<>>(std::size_t)>;

  explicit TreeWorkers(const Call& call) : call_(call) {}

  // Awaits `work(i)` for each i below `count`. The work may call run() again. After the first failure at any level, which all
  // levels return, nothing more is started.
  task<Outcome<>> run(std::size_t count, Work work);

 private:
  struct Level;
  task<void> work_on(Level& level);

  const Call& call_;
  std::size_t spare_ = kStepsAtOnce - 1;
  Outcome<> outcome_;
};

}  // namespace gabion::gateway::files
