// GraceTimer measures by the monotonic clock how long entries of the GC queue have waited. It is for those whose time lies in the
// future, during or after a jump of the wall clock: a grace period does not depend on the date. Not thread-safe.
#pragma once

#include <map>

#include "common/clock.h"
#include "metadata/metadata.h"

namespace gabion::gateway::data {

class GraceTimer {
 public:
  // Since the first call for this entry. When the timer is full, further entries wait for their turn.
  Duration waited(const metadata::Doomed& entry, TimePoint now) {
    const Key key{entry.manifest(), entry.doomed_us()};
    if (entries_.size() >= kEntriesMax && !entries_.contains(key)) return Duration::zero();
    Seen& seen = entries_.try_emplace(key, Seen{now}).first->second;
    seen.pass = pass_;
    return now - seen.first;
  }

  // Forgets the entries that several passes over the queue have not met.
  void begin_pass() {
    ++pass_;
    std::erase_if(entries_, [this](const auto& entry) { return entry.second.pass + kPassesRemembered < pass_; });
  }

 private:
  static constexpr std::size_t kEntriesMax = 250'000;
  static constexpr std::uint64_t kPassesRemembered = 10;
  using Key = std::pair<metadata::ManifestId, WallMicros>;
  struct Seen {
    TimePoint first;
    std::uint64_t pass = 0;
  };

  std::map<Key, Seen> entries_;
  std::uint64_t pass_ = 0;
};

}  // namespace gabion::gateway::data
