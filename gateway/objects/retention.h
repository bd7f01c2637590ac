// The default retention of a bucket with object lock. It is stored as S3's ObjectLockConfiguration XML. Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/clock.h"
#include "gateway/objects/outcome.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::objects {

struct DefaultRetention {
  DefaultRetention() = default;
  metadata::LockMode mode = metadata::LOCK_NONE;  // LOCK_NONE: new versions are not locked
  std::uint32_t days = 0;                         // one of the two is not 0
  std::uint32_t years = 0;                        // of 365 days
  WallMicros until(WallMicros now) const { return now + (std::uint64_t{days} + std::uint64_t{years} * 365) * 86'400'000'000; }
};

Outcome<DefaultRetention> parse_lock_configuration(std::string body);
std::string lock_configuration_xml(const DefaultRetention& retention);

// GOVERNANCE or COMPLIANCE; nullopt for anything else.
std::optional<metadata::LockMode> parse_lock_mode(std::string_view text);
std::string_view lock_mode_name(metadata::LockMode mode);

// InvalidRequest unless the bucket has object lock.
Outcome<> check_lockable(const metadata::Bucket& bucket);
bool is_locked(const metadata::Lock& lock, WallMicros now);
// The content of a symlink or large object is in other objects, which its lock would not protect.
Failure cannot_lock_link();

}  // namespace gabion::gateway::objects
