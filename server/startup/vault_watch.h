// VaultWatch keeps a running node able to start again: it renews the node's Vault token, and each day, and whenever the
// credentials change, it has the wrapped master key decrypted on trial. It works on a thread of its own from construction to
// destruction, which also cancels the requests of `vault`. Thread-safe. The vault and the clock outlive it.
#pragma once

#include <atomic>
#include <mutex>
#include <string>

#include "common/metrics.h"
#include "common/periodic.h"
#include "server/config/threads.h"
#include "server/keys/vault.h"

namespace gabion::serve {

class VaultWatch final : public Periodic {
 public:
  VaultWatch(VaultTransit& vault, Clock& clock);
  ~VaultWatch() override;
  VaultWatch(const VaultWatch&) = delete;
  VaultWatch& operator=(const VaultWatch&) = delete;

  // What the node will need decrypted at its next start.
  void watch(std::string wrapped);
  // The last trial has failed: the node would be sealed if it started now.
  bool failing() const { return failing_; }
  void add_to(MetricsRegistry& registry) const;

 private:
  task<Result<void>> step(Context ctx) override;
  task<void> renew();
  task<void> try_decryption();

  VaultTransit& vault_;
  Clock& clock_;
  std::mutex mutex_;
  std::string wrapped_;  // guarded by mutex_
  std::atomic<bool> failing_{false};
  Gauge token_expires_;

  // On the thread.
  std::string credentials_;
  TimePoint next_renewal_ = TimePoint::min(), next_trial_;
  std::string renewal_problem_;
  Duration renewal_pause_{};
  IoThread thread_{"vault"};
};

}  // namespace gabion::serve
