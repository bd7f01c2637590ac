// The routes of `gabion admin import`, and what imports add to the cluster's health. What it is given outlives it.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "server/admin/admin_part.h"

namespace gabion::gateway::iam {
class Accounts;
}
namespace gabion::importer {
class Imports;
}

namespace gabion::serve {

class ImportsApi final : public AdminPart {
 public:
  // When a service account of a MinIO expires; 0: never.
  using KeyExpiry = std::function<task<Result<WallMicros>>(Context ctx, std::string remote, std::string key)>;

  ImportsApi(importer::Imports& imports, gateway::iam::Accounts& accounts, KeyExpiry key_expiry)
      : imports_(imports), accounts_(accounts), key_expiry_(std::move(key_expiry)) {}

  AdminRoutes routes() override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;

 private:
  importer::Imports& imports_;
  gateway::iam::Accounts& accounts_;
  const KeyExpiry key_expiry_;
};

}  // namespace gabion::serve
