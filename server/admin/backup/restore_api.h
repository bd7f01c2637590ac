// The part of the admin API for restores and drills: /admin/v1/restores. Thread-safe; what it is made from must outlive it.
#pragma once

#include "common/crypto/opaque_ids.h"
#include "server/admin/admin_api.h"
#include "server/admin/admin_part.h"

namespace gabion::backup::restore {
class Restores;
}

namespace gabion::serve {

class RestoreApi final : public AdminPart {
 public:
  RestoreApi(backup::restore::Restores& restores, AskNode ask, OpaqueIds version_ids)
      : restores_(restores), ask_(std::move(ask)), version_ids_(std::move(version_ids)) {}

  AdminRoutes routes() override;
  task<Result<void>> report(Context ctx, ClusterView& view) override;
  task<Result<bool>> acknowledge(Context ctx, std::string code) override;
  task<Result<void>> reseal(Context ctx) override;

 private:
  backup::restore::Restores& restores_;
  const AskNode ask_;
  const OpaqueIds version_ids_;
};

}  // namespace gabion::serve
