// Refusals tells the audit log of what is refused before anybody knows who asks: what is no HTTP, handshakes that fail,
// connections over the limit, requests to a port that takes none. Anybody can cause any number of them, so those alike within a
// second are one record with their number, and of the many kinds that a flood may have a few are told apart. Thread-safe, but
// for start() and stop(); the trail and the clock outlive it.
#pragma once

#include <map>
#include <mutex>
#include <string>

#include "common/async.h"
#include "common/clock.h"
#include "common/stop_flag.h"
#include "gateway/audit/trail.h"

namespace gabion::gateway::audit {

class Refusals {
 public:
  Refusals(Trail& trail, Clock& clock) : trail_(trail), clock_(clock) {}
  void start(const Executor& executor) { spawn(executor, gate_, "refusals", run()); }
  task<void> stop();  // all of them are told

  // Never waits. Of the event these count: type, source, access_key, path, detail, error, status.
  void note(const Event& event);

 private:
  struct Kind {
    std::string type, source, access_key, path, detail, error;
    int status = 0;
    std::uint64_t count = 0;
  };
  task<void> run();
  void tell();

  Trail& trail_;
  Clock& clock_;
  Gate gate_;
  StopFlag stopping_;
  std::mutex mutex_;
  std::map<std::string, Kind> kinds_;  // of this second; guarded by mutex_
};

}  // namespace gabion::gateway::audit
