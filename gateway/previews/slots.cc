#include "gateway/previews/slots.h"

namespace gabion::gateway::previews {

void Slots::Release::operator()(Slots* slots) const {
  const std::lock_guard lock(slots->mutex_);
  slots->line_.give_back(tenant, 1);
  ++slots->free_;
  slots->serve_waiters();
}

void Slots::serve_waiters() {
  for (; free_ > 0 && !line_.empty(); --free_) {
    const std::shared_ptr<Waiter> next = line_.pop();
    line_.take(next->tenant, 1);
    next->is_served = true;
    next->wake->set();
  }
}

bool Slots::enqueue(const std::shared_ptr<Waiter>& waiter) {
  const std::lock_guard lock(mutex_);
  if (line_.waiting(waiter->tenant) >= kWaitingPerTenantMax) return false;
  line_.wait(waiter->tenant, waiter);
  serve_waiters();
  return true;
}

task<Slots::Lease> Slots::acquire(std::uint32_t tenant) {
  const auto waiter = std::make_shared<Waiter>();
  waiter->tenant = tenant;
  if (enqueue(waiter)) co_await clock_.wait(waiter->wake, kTimeout);
  const std::lock_guard lock(mutex_);
  line_.leave(tenant, waiter);
  co_return Lease(waiter->is_served ? this : nullptr, Release{tenant});
}

}  // namespace gabion::gateway::previews
