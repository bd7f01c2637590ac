// Conversion encrypts what a node's drives hold from before the node key, and then has the master key and the cluster CA replaced
// that were in plaintext there. It also tells what a stolen drive would reveal. For the background executor.
#pragma once

#include <functional>
#include <optional>

#include "server/admin/admin_api.h"
#include "server/admin/cluster/cluster_documents.h"
#include "server/local/key_keeper.h"

namespace gabion::serve {

class Conversion final : public Periodic {
 public:
  struct Needs {
    NodeBase& node;
    KeyKeeper& keeper;
    std::function<AdminAnswers&()> api;
    std::function<task<Result<void>>(Context)> rotate_master_key;  // conflict: a rotation is under way
  };
  explicit Conversion(Needs needs);

  metadata::cluster::DriveExposure exposure() const;

 private:
  task<Result<void>> step(Context ctx) override;
  std::vector<LocalDrive*> unconverted() const;
  task<Result<void>> convert(std::vector<LocalDrive*> drives);
  task<Result<void>> rotate(Context ctx, std::vector<doc::Node> nodes);

  const Needs needs_;
  NodeBase& node_;
  std::optional<std::uint64_t> plaintext_bytes_;  // absent until the first step with the key
};

}  // namespace gabion::serve
