// `gabion admin backup`, except restore and drill. Each function returns the exit code. An empty name stands for the only backup.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "tools/admin/session.h"

namespace gabion::admin {

struct BackupWish {
  std::string name, target, passphrase_file, tenant, bucket, keep, node;
  std::string lock, as_of;
  std::optional<std::uint64_t> read_days;
  bool keep_others = false;  // of passphrase
  bool generates = false;    // a missing passphrase file is created
  bool accept_loss = false;  // of verify, as the next
  std::string read;          // "5%"
  std::string order;         // of purge
};

int backup_add(Session& session, const BackupWish& wish);
int backup_attach(Session& session, const BackupWish& wish);
int backup_set(Session& session, const BackupWish& wish);
int backup_passphrase(Session& session, const BackupWish& wish);
int backup_list(Session& session, const BackupWish& wish);
int backup_remove(Session& session, const BackupWish& wish);
int backup_status(Session& session, const BackupWish& wish);
int backup_now(Session& session, const BackupWish& wish);
int backup_eject(Session& session, const BackupWish& wish);
int backup_points(Session& session, const BackupWish& wish);
int backup_verify(Session& session, const BackupWish& wish);
int backup_prune(Session& session, const BackupWish& wish);
int backup_purge(Session& session, const BackupWish& wish);

// Purges every repository that the order's receipt lists and a backup manages. Writes nothing to standard output.
int purge_repositories(Session& session, const std::string& order);

}  // namespace gabion::admin
