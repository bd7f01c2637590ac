// Reports ROLLED_BACK until an operator acknowledges it. What it is given outlives it.
#pragma once

#include "metadata/metadata.h"
#include "server/admin/admin_part.h"

namespace gabion::serve {

class RollbackHealth final : public AdminPart {
 public:
  explicit RollbackHealth(metadata::Metadata& metadata) : metadata_(metadata) {}

  task<Result<void>> report(Context ctx, ClusterView& view) override;
  task<Result<bool>> acknowledge(Context ctx, std::string code) override;

 private:
  metadata::Metadata& metadata_;
};

}  // namespace gabion::serve
