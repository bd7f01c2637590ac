// The documents of the admin API about backups: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

struct BackupRequest {
  std::string name, passphrase;
  std::optional<std::string> directory;  // an absolute path, or else:
  std::optional<std::string> remote;     // REMOTE/BUCKET or REMOTE/BUCKET/PREFIX
  std::optional<std::string> tenant, bucket, keep, node;
};
BOOST_DESCRIBE_STRUCT(BackupRequest, (), (name, passphrase, directory, remote, tenant, bucket, keep, node))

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
  std::string state;  // starting, scanning, current, waiting or removing
  std::optional<Time> protected_until;
  std::uint64_t lag_seconds = 0, buckets = 0, buckets_scanning = 0, versions = 0, bytes = 0;
  std::optional<std::string> error;
  std::optional<Time> failing_since, gap;
  std::uint64_t unreadable_count = 0;
  std::vector<UnreadableVersion> unreadable;
  std::uint64_t flushes_done = 0, flushes_failed = 0;  // numbers of tickets
  std::optional<BackupOutcome> verify, prune;
  std::vector<BackupOutcome> purges;
  std::optional<BackupDrill> drill;
};
BOOST_DESCRIBE_STRUCT(Backup, (),
                      (name, target, keep, tenant, bucket, bound_to, worker, created, state, protected_until, lag_seconds,
                       buckets, buckets_scanning, versions, bytes, error, failing_since, gap, unreadable_count, unreadable,
                       flushes_done, flushes_failed, verify, prune, purges, drill))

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
};
BOOST_DESCRIBE_STRUCT(BackupVerifyRequest, (), (read_percent))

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

}  // namespace gabion::serve::doc
