// The part of the admin API about remotes. Thread-safe; what it is made from outlives it.
#pragma once

#include "server/admin/admin_part.h"

namespace gabion::gateway::iam {
class CredentialSource;
}
namespace gabion::remotes {
class Remotes;
}

namespace gabion::serve {

class RemotesApi final : public AdminPart {
 public:
  RemotesApi(remotes::Remotes& remotes, gateway::iam::CredentialSource& tenants) : remotes_(remotes), tenants_(tenants) {}

  AdminRoutes routes() override;
  task<Result<void>> reseal(Context ctx) override;

 private:
  remotes::Remotes& remotes_;
  gateway::iam::CredentialSource& tenants_;
};

}  // namespace gabion::serve
