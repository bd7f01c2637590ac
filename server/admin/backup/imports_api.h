// The routes of `gabion admin import`, and what imports add to the cluster's health. What it is given outlives it.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "server/admin/admin_part.h"

namespace gabion::gateway::iam {
class Accounts;
}
namespace gabion::importer {
class Imports;
}

namespace gabion::serve {

struct AdminOperation;

class ImportsApi final : public AdminPart {
 public:
  ImportsApi(importer::Imports& imports, gateway::iam::Accounts& accounts) : imports_(imports), accounts_(accounts) {}

  static std::vector<AdminOperation> operations();
  bool serves(std::string_view path) const override;
  task<Result<boost::json::object>> answer(Context ctx, std::string method, std::string path, boost::json::object body) override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;

 private:
  importer::Imports& imports_;
  gateway::iam::Accounts& accounts_;
};

}  // namespace gabion::serve
