// Running knows which COPY, MOVE and DELETE requests this gateway is working on. They go on after their client has timed out, and
// a repetition must not work on the same folders meanwhile. Thread-safe. It must outlive its claims.
#pragma once

#include <memory>
#include <mutex>
#include <set>
#include <string>

#include "gateway/webdav/request.h"

namespace gabion::gateway::webdav {

class Running {
 public:
  using Claim = std::shared_ptr<const void>;  // the request counts as running while this lives

  // kStillRunning if the same caller has sent the same request before, and that has not ended.
  Outcome<Claim> claim(const Request& request);

 private:
  std::mutex mutex_;
  std::set<std::string> requests_;  // guarded by mutex_
};

}  // namespace gabion::gateway::webdav
