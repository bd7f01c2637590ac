// Folders has a Worker for each synced folder and answers requests about them. The process must hold the state lock. For one
// thread, which never waits for a server.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "client/sync/app/progress.h"
#include "client/sync/app/worker.h"

namespace gabion::sync::app {

class Folders {
 public:
  // There are no workers before the first reload. `profile` must outlive it.
  Folders(const Profile& profile, bool is_daemon, std::function<void()> wake, bool mounts = false);
  ~Folders();

  void answer(const Request& request, Reply reply);
  // Likewise, and waits for the response.
  Response await(const Request& request);
  // Replaces the workers whose settings have changed.
  Result<> reload();
  boost::json::object status();

 private:
  void on_all(const Worker::Action& action, Reply reply);

  RealClock clock_;
  SystemRng rng_;
  remote::Traffic traffic_{clock_};
  Siblings siblings_;
  const Surroundings surroundings_;
  Settings settings_;
  ProgressMeter meter_;
  std::map<std::string, std::unique_ptr<mount::OnDemand>> on_demand_;  // by id; null for a plain folder
  std::vector<std::unique_ptr<Worker>> workers_;
};

// Asks the daemon, or opens the folders in this process if there is none.
Response ask(const Profile& profile, const Request& request);

}  // namespace gabion::sync::app
