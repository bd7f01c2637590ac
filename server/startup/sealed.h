// Seal is what a node is before it has its master key: nothing of it runs but its ports, which say so. Health checks are
// answered, clients get 503 with the reason, and the admin port takes the key from whoever has the root credentials: `gabion
// admin unseal`.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "common/crypto/master_keys.h"
#include "common/task.h"
#include "server/startup/early_ports.h"
#include "server/keys/master_key.h"

namespace gabion::serve {

// Everything that is given outlives it.
class Seal {
 public:
  using Options = EarlyPorts::Options;
  explicit Seal(Options options);

  using Keys = std::vector<SecretKey>;
  // Blocks until an operator gives keys that `accept` takes, or `attempt` finds them, which is made again every few seconds
  // (nullptr: there is nothing to try). An error: the ports are not to be had.
  Result<Keys> wait(const RootCredentials& root, std::string reason, std::function<Result<void>(const Keys&)> accept,
                    std::function<task<Result<Keys>>()> attempt = nullptr);

 private:
  Options options_;
  std::atomic<bool> sealed_{false};
};

}  // namespace gabion::serve
