// TargetIdentity recognizes the versions that came from a replication's target. It asks the target when it first needs to. For
// the tasks of one thread; the arguments outlive them.
#pragma once

#include <optional>
#include <string>

#include "client/s3/client.h"
#include "gateway/objects/stamp.h"
#include "maintenance/replication/rules.h"

namespace gabion::replication {

class TargetIdentity {
 public:
  TargetIdentity(const Route& route, std::string url) : remote_(route.remote), bucket_(route.target), url_(std::move(url)) {}

  // Whether the version was imported or replicated from the target's bucket.
  task<Result<bool>> is_origin_of(s3client::Client& client, const metadata::Version& version);
  // Whether a restore of the target has left out the version with this stamp.
  task<Result<bool>> has_undone(s3client::Client& client, std::string key, gateway::objects::Stamp stamp) const;

 private:
  task<Result<std::string>> read_import_origin(s3client::Client& client) const;
  task<Result<std::string>> read_stamp_origins(s3client::Client& client) const;  // separated by commas

  const std::string remote_, bucket_, url_;
  std::optional<std::string> import_origin_, stamp_origins_;
};

}  // namespace gabion::replication
