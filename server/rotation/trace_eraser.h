// TraceEraser sees to it that nothing is left of destroyed keys on this node's drives. The log and the tables of the metadata
// still have them, wrapped by the master key, until they are written anew: that is done as soon as the node hears of the
// destruction, and then noted in the key store, for receipts. So it is with the manifests of destroyed objects, which have their
// data keys. A node that was away does it when it is back. Thread-safe, but for start() and stop(). What it is made with outlives
// it.
#pragma once

#include <functional>

#include "common/periodic.h"
#include "gateway/data/keys/keys.h"

namespace gabion::serve {

class TraceEraser final : public Periodic {
 public:
  // Whether this node's part of the metadata has come to a revision. The key store hears of it from the leader, perhaps earlier.
  using HasReached = std::function<bool(std::uint64_t revision)>;
  // Leaves nothing in this node's part of the metadata of records that were erased there before the call, and of these manifests.
  using Rewrite = std::function<task<Result<void>>(std::vector<metadata::ManifestId>)>;
  // How many replicas this node has got from other nodes since it started. Their files may hold what was destroyed earlier, so
  // the node then withdraws its note and erases everything again.
  using Received = std::function<std::uint64_t()>;
  TraceEraser(NodeId self, gateway::data::KeyStore& keys, Clock& clock, HasReached has_reached, Rewrite rewrite,
              Received received);

 private:
  task<Result<void>> step(Context ctx) override;
  // What has gone by `revision` and had not by `clean`.
  task<Result<void>> erase(std::uint64_t clean, std::uint64_t revision);

  const NodeId self_;
  gateway::data::KeyStore& keys_;
  const HasReached has_reached_;
  const Rewrite rewrite_;
  const Received received_;
  std::uint64_t noted_received_ = 0;
};

}  // namespace gabion::serve
