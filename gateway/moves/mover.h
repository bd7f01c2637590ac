// Mover runs moves between disks. It records each in the metadata first, and renews the record while it works. Every gateway
// continues moves whose records are no longer renewed. See docs/design/disks.md. Thread-safe. Everything that it is given must
// outlive it, and references must outlive the tasks.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "common/periodic.h"
#include "gateway/moves/plan.h"
#include "gateway/moves/tree_move.h"
#include "gateway/usage/books.h"

namespace gabion::gateway::moves {

inline constexpr s3::ErrorCode kMoveRunning{"MoveRunning", 423, "This move is in progress. The server will finish it."};

// The source is Call::bucket.
struct Order {
  Order() = default;

  std::vector<Item> items;
  std::string disk, folder;  // the destination's name, and a node of it
};

// At stop(), moves that are running end at their next step, and are continued later.
class Mover final : public Periodic {
 public:
  Mover(const objects::Layer& layer, metadata::Metadata& metadata, data::DataStore& data);

  task<Outcome<Plan>> preview(const objects::Call& call, const Order& order, Inspector inspect) const;
  // Goes on when the client has gone. After a failure other than kMoveRunning or a transient one, nothing was changed.
  task<Outcome<Leftovers>> move(const objects::Call& call, const Order& order);

  // The caller's moves out of Call::bucket that are running or have left something behind, by their ids.
  task<Outcome<std::map<std::string, Record>>> list(const objects::Call& call);
  // Forgets one of the latter.
  task<Outcome<>> dismiss(const objects::Call& call, std::string id);

 private:
  class Lease;

  Context step_context() const;
  task<Result<Record>> read(std::string page);
  task<Result<std::vector<std::string>>> pages_below(std::string prefix);
  task<Result<void>> erase(std::string page);
  task<Outcome<Leftovers>> run(const Job& job, Lease& lease);
  task<Result<void>> finish(Lease& lease, Record record, const Leftovers& leftovers);
  task<Result<void>> resume(std::string page, std::uint64_t sequence);
  task<Result<void>> resume_abandoned();
  task<Result<void>> erase_old_reports();
  task<Result<void>> step(Context ctx) override;

  const objects::Layer& layer_;
  usage::Books books_;
  // These two belong to the background task.
  std::map<std::string, std::uint64_t> seen_;  // the sequences of the running moves in the cycle before
  std::uint64_t cycles_ = 0;
};

Remainder remainder_of(const Leftovers& leftovers);

}  // namespace gabion::gateway::moves
