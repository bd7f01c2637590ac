// The documents of the admin API about remotes and replication: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

// Its secrets are never shown.
struct Remote {
  std::string name, url;
  std::optional<std::string> region, tenant;
  std::string access_key;
  bool has_session_token = false, has_ca = false;
  Time changed;
  std::optional<std::vector<std::string>> notes;  // what a check found lacking
};
BOOST_DESCRIBE_STRUCT(Remote, (), (name, url, region, tenant, access_key, has_session_token, has_ca, changed, notes))

struct RemoteList {
  std::vector<Remote> items;
};
BOOST_DESCRIBE_STRUCT(RemoteList, (), (items))

// In a change, what is absent stays, and an empty text removes it. A new access key needs its secret key, and ends the old token.
struct RemoteSettings {
  std::optional<std::string> try_bucket;  // see RemoteCheck
  std::optional<std::string> url, region, tenant, ca_text, access_key, secret_key, session_token;
  std::optional<bool> no_check;
};
BOOST_DESCRIBE_STRUCT(RemoteSettings, (),
                      (url, region, tenant, ca_text, access_key, secret_key, session_token, no_check, try_bucket))

struct NewRemote : RemoteSettings {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(NewRemote, (RemoteSettings), (name))

struct RemoteCheck {
  std::optional<std::string> try_bucket;  // writes and deletes an object there, to try what replication needs
};
BOOST_DESCRIBE_STRUCT(RemoteCheck, (), (try_bucket))

struct RemoteRemoved {
  std::string name;
};
BOOST_DESCRIBE_STRUCT(RemoteRemoved, (), (name))

inline constexpr Operation<RemoteList> kListRemotes{"GET", "remotes", "ListRemotes",
                                                    "The S3 servers for backup, replication and import."};
inline constexpr Operation<Remote, NewRemote> kAddRemote{"POST", "remotes", "AddRemote",
                                                         "Name an S3 server, after connecting to it."};
inline constexpr Operation<Remote> kGetRemote{"GET", "remotes/{name}", "GetRemote", "One remote."};
inline constexpr Operation<Remote, RemoteSettings> kChangeRemote{"POST", "remotes/{name}", "ChangeRemote",
                                                                 "Change a remote's credentials or other settings."};
inline constexpr Operation<Remote, RemoteCheck> kCheckRemote{"POST", "remotes/{name}/check", "CheckRemote",
                                                             "Connect to a remote with its credentials."};
inline constexpr Operation<RemoteRemoved> kRemoveRemote{"POST", "remotes/{name}/remove", "RemoveRemote",
                                                        "Forget a remote that nothing uses."};

struct ReplicationFailure {
  std::string key, version_id, reason;
  Time time;
};
BOOST_DESCRIBE_STRUCT(ReplicationFailure, (), (key, version_id, reason, time))

struct HistoryGap {
  std::string key, version_id;
};
BOOST_DESCRIBE_STRUCT(HistoryGap, (), (key, version_id))

// Noncurrent versions that the target lacks, and that the last resync could not store below its later ones.
struct HistoryGaps {
  std::uint64_t count = 0;
  std::vector<HistoryGap> items;  // at most 20 of them
};
BOOST_DESCRIBE_STRUCT(HistoryGaps, (), (count, items))

BOOST_DEFINE_ENUM_CLASS(ReplicationState, starting, scanning, sending, waiting, current)

// One bucket and destination.
struct Replication {
  std::string tenant, bucket, destination;
  ReplicationState state = ReplicationState::starting;
  std::uint64_t lag_seconds = 0, pending_objects = 0, pending_bytes = 0, sent_objects = 0, sent_bytes = 0, superseded = 0;
  std::uint64_t failed_objects = 0;
  std::vector<ReplicationFailure> failures;  // at most 100 of them
  std::optional<std::string> problem;
  std::optional<Time> problem_since;
  std::optional<HistoryGaps> history_gaps;
};
BOOST_DESCRIBE_STRUCT(Replication, (),
                      (tenant, bucket, destination, state, lag_seconds, pending_objects, pending_bytes, sent_objects, sent_bytes,
                       superseded, failed_objects, failures, problem, problem_since, history_gaps))

struct ReplicationList {
  std::vector<Replication> items;
};
BOOST_DESCRIBE_STRUCT(ReplicationList, (), (items))

struct ReplicationOrder {
  std::optional<std::string> destination;  // absent: all of the bucket
  std::optional<bool> replicas;            // of a resync
};
BOOST_DESCRIBE_STRUCT(ReplicationOrder, (), (destination, replicas))

struct ReplicaComparisonRequest {
  std::string destination;
  std::optional<std::string> after;  // `next` of the page before
};
BOOST_DESCRIBE_STRUCT(ReplicaComparisonRequest, (), (destination, after))

struct ReplicaComparison {
  std::uint64_t listed = 0;
  std::vector<std::string> missing;  // keys whose current version the target has lost
  bool needs_replicas = false;       // some were written there, so only a resync with `replicas` sends them
  std::optional<std::string> next;
  std::optional<std::string> refusal;     // the remote's key may not list the target, so nothing was compared
  std::vector<std::string> undone;        // keys whose current version there is a change that a restore has undone here
  std::vector<std::string> newer;         // or a write that a recovery has lost here
  std::vector<std::string> undone_there;  // keys whose current version here is a change that a restore of the target has undone
};
BOOST_DESCRIBE_STRUCT(ReplicaComparison, (), (listed, missing, needs_replicas, next, refusal, undone, newer, undone_there))

inline constexpr Operation<ReplicationList> kListReplication{"GET", "replication", "ListReplication",
                                                             "The lag and the failures of every bucket and destination."};
inline constexpr Operation<ReplicationList> kGetReplication{"GET", "replication/{tenant}/{bucket}", "GetReplication",
                                                            "The same for one bucket."};
inline constexpr Operation<ReplicationList, ReplicationOrder> kRetryReplication{
    "POST", "replication/{tenant}/{bucket}/retry", "RetryReplication", "Send the failed versions again."};
inline constexpr Operation<ReplicationList, ReplicationOrder> kResyncReplication{
    "POST", "replication/{tenant}/{bucket}/resync", "ResyncReplication", "Send all that the target lacks."};
inline constexpr Operation<ReplicaComparison, ReplicaComparisonRequest> kCompareReplicas{
    "POST", "replication/{tenant}/{bucket}/compare", "CompareReplicas",
    "Find current versions that the target has lost, one page at a time."};

}  // namespace gabion::serve::doc
