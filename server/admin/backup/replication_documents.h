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

struct ReplicationFailure {
  std::string key, version_id, reason;
  Time time;
};
BOOST_DESCRIBE_STRUCT(ReplicationFailure, (), (key, version_id, reason, time))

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
};
BOOST_DESCRIBE_STRUCT(Replication, (),
                      (tenant, bucket, destination, state, lag_seconds, pending_objects, pending_bytes, sent_objects, sent_bytes,
                       superseded, failed_objects, failures, problem, problem_since))

struct ReplicationList {
  std::vector<Replication> items;
};
BOOST_DESCRIBE_STRUCT(ReplicationList, (), (items))

struct ReplicationOrder {
  std::optional<std::string> destination;  // absent: all of the bucket
  std::optional<bool> replicas;            // of a resync
};
BOOST_DESCRIBE_STRUCT(ReplicationOrder, (), (destination, replicas))

}  // namespace gabion::serve::doc
