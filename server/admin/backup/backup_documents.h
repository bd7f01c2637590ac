// The documents of the admin API about backups: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

// In a change, what is absent stays.
struct BackupSettings {
  std::optional<std::string> keep;
  std::optional<std::uint64_t> lock_seconds;  // of Object Lock on the needed files; 0: none
  std::optional<std::uint64_t> read_days;     // in which all contents are read once; 0: never
};
BOOST_DESCRIBE_STRUCT(BackupSettings, (), (keep, lock_seconds, read_days))

struct BackupChange : BackupSettings {
  std::optional<std::string> directory, remote;  // where the repository is now; as in BackupRequest
};
BOOST_DESCRIBE_STRUCT(BackupChange, (BackupSettings), (directory, remote))

struct BackupRequest : BackupSettings {
  std::string name, passphrase;
  std::optional<std::string> directory;  // an absolute path, or else:
  std::optional<std::string> remote;     // REMOTE/BUCKET or REMOTE/BUCKET/PREFIX
  std::optional<std::string> tenant, bucket, node;
  std::optional<bool> read_only;  // attaches a repository, to restore from it
  std::optional<TimeText> as_of;  // of that, at a versioned remote: it is read as it was then
};
BOOST_DESCRIBE_STRUCT(BackupRequest, (BackupSettings),
                      (name, passphrase, directory, remote, tenant, bucket, node, read_only, as_of))

struct BackupPassphrase {
  std::string passphrase;
  std::optional<bool> keep_others;
};
BOOST_DESCRIBE_STRUCT(BackupPassphrase, (), (passphrase, keep_others))

struct UnreadableVersion {
  std::string bucket, key, reason;
};
BOOST_DESCRIBE_STRUCT(UnreadableVersion, (), (bucket, key, reason))

// The last verification or prune, or a purge.
struct BackupOutcome {
  std::uint64_t number = 0;  // of the latest request that it answers
  Time finished;
  std::optional<std::string> error, order;
  std::string summary;
  std::vector<std::string> findings;
};
BOOST_DESCRIBE_STRUCT(BackupOutcome, (), (number, finished, error, order, summary, findings))

struct BackupDrill {
  Time finished;
  std::optional<Time> last_good;
  std::optional<std::string> error;
};
BOOST_DESCRIBE_STRUCT(BackupDrill, (), (finished, last_good, error))

struct Backup {
  std::string name, target, keep;
  std::optional<std::string> tenant, bucket;
  std::optional<std::string> bound_to, worker;  // nodes
  Time created;
  std::string state;  // starting, scanning, current, waiting, ejected, removing or attached
  std::optional<Time> protected_until;
  std::uint64_t lag_seconds = 0, buckets = 0, buckets_scanning = 0, versions = 0, bytes = 0;
  std::optional<std::string> error;
  std::optional<Time> failing_since, gap;
  std::uint64_t unreadable_count = 0;
  std::vector<UnreadableVersion> unreadable;
  std::uint64_t flushes_done = 0, flushes_failed = 0;  // numbers of tickets, as the next
  std::optional<std::uint64_t> ejections_done;
  std::optional<BackupOutcome> verify, prune;
  std::vector<BackupOutcome> purges;
  std::optional<BackupDrill> drill;
  std::uint64_t lock_seconds = 0, read_days = 0;
  std::optional<Time> locked_until, all_read, as_of;
  std::optional<BackupOutcome> lock;
  std::vector<std::string> notes;  // of the request that added or changed it
};
BOOST_DESCRIBE_STRUCT(Backup, (),
                      (name, target, keep, tenant, bucket, bound_to, worker, created, state, protected_until, lag_seconds,
                       buckets, buckets_scanning, versions, bytes, error, failing_since, gap, unreadable_count, unreadable,
                       flushes_done, flushes_failed, verify, prune, purges, drill, lock_seconds, read_days, locked_until,
                       all_read, as_of, lock, notes, ejections_done))

struct BackupList {
  std::vector<Backup> items;
};
BOOST_DESCRIBE_STRUCT(BackupList, (), (items))

// A request is done once the backup shows this number, or a higher one, for that kind of request.
struct BackupTicket {
  std::string name;
  std::uint64_t number = 0;
};
BOOST_DESCRIBE_STRUCT(BackupTicket, (), (name, number))

struct BackupVerifyRequest {
  std::optional<double> read_percent;
  std::optional<bool> accept_loss;  // gives up what is damaged and cannot be saved again
};
BOOST_DESCRIBE_STRUCT(BackupVerifyRequest, (), (read_percent, accept_loss))

struct BackupPurgeRequest {
  std::string order;
};
BOOST_DESCRIBE_STRUCT(BackupPurgeRequest, (), (order))

// Every moment from `from` to `until` can be restored.
struct RestorePoint {
  std::string tenant, bucket;
  std::string from, until;  // RFC 3339, with microseconds
  bool deleted = false;     // the bucket
};
BOOST_DESCRIBE_STRUCT(RestorePoint, (), (tenant, bucket, from, until, deleted))

struct RestorePointList {
  std::vector<RestorePoint> items;
};
BOOST_DESCRIBE_STRUCT(RestorePointList, (), (items))

inline constexpr Operation<BackupList> kListBackups{"GET", "backups", "ListBackups", "All backups."};
inline constexpr Operation<Backup, BackupRequest> kAddBackup{"POST", "backups", "AddBackup",
                                                             "Start a continuous backup, or attach a repository read-only."};
inline constexpr Operation<Backup> kGetBackup{"GET", "backups/{name}", "GetBackup", "The status of a backup."};
inline constexpr Operation<RestorePointList> kListRestorePoints{"GET", "backups/{name}/points", "ListRestorePoints",
                                                                "The times that can be restored."};
inline constexpr Operation<Backup> kReachBackup{"GET", "backups/{name}/reach", "ReachBackup",
                                                "Open the repository from this node."};
inline constexpr Operation<Backup, BackupChange> kChangeBackup{"POST", "backups/{name}/settings", "ChangeBackup",
                                                               "Change the retention, the lock or the repository's path."};
inline constexpr Operation<Backup, BackupPassphrase> kSetBackupPassphrase{"POST", "backups/{name}/passphrase",
                                                                          "SetBackupPassphrase", "Change or add a passphrase."};
inline constexpr Operation<Backup> kRemoveBackup{"POST", "backups/{name}/remove", "RemoveBackup",
                                                 "Stop a backup. Its repository stays."};
inline constexpr Operation<BackupTicket> kFlushBackup{"POST", "backups/{name}/now", "FlushBackup", "Back up all changes so far."};
inline constexpr Operation<BackupTicket> kEjectBackup{
    "POST", "backups/{name}/eject", "EjectBackup",
    "Back up all changes so far, and then leave the drive alone until one comes back."};
inline constexpr Operation<BackupTicket, BackupVerifyRequest> kVerifyBackup{"POST", "backups/{name}/verify", "VerifyBackup",
                                                                            "Check the repository."};
inline constexpr Operation<BackupTicket> kPruneBackup{"POST", "backups/{name}/prune", "PruneBackup",
                                                      "Remove what need not be kept."};
inline constexpr Operation<BackupTicket, BackupPurgeRequest> kPurgeBackup{"POST", "backups/{name}/purge", "PurgeBackup",
                                                                          "Remove destroyed data from the repository."};

}  // namespace gabion::serve::doc
