// The part of the admin API about remotes. Thread-safe; what it is made from outlives it.
#pragma once

#include <vector>

#include "server/admin/admin_part.h"
#include "server/admin/operation.h"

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

  static std::vector<AdminOperation> operations();
  bool serves(std::string_view path) const override;
  task<Result<boost::json::object>> answer(Context ctx, std::string method, std::string path, boost::json::object body) override;
  task<Result<void>> reseal(Context ctx) override;

 private:
  remotes::Remotes& remotes_;
  gateway::iam::CredentialSource& tenants_;
};

}  // namespace gabion::serve
