#include "server/admin/health/rollback_health.h"

#include <fmt/format.h>

#include "common/exact_date.h"
#include "metadata/rollback.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

task<Result<void>> RollbackHealth::report(Context ctx, ClusterView& view) {
  CO_TRY(const metadata::Rollback last, co_await metadata::last_rollback(metadata_, ctx));
  if (last.noticed_us() == 0 || last.acknowledged()) co_return Result<void>();
  view.reported.push_back(
      {Health::warn, "ROLLED_BACK",
       fmt::format("the cluster was rolled back, as {} shows: the changes from {} until at least {} are missing", last.witness(),
                   last.from_us() == 0 ? "an unknown time" : exact_date(last.from_us()), exact_date(last.until_us())),
       "restore them from a backup, and check that access which was revoked then is still revoked; then: "
       "gabion admin health acknowledge ROLLED_BACK"});
  co_return Result<void>();
}

task<Result<bool>> RollbackHealth::acknowledge(Context ctx, std::string code) {
  if (code != "ROLLED_BACK") co_return false;
  co_return co_await metadata::acknowledge_rollback(metadata_, ctx);
}

}  // namespace gabion::serve
