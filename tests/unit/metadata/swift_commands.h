// Commands with the fields that the Swift API uses, short.
#pragma once

#include "tests/unit/metadata/commands.h"

namespace gabion::metadata::test {

inline Command expiring(Command put, WallMicros delete_at) {
  put.mutable_put_object()->mutable_version()->set_delete_at_us(delete_at);
  return put;
}
inline Command under(Versioning versioning, Command command) {
  if (command.has_put_object()) command.mutable_put_object()->set_versioning(versioning);
  if (command.has_delete_object()) command.mutable_delete_object()->set_versioning(versioning);
  if (command.has_rename_object()) command.mutable_rename_object()->set_versioning(versioning);
  return command;
}
inline Command post(BucketId bucket, const std::string& key, WallMicros delete_at = 0) {
  Command command;
  command.mutable_change_version()->set_bucket(bucket);
  command.mutable_change_version()->set_key(key);
  command.mutable_change_version()->mutable_attributes()->set_delete_at_us(delete_at);
  return command;
}
inline Command count_current(std::uint32_t limit) {
  Command command;
  command.mutable_count_current()->set_limit(limit);
  return command;
}
// In one group at level 0: more rows than raising the level counts. Their keys begin with "0", and each has two bytes.
inline constexpr std::uint64_t kOldObjects = 10'050;
template <class Apply>
void put_old_objects(BucketId bucket, Apply apply) {
  for (std::uint64_t i = 0; i < kOldObjects; ++i) {
    Command command = put(bucket, "0" + std::to_string(100'000 + i), "");
    command.mutable_put_object()->mutable_version()->set_size(2);
    apply(std::move(command));
  }
}

}  // namespace gabion::metadata::test
