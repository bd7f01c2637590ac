// `gabion admin backup restore` and `drill`, as the commands in commands.h.
#pragma once

#include <optional>
#include <string>

#include "tools/admin/session.h"

namespace gabion::admin {

struct RestoreWish {
  std::string name;  // of the backup; with `status`, `cancel` and `resume`, of the restore
  std::string tenant, bucket, prefix, at, to;
  std::optional<std::string> key;
  bool in_place = false, undelete = false;
  bool cluster = false;
  std::string from, passphrase_file, as_of;
  bool status = false, cancel = false, resume = false;
};

int backup_restore(Session& session, const RestoreWish& wish);
int backup_drill(Session& session, const RestoreWish& wish);

}  // namespace gabion::admin
