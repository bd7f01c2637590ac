// The part of the admin API that is about backups, /admin/v1/backups..., and their entries in health and receipts. Requests that
// need the repository go on to a node that reaches it. Thread-safe; everything that it is given outlives it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "server/admin/admin_api.h"
#include "server/admin/admin_part.h"

namespace gabion::backup {
class Backups;
}
namespace gabion::gateway::data {
class KeyStore;
}
namespace gabion::gateway::iam {
class Accounts;
class CredentialSource;
}  // namespace gabion::gateway::iam
namespace gabion::metadata {
class Metadata;
}

namespace gabion::serve {

class BackupsApi final : public AdminPart {
 public:
  struct Needs {
    backup::Backups& backups;
    metadata::Metadata& metadata;
    gateway::data::KeyStore& keys;
    gateway::iam::Accounts& accounts;
    const gateway::iam::CredentialSource& tenants;
    Clock& clock;
    NodeId self{};
    AskNode ask;
    Duration interval{};              // between two flushes
    std::vector<std::string> drives;  // of this node
    std::function<void()> changed;    // an operator has asked for something
  };
  explicit BackupsApi(Needs needs) : needs_(std::move(needs)) {}

  AdminRoutes routes() override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;
  task<Result<void>> add_to_receipt(Context ctx, const gateway::data::Destruction& what, boost::json::object& receipt) override;
  task<Result<void>> reseal(Context ctx) override;

 private:
  const Needs needs_;
};

}  // namespace gabion::serve
