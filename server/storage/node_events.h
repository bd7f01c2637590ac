// NodeEvents is what of a node tells events: a Notifier for each target that the configuration names, with a thread that does
// the sending. Everything handed in outlives it.
#pragma once

#include <memory>
#include <vector>

#include "common/curl/client.h"
#include "common/ids.h"
#include "common/stop_flag.h"
#include "gateway/brokers/publisher.h"
#include "gateway/upkeep/notifier.h"
#include "server/admin/admin_part.h"
#include "server/config/config.h"
#include "server/config/event_targets.h"
#include "server/config/threads.h"
#include "server/process/services.h"

namespace gabion::serve {

class NodeEvents {
 public:
  // Blocks.
  static Result<std::unique_ptr<NodeEvents>> open(const Config& config, NodeId self, const OpaqueIds& version_ids,
                                                  metadata::Metadata& metadata, Clock& clock, MetricsRegistry& registry,
                                                  gateway::usage::Meter& meter);
  void add_to(Services& services);
  AdminPart& health() { return *health_; }

 private:
  struct Receiver {
    EventTarget target;
    std::string authorization;
    std::optional<gateway::brokers::Publisher> publisher;
    std::unique_ptr<gateway::upkeep::Notifier> notifier;
  };
  NodeEvents() = default;
  task<Result<void>> send(const Receiver& webhook, std::string message);

  StopFlag stopping_;
  std::unique_ptr<AdminPart> health_;
  std::unique_ptr<curl::Client> client_;
  std::vector<std::unique_ptr<Receiver>> receivers_;
  std::unique_ptr<IoThread> sender_;  // nullptr: there is nobody to tell
};

}  // namespace gabion::serve
