// `gabion admin backup restore` and `drill`, as the commands in commands.h.
#pragma once

#include <optional>
#include <string>

#include "tools/admin/session.h"

namespace gabion::admin {

struct RestoreWish {
  std::string verb;  // the subcommand: status, cancel or enable-rules
  std::string name;  // of the backup; with a subcommand, of the restore
  std::string tenant, bucket, prefix, at, to, reader;
  std::optional<std::string> key;
  bool in_place = false, undelete = false, rehearsal = false;
  bool cluster = false;
  std::string from, passphrase_file, as_of;
  bool status = false, cancel = false, resume = false;  // the subcommands as flags
};

int backup_restore(Session& session, RestoreWish wish);
int backup_drill(Session& session, const RestoreWish& wish);

}  // namespace gabion::admin
