// Puts a disk or a folder back to a moment. A rewind only moves nodes and adds versions and delete markers, so a second one can
// undo it. It is not atomic: if it is interrupted, the same request finishes it. References must outlive the tasks.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "gateway/files/files.h"
#include "gateway/files/rewind_plan.h"
#include "gateway/objects/deny_rules.h"

namespace gabion::gateway::files {

// Bounds the memory of all rewinds of a node together, at about 400 bytes for each changed file or folder. Thread-safe.
class RewindBudget {
 public:
  static constexpr std::size_t kNodesMax = 1'000'000;
  std::atomic<std::size_t> nodes{0};
};

struct RewindOptions {
  RewindOptions() = default;

  objects::NodeRef folder;
  std::string cursor;          // of the moment
  bool preview = false;        // nothing is changed
  objects::DenyRules denials;  // nothing is taken out from under them
};

struct RewindReport {
  RewindReport() = default;

  static constexpr std::size_t kListedMax = 1000;
  struct Change {
    RewindPlan::Action action = RewindPlan::Action::restore;
    bool is_folder = false;
    std::string path;  // as it was at the moment, or, of what is removed, as it is now
    std::string from;  // of what moves: as it is now
  };

  std::uint64_t total = 0, failed = 0;
  std::vector<Change> changes;                            // the first of them
  std::vector<std::pair<std::string, Failure>> failures;  // likewise, by path
  std::string undo;                                       // the cursor of the moment before the rewind
};

task<Outcome<RewindReport>> rewind(const Layer& layer, const Call& call, RewindBudget& budget, const RewindOptions& options);

}  // namespace gabion::gateway::files
