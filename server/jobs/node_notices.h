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

// Reports that the node has no quorum. It exists before the storage, because the node may have none at its start.
class OutageAlarm {
 public:
  OutageAlarm(const Config& config, Clock& clock, Rng& rng)
      : courier(clock, rng, config.web_url), announcer(courier, clock), config_(config), clock_(clock) {}

  // For QuorumWaiting. Blocks.
  void report_waiting(const Executor& executor, Storage& storage, const std::string& reason);

  Courier courier;
  Announcer announcer;

 private:
  const Config& config_;
  Clock& clock_;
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
