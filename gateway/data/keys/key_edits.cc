#include "gateway/data/keys/key_edits.h"

#include <fmt/format.h>

namespace gabion::gateway::data {
namespace {

constexpr WallMicros kDay = 24 * 3600 * 1'000'000ull;

Result<void> check_changeable(const KeyRecord& key) {
  if (key.state() == KEY_DESTROYED) return Error(Errc::conflict, "the key was destroyed");
  if (key.state() == KEY_PENDING_DELETION) return Error(Errc::conflict, "the key is pending deletion: cancel that first");
  return {};
}

void erase(KeyVersion& version, WallMicros now) {
  if (version.material().empty()) return;
  version.clear_material();
  version.set_destroyed_us(now);
}

}  // namespace

Result<void> enable(KeyRecord& key) {
  TRY_OK(check_changeable(key));
  key.set_state(KEY_ENABLED);
  return {};
}

Result<void> disable(KeyRecord& key) {
  TRY_OK(check_changeable(key));
  key.set_state(KEY_DISABLED);
  return {};
}

Result<void> schedule_deletion(KeyRecord& key, WallMicros now, std::uint32_t days) {
  if (days < kDeletionDaysMin || days > kDeletionDaysMax) {
    return Error(Errc::invalid, fmt::format("a key is deleted after {} to {} days", kDeletionDaysMin, kDeletionDaysMax));
  }
  TRY_OK(check_changeable(key));
  key.set_state(KEY_PENDING_DELETION);
  key.set_delete_at_us(now + days * kDay);
  return {};
}

Result<void> cancel_deletion(KeyRecord& key) {
  if (key.state() != KEY_PENDING_DELETION) return Error(Errc::conflict, "the key is not pending deletion");
  key.set_state(KEY_DISABLED);
  key.clear_delete_at_us();
  return {};
}

Result<void> destroy(KeyRecord& key, WallMicros now) {
  key.set_state(KEY_DESTROYED);
  key.clear_delete_at_us();
  for (KeyVersion& version : *key.mutable_versions()) erase(version, now);
  return {};
}

Result<void> destroy_version(KeyRecord& key, std::uint32_t number, WallMicros now) {
  if (number == key.versions().rbegin()->number()) return Error(Errc::conflict, "the newest version of a key is in use");
  for (KeyVersion& version : *key.mutable_versions()) {
    if (version.number() == number) erase(version, now);
  }
  return {};
}

}  // namespace gabion::gateway::data
