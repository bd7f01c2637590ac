// NodeNotices assembles this node's alarms and notices. Everything it is given must outlive it.
#pragma once

#include <boost/json/object.hpp>
#include <memory>

#include "gateway/iam_api/call.h"
#include "gateway/objects/layer.h"
#include "server/config/config.h"
#include "server/notices/announcer.h"
#include "server/notices/mailbox.h"
#include "server/process/services.h"

namespace gabion::remotes {
class Places;
}

namespace gabion::serve {

class Storage;

// The node's queue, and its report that it has no quorum. It exists before the storage, because the node may have none at its
// start. The executor outlives it.
class OutageAlarm {
 public:
  OutageAlarm(const Config& config, const Executor& executor, Clock& clock, Rng& rng)
      : courier(clock, rng, config),
        queue(executor, clock),
        announcer(courier, queue, SendQueue::Source::outage, clock),
        config_(config),
        executor_(executor),
        clock_(clock) {}
  ~OutageAlarm() { block_on(executor_, stop()); }

  // For QuorumWaiting. Blocks.
  void report_waiting(Storage& storage, const std::string& reason);
  task<void> stop();

  Courier courier;
  SendQueue queue;
  Announcer announcer;

 private:
  const Config& config_;
  const Executor executor_;
  Clock& clock_;
  bool is_configured_ = false;
};

class NodeNotices {
 public:
  struct Needs {
    const Config& config;
    Storage& storage;
    OutageAlarm& outage;
    Mailbox& mailbox;
    const gateway::iam::api::Backend& people;
    const gateway::objects::Layer& layer;
    remotes::Places& places;  // not all of its sources are there yet
  };
  explicit NodeNotices(Needs needs);
  ~NodeNotices();

  void add_to(Services& services, const Executor& executor);

  // For Console::Options::health: {"health": "ok", "warn", "error" or "unknown", "codes": [...]}.
  task<boost::json::object> health(Context ctx);

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::serve
