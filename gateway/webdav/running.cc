#include "gateway/webdav/running.h"

#include <fmt/format.h>

#include <utility>

namespace gabion::gateway::webdav {

Outcome<Running::Claim> Running::claim(const Request& request) {
  // No name contains an empty segment, so "//" separates.
  std::string key = fmt::format("{} {} {}/{}//{}", request.identity->id, request.head.method, request.location.disk,
                                request.location.path, request.destination);
  std::unique_lock lock(mutex_);
  const auto added = requests_.insert(std::move(key));
  lock.unlock();
  if (!added.second) return Failure(kStillRunning);
  return Claim(nullptr, [this, place = added.first](const void*) {
    const std::lock_guard ending(mutex_);
    requests_.erase(place);
  });
}

}  // namespace gabion::gateway::webdav
