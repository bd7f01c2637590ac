// ClusterProbes decides the health probes about the whole cluster. Anybody can send them, so callers share the expensive check.
// Thread-safe; the arguments must outlive it.
#pragma once

#include <atomic>
#include <mutex>
#include <string>

#include "gateway/http/probes.h"

namespace gabion::serve {

class Storage;

class ClusterProbes {
 public:
  ClusterProbes(Storage& storage, Clock& clock) : storage_(storage), clock_(clock) {}

  task<bool> passes(gateway::http::Probe probe);

 private:
  task<bool> may_stop();
  task<bool> ask_leader(std::string node);  // whether that node may stop
  task<bool> has_settled();

  Storage& storage_;
  Clock& clock_;
  std::mutex mutex_;
  std::uint64_t checks_begun_ = 0, checks_ended_ = 0;
  TimePoint next_check_;
  bool may_stop_ = false;  // by the last check
  TimePoint next_settled_check_;
  std::atomic<bool> has_settled_ = false;
};

}  // namespace gabion::serve
