// Bookkeeper keeps the books of usage at one node. Every few seconds it writes down what this gateway has counted: a power
// cut loses no more than that, and nothing that was settled. Where `leads` says so, it also takes stock at the beginning of
// each hour; should two do so, the first one counts. An hour that nobody took stock at, because the cluster or a part of it was
// down, gets its share from the pages around it (stock_sums.h).
//
// A clock that is wrong closes nothing: stock is taken of the present hour alone, and each hour has a page of its own.
// start() once everything works; stop() when no request is under way any more, and while the metadata still works.
#pragma once

#include <functional>
#include <mutex>

#include "common/periodic.h"
#include "common/ids.h"
#include "gateway/usage/meter.h"
#include "gateway/usage/traffic_book.h"

namespace gabion::gateway::usage {

class Bookkeeper final : public Periodic {
 public:
  struct Options {
    Options() = default;
    metadata::Metadata* metadata = nullptr;
    data::DataStore* data = nullptr;
    Meter* meter = nullptr;       // of this gateway
    Clock* clock = nullptr;
    std::string source;           // names this run of this node
    NodeId node{};
    std::function<bool()> leads;  // one node of the cluster
    Duration interval = std::chrono::seconds(5);
  };
  explicit Bookkeeper(Options options);

  Books& books() { return books_; }

  task<void> stop() override;
  // What start() does every few seconds.
  task<Result<void>> run_once(Context ctx);
  // Writes down all that was counted before the call; what cannot be stays in the meter for the next time. For any number of
  // tasks on any threads: those that come during one writing share the next.
  task<void> settle();

 private:
  struct Waiter {
    Event woken;
    std::optional<Result<void>> written;  // nullopt when it is woken: it is to write, for all that wait
  };
  task<Result<void>> write_traffic(Context ctx);
  task<Result<void>> step(Context ctx) override;
  task<Result<void>> take_stock_once(Context ctx);
  task<StockPage> stock_before(Context ctx, std::uint64_t hour);

  const Options options_;
  Books books_;
  TrafficBook traffic_;            // for the task that is writing
  std::uint64_t stock_taken_ = 0;  // the hour
  WallMicros settled_month_ = 0;   // that this node has noted
  StockPage last_stock_;           // that this node has written or left out
  std::mutex mutex_;
  // Guarded by mutex_.
  std::vector<std::shared_ptr<Waiter>> waiting_;
  bool writing_ = false;
};

}  // namespace gabion::gateway::usage
