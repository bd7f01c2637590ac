// What becomes of a key's record when it is disabled, scheduled for deletion or destroyed. Pure: for KeyStore::change().
// https://docs.aws.amazon.com/kms/latest/developerguide/key-state.html
#pragma once

#include <cstdint>

#include "common/clock.h"
#include "common/result.h"
#include "gateway/data/keys/key_records.pb.h"

namespace gabion::gateway::data {

inline constexpr std::uint32_t kDeletionDaysMin = 7;  // as AWS has them
inline constexpr std::uint32_t kDeletionDaysMax = 30;

// conflict for a key that is destroyed or, but for cancel_deletion(), pending deletion. What is so already stays so.
Result<void> enable(KeyRecord& key);
Result<void> disable(KeyRecord& key);
Result<void> schedule_deletion(KeyRecord& key, WallMicros now, std::uint32_t days);
Result<void> cancel_deletion(KeyRecord& key);  // it is disabled then
// All its versions go, for good. The record stays.
Result<void> destroy(KeyRecord& key, WallMicros now);
// One version, which is not the newest.
Result<void> destroy_version(KeyRecord& key, std::uint32_t number, WallMicros now);

}  // namespace gabion::gateway::data
