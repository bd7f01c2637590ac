// NodeReplication is a node's remotes, places and replication service, which have a thread of their own. Everything handed in
// outlives it.
#pragma once

#include <memory>

#include "common/clock.h"
#include "common/metrics.h"
#include "common/rng.h"
#include "server/process/services.h"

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
struct Config;

class NodeReplication {
 public:
  // Adds its parts to the admin API.
  NodeReplication(const Config& config, Storage& storage, const gateway::objects::Layer& layer, Clock& clock, Rng& rng,
                  MetricsRegistry& registry);
  ~NodeReplication();

  remotes::Remotes& remotes();
  gateway::s3::Replication& for_s3();
  void add_to(Services& services);

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::serve
