// The documents of the admin API about restores: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

// Either `backup` with a tenant or a bucket, or for the whole cluster a repository's directory or S3 location and its passphrase.
struct BackupRestoreRequest {
  std::optional<std::string> backup, tenant, bucket, prefix, key, to;
  std::optional<bool> in_place;
  std::optional<bool> rehearsal;  // the cluster can never take a place over
  std::optional<std::string> directory, passphrase;
  std::optional<std::string> endpoint, repository_bucket, repository_prefix, access_key, secret_key, session_token, region,
      ca_certificates;
  std::optional<TimeText> at;              // absent: the latest
  std::optional<std::string> at_as_given;  // a request that repeats it continues the earlier restore
  std::optional<TimeText> as_of;           // a versioned S3 location is read as it was then
  std::optional<bool> dry_run, confirmed;
  std::optional<std::string> reader;  // with `to`: a user who may read the copy of a disk
};
BOOST_DESCRIBE_STRUCT(BackupRestoreRequest, (),
                      (backup, tenant, bucket, prefix, to, in_place, directory, passphrase, endpoint, repository_bucket,
                       repository_prefix, access_key, secret_key, session_token, region, ca_certificates, at, at_as_given,
                       dry_run, confirmed, key, as_of, rehearsal, reader))

struct DrillRequest {
  std::string backup;
};
BOOST_DESCRIBE_STRUCT(DrillRequest, (), (backup))

// Nothing was started: send the request again with `confirmed`.
struct RestoreQuestion {
  std::string question;
};
BOOST_DESCRIBE_STRUCT(RestoreQuestion, (), (question))

// if_reduced: by compression or deduplication. with_remote_class: once the operator has defined the remote classes.
BOOST_DEFINE_ENUM_CLASS(RestoreFit, yes, if_reduced, with_remote_class, no)

// An estimate before the restore, in bytes of STANDARD objects.
struct RestoreSpace {
  RestoreFit fits = RestoreFit::no;
  std::uint64_t needed_bytes = 0, available_bytes = 0;
};
BOOST_DESCRIBE_STRUCT(RestoreSpace, (), (fits, needed_bytes, available_bytes))

struct Restore {
  std::string name;
  std::string type;   // cluster, tenant, copy, in-place or drill
  std::string state;  // running, done, incomplete, failed or cancelled
  std::string phase;
  bool dry_run = false;
  std::optional<std::string> backup, from, tenant, bucket, prefix, to, current_bucket, node, problem;
  std::string at;  // RFC 3339, to the microsecond
  Time started;
  std::optional<Time> finished;
  double fraction = 0;
  std::uint64_t total_versions = 0, total_bytes = 0;
  std::uint64_t versions = 0, bytes = 0, unchanged = 0, deleted = 0, destroyed = 0, failed = 0;
  std::uint64_t held_buckets = 0, finding_pages = 0;
  std::vector<std::string> notes;
  std::optional<RestoreSpace> space;
};
BOOST_DESCRIBE_STRUCT(Restore, (),
                      (name, type, state, phase, dry_run, backup, from, bucket, prefix, to, current_bucket, node, problem, at,
                       started, finished, fraction, total_versions, total_bytes, versions, bytes, unchanged, deleted, destroyed,
                       failed, held_buckets, finding_pages, notes, tenant, space))

struct RestoreList {
  std::vector<Restore> items;
};
BOOST_DESCRIBE_STRUCT(RestoreList, (), (items))

struct RestoreFinding {
  std::string what;  // failed, write, delete, omitted, revoked or revived
  std::optional<std::string> bucket, key, version_id, reason;
};
BOOST_DESCRIBE_STRUCT(RestoreFinding, (), (what, bucket, key, version_id, reason))

struct RestoreFindingList {
  std::vector<RestoreFinding> items;
};
BOOST_DESCRIBE_STRUCT(RestoreFindingList, (), (items))

struct BackupFolderRequest {
  std::string backup, bucket;
  std::optional<std::string> tenant;
  std::optional<std::string> prefix;  // empty, or a folder with its final slash
  std::optional<TimeText> at;         // absent: the latest
  std::optional<std::string> after;   // `next` of the previous page
};
BOOST_DESCRIBE_STRUCT(BackupFolderRequest, (), (backup, bucket, tenant, prefix, at, after))

// The key of a folder ends with a slash, and it has nothing else.
struct BackupEntry {
  std::string key;
  std::optional<std::uint64_t> bytes;
  std::optional<Time> modified;
};
BOOST_DESCRIBE_STRUCT(BackupEntry, (), (key, bytes, modified))

struct BackupFolder {
  std::vector<BackupEntry> items;
  bool disk = false;
  bool damaged = false;  // entries may be missing or outdated
  std::optional<std::string> next;
};
BOOST_DESCRIBE_STRUCT(BackupFolder, (), (items, disk, damaged, next))

inline constexpr Operation<RestoreList> kListRestores{"GET", "restores", "ListRestores",
                                                      "Running and recent restores and drills."};
inline constexpr Operation<Either<Restore, RestoreQuestion>, BackupRestoreRequest> kStartRestore{
    "POST", "restores", "StartRestore", "Restore a bucket, a tenant or the cluster, or continue an interrupted restore."};
inline constexpr Operation<Either<Restore, RestoreQuestion>, BackupRestoreRequest> kStartUndeletion{
    "POST", "restores/undeletions", "StartUndeletion", "The same, against a deletion or an order to destroy."};
inline constexpr Operation<Restore, DrillRequest> kStartDrill{"POST", "restores/drills", "StartDrill",
                                                              "Restore a sample of a backup as a test."};
inline constexpr Operation<BackupFolder, BackupFolderRequest> kBrowseBackup{
    "POST", "restores/folders", "BrowseBackup", "List a folder as a backup has it at some time. Changes nothing."};
inline constexpr Operation<Restore> kGetRestore{"GET", "restores/{name}", "GetRestore", "The progress of a restore."};
inline constexpr Operation<RestoreFindingList> kListRestoreFindings{
    "GET", "restores/{name}/findings/{page}", "ListRestoreFindings",
    "What a restore could not restore, or would change. Pages count from 0."};
inline constexpr Operation<Restore> kCancelRestore{"POST", "restores/{name}/cancel", "CancelRestore", "Stop a restore."};
inline constexpr Operation<Restore> kResumeRules{"POST", "restores/{name}/resume", "ResumeRules",
                                                 "Turn on the rules of the restored buckets."};

}  // namespace gabion::serve::doc
