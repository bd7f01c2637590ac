// The routes of `gabion admin ldap`, `user invite`, `reset`, `bind` and `set`, and `policy test`, and LDAP_NOT_SYNCED and
// OPENID_NOT_CHECKED. The references must outlive it.
#pragma once

#include "server/admin/admin_part.h"

namespace gabion::gateway::iam::api {
struct Backend;
}

namespace gabion::metadata {
class Metadata;
}

namespace gabion::serve {

struct Config;

class PeopleApi final : public AdminPart {
 public:
  PeopleApi(const gateway::iam::api::Backend& backend, metadata::Metadata& metadata, const Config& config)
      : backend_(backend), metadata_(metadata), config_(config) {}

  AdminRoutes routes() override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;

 private:
  const gateway::iam::api::Backend& backend_;
  metadata::Metadata& metadata_;
  const Config& config_;
};

}  // namespace gabion::serve
