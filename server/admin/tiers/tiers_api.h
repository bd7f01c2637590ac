// The part of the admin API about remote classes, with their health findings. Thread-safe; what it is made from outlives it.
#pragma once

#include "gateway/iam/credentials.h"
#include "maintenance/remotes/remotes.h"
#include "maintenance/tiering/ledger.h"
#include "server/admin/admin_part.h"

namespace gabion::serve {

class TiersApi final : public AdminPart {
 public:
  struct Needs {
    gateway::data::Core& core;
    remotes::Remotes& remotes;
    tiering::Ledger& ledger;
    gateway::iam::CredentialSource& tenants;
  };
  explicit TiersApi(const Needs& needs) : needs_(needs) {}

  AdminRoutes routes() override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;
  task<Result<void>> add_to_receipt(Context ctx, const gateway::data::Destruction&, boost::json::object& receipt) override;
  task<Result<std::vector<remotes::Place>>> places(Context ctx) const;

 private:
  const Needs needs_;
};

}  // namespace gabion::serve
