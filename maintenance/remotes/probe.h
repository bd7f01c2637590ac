// The requests that find what would make a place unsafe for its purpose. They only read. What the credentials may not ask, or the
// server does not implement, is left out; an error means that the place did not answer. The references outlive the tasks.
#pragma once

#include "client/s3/http_client.h"
#include "maintenance/remotes/place.h"
#include "maintenance/remotes/place.pb.h"

namespace gabion::remotes {

inline constexpr Duration kProbeInterval = std::chrono::minutes(10);

// `own_cluster` is this cluster's id in hexadecimal.
task<Result<Findings>> probe_place(s3client::Client& client, const Place& place, std::string own_cluster);

// By their addresses alone.
bool is_same_server(const s3client::Settings& one, const s3client::Settings& other);
// Whether one would harm the other if they were on the same server.
bool would_overlap(const Place& one, const Place& other);

struct Connection {
  s3client::Settings settings;
  std::shared_ptr<s3client::Client> client;
};
// Whether `visitor` reaches the same objects as `resident`. One server can have several addresses, and a namespace for each key.
task<Result<bool>> reaches(const Connection& visitor, const Connection& resident, const Place& place);

}  // namespace gabion::remotes
