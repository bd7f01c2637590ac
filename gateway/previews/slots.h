// Slots bounds how many decoders run at once. Tenants take turns. Thread-safe; it must outlive its leases.
#pragma once

#include <memory>
#include <mutex>

#include "common/async.h"
#include "common/context.h"
#include "common/fair_line.h"

namespace gabion::gateway::previews {

class Slots {
 public:
  static constexpr std::size_t kWaitingPerTenantMax = 128;
  static constexpr Duration kTimeout = std::chrono::seconds(30);

  struct Release {
    std::uint32_t tenant = 0;
    void operator()(Slots* slots) const;
  };
  using Lease = std::unique_ptr<Slots, Release>;

  Slots(Clock& clock, std::size_t count) : clock_(clock), free_(count) {}

  // Empty if too many requests of the tenant wait, and after kTimeout.
  task<Lease> acquire(std::uint32_t tenant);

 private:
  struct Waiter {
    std::uint32_t tenant = 0;
    bool is_served = false;
    std::shared_ptr<Event> wake = std::make_shared<Event>();
  };

  bool enqueue(const std::shared_ptr<Waiter>& waiter);
  void serve_waiters();  // with the mutex held

  Clock& clock_;
  std::mutex mutex_;
  std::size_t free_;
  FairLine<Waiter> line_;
};

}  // namespace gabion::gateway::previews
