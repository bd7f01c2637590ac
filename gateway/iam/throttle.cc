#include "gateway/iam/throttle.h"

#include "common/crypto/digest.h"
#include "common/text.h"

namespace gabion::gateway::iam {
namespace {

std::string throttle_key(std::string_view peer, std::string_view user) {
  return sha256(as_bytes(std::string(peer.substr(0, peer.rfind(':'))) + ' ' + to_lower(user)));
}

}  // namespace

bool SignInThrottle::is_blocked(std::string_view peer, std::string_view user) {
  const std::string key = throttle_key(peer, user);
  const std::lock_guard lock(mutex_);
  const auto found = failures_.find(key);
  return found != failures_.end() && found->second.count >= kFailuresMax && clock_.now() - found->second.last < kPause;
}

void SignInThrottle::note_failure(std::string_view peer, std::string_view user, std::string_view secret) {
  const std::string key = throttle_key(peer, user), secret_hash = sha256(as_bytes(secret));
  const std::lock_guard lock(mutex_);
  if (failures_.size() >= kEntriesMax) evict();
  Failures& failures = failures_[key];
  if (clock_.now() - failures.last >= kPause) failures = Failures();
  if (failures.last_secret_hash != secret_hash) ++failures.count;
  failures.last_secret_hash = secret_hash;
  failures.last = clock_.now();
}

void SignInThrottle::note_success(std::string_view peer, std::string_view user) {
  const std::string key = throttle_key(peer, user);
  const std::lock_guard lock(mutex_);
  failures_.erase(key);
}

// Frees at least half of the table. Entries with the fewest failures go first, so a flood of names does not lift a block.
void SignInThrottle::evict() {
  const TimePoint now = clock_.now();
  std::erase_if(failures_, [&](const auto& entry) { return now - entry.second.last >= kPause; });
  for (unsigned count = 1; failures_.size() > kEntriesMax / 2; ++count) {
    std::erase_if(failures_, [&](const auto& entry) { return entry.second.count <= count; });
  }
}

}  // namespace gabion::gateway::iam
