// Supervisor runs on every node, and has each backup worked on by one of them (upkeep::Post). A node that reaches the repository
// is preferred, and one that keeps failing to open it lets another one try. Thread-safe. Call stop() before destruction.
#pragma once

#include <atomic>
#include <map>
#include <memory>

#include "common/async.h"
#include "maintenance/backup/work.h"

namespace gabion::gateway::upkeep {
class Claims;
class Post;
}  // namespace gabion::gateway::upkeep

namespace gabion::backup {

class Supervisor {
 public:
  explicit Supervisor(Work work) : work_(std::move(work)) {}

  void add_to(MetricsRegistry& registry);
  // The executor must run one handler at a time.
  void start(const Executor& executor);
  void wake() { woken_->set(); }
  task<void> stop();

 private:
  struct Known {
    Backup backup;
    bool erased = false;
  };

  task<void> watch(Executor executor);
  void measure(const std::vector<Backup>& all);
  task<void> attend(std::shared_ptr<Known> known);
  task<bool> take(const Known& known, gateway::upkeep::Claims& claims, gateway::upkeep::Post& post);
  task<void> hold(const Known& known, gateway::upkeep::Claims& claims, gateway::upkeep::Post& post);
  task<Result<void>> dismantle(Definition definition, gateway::upkeep::Claims& claims);
  Stopping stopping() const;

  const Work work_;
  const std::shared_ptr<std::atomic<bool>> stopping_ = std::make_shared<std::atomic<bool>>(false);
  const std::shared_ptr<Event> woken_ = std::make_shared<Event>();
  Gate gate_;
  std::map<std::string, std::shared_ptr<Known>> known_;  // by id
  Gauge count_, failing_, unreadable_, drill_age_;
  std::atomic<WallMicros> oldest_protected_{0};
};

}  // namespace gabion::backup
