// The routes of `gabion admin ldap`, `user invite`, `user reset` and `policy test`, and LDAP_NOT_SYNCED. The backend must outlive
// it.
#pragma once

#include <vector>

#include "server/admin/admin_part.h"

namespace gabion::gateway::iam::api {
struct Backend;
}

namespace gabion::serve {

struct AdminOperation;

class PeopleApi final : public AdminPart {
 public:
  explicit PeopleApi(const gateway::iam::api::Backend& backend) : backend_(backend) {}

  static std::vector<AdminOperation> operations();
  bool serves(std::string_view path) const override;
  task<Result<boost::json::object>> answer(Context ctx, std::string method, std::string path, boost::json::object body) override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;

 private:
  const gateway::iam::api::Backend& backend_;
};

}  // namespace gabion::serve
