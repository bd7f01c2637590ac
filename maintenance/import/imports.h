// Imports keeps the orders of operators in group 0, one for each remote, and carries them out on whichever node holds the lease.
// Thread-safe. What it is given outlives it. See docs/design/import.md.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "maintenance/import/job.h"
#include "maintenance/jobs/runner.h"
#include "maintenance/remotes/place.h"
#include "metadata/record_follower.h"

namespace gabion::remotes {
class Remotes;
}

namespace gabion::importer {

inline constexpr std::string_view kOrderRecords = "import/order/";
inline constexpr std::string_view kProgressRecords = "import/progress/";

struct Import {
  Import() = default;
  bool is_busy() const { return progress.serial() != order.serial() || !progress.done(); }  // with the ordered step
  bool has_work() const { return is_busy() || order.follow_seconds() != 0; }
  bool is_finished() const { return order.was_finished() || (order.step() == STEP_FINISH && !is_busy()); }

  Order order;
  Progress progress;  // empty until a node has begun
  std::uint64_t order_revision = 0, progress_revision = 0;
};

std::vector<remotes::Place> places_of(const Order& order);

class Imports {
 public:
  Imports(Services services, remotes::Remotes& remotes, std::uint32_t node);

  jobs::JobRunner& runner() { return runner_; }

  task<Result<std::vector<Import>>> list(Context ctx);  // by remote
  task<Result<Import>> find(Context ctx, std::string remote);
  // Takes remote, tenant, buckets and follow_seconds. An import of the remote that is not finished gets these buckets as well.
  task<Result<Import>> begin(Context ctx, Order wanted);
  // Takes remote, step, reads_content and skips_attributes.
  task<Result<Import>> order_step(Context ctx, Order wanted);
  // Replaces Order.accounts_note, without a new pass.
  task<Result<void>> note_accounts(Context ctx, std::string remote, std::string text);
  // Forgets the import. What it has copied stays.
  task<Result<Import>> cancel(Context ctx, std::string remote);
  metadata::RecordFollower& records() { return records_; }  // for import_account()

 private:
  class Worker;

  task<Result<void>> check_source(Context ctx, const Order& order);
  task<Result<Import>> write(Context ctx, Import import);
  task<Result<jobs::JobRunner::Names>> list_work(Context ctx);
  void wake();

  const Services services_;
  remotes::Remotes& remotes_;
  const std::uint32_t node_;
  metadata::RecordFollower& records_;
  std::atomic<bool> changed_{false};  // an order or a progress has, so the worker ends its pause
  jobs::JobRunner runner_;
};

}  // namespace gabion::importer
