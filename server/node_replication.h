// NodeReplication is a node's remotes and its replication service, which has a thread of its own. Everything handed in outlives
// it.
#pragma once

#include <memory>

#include "common/clock.h"
#include "common/metrics.h"
#include "common/rng.h"

namespace gabion::gateway::objects {
class Layer;
}
namespace gabion::gateway::s3 {
class Replication;
}
namespace gabion::remotes {
class Remotes;
}

namespace gabion::serve {

class Storage;

class NodeReplication {
 public:
  // Adds its parts to the admin API.
  NodeReplication(Storage& storage, const gateway::objects::Layer& layer, Clock& clock, Rng& rng, MetricsRegistry& registry);
  ~NodeReplication();

  remotes::Remotes& remotes();
  gateway::s3::Replication& for_s3();
  void start();
  void stop();  // blocks

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
  bool started_ = false;
};

}  // namespace gabion::serve
