// NodeImport is a node's part in imports: their routes, and a thread of low priority that carries them out while this node holds
// the post. Everything handed in outlives it.
#pragma once

#include <memory>

#include "common/clock.h"
#include "common/rng.h"
#include "server/process/services.h"

namespace gabion::gateway::objects {
class Layer;
}
namespace gabion::gateway::s3 {
struct Options;
}
namespace gabion::remotes {
class Remotes;
}

namespace gabion::serve {

class Storage;

class NodeImport {
 public:
  struct ImportNeeds {
    Storage& storage;
    remotes::Remotes& remotes;
    const gateway::s3::Options& s3_options;
    const gateway::objects::Layer& layer;
    Clock& clock;
    Rng& rng;
  };
  explicit NodeImport(const ImportNeeds& needs);
  ~NodeImport();

  void add_to(Services& services);

 private:
  struct Parts;
  const std::unique_ptr<Parts> parts_;
};

}  // namespace gabion::serve
