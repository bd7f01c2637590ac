// Balancer commits what plan_ranges() decides, while this node leads group 0. The splitter and the groups' leaders carry it out.
// When there is nothing to commit, it runs the merger.
// Thread-safe. Everything in the options outlives it; stop() before destruction.
#pragma once

#include <functional>
#include <vector>

#include "common/async.h"
#include "common/stop_flag.h"
#include "metadata/cluster/merger.h"
#include "metadata/cluster/registry.h"
#include "metadata/metadata.h"

namespace gabion::metadata::cluster {

struct BalancerOptions {
  Metadata* metadata = nullptr;
  std::function<bool()> leads;                     // group 0. Thread-safe
  std::function<std::vector<NodeStatus>()> nodes;  // Controller::nodes()
  Clock* clock = nullptr;
};

class Balancer {
 public:
  explicit Balancer(BalancerOptions options) : options_(std::move(options)), merger_(*options_.metadata, *options_.clock) {}

  void start(const Executor& executor) { spawn(executor, gate_, "range balancer", run()); }
  void wake() { stopping_.wake(); }  // the state has changed
  task<void> stop() {
    stopping_.set();
    return gate_.close();
  }

 private:
  task<void> run();
  task<Result<bool>> look();  // whether a split, a move or a merge is under way

  const BalancerOptions options_;
  Merger merger_;
  Gate gate_;
  StopFlag stopping_;
};

}  // namespace gabion::metadata::cluster
