// Remotes are the S3 servers that operators have named, for backup, replication and import. Each is a record of group 0 whose
// secrets are sealed by the master key. Every call reads the current records. Thread-safe. Everything handed in outlives it.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "client/s3/http_client.h"
#include "common/crypto/master_keys.h"
#include "common/rng.h"
#include "metadata/record_follower.h"

namespace gabion::remotes {

class Home;
class Places;

struct Remote {
  Remote() = default;
  std::string name;
  std::string tenant;           // the one whose buckets may replicate to it; empty: it is for backup and import only
  s3client::Settings settings;  // with the secrets in clear
  WallMicros changed = 0;
};

class Remotes {
 public:
  Remotes(metadata::Metadata& metadata, MasterKeys master, Clock& clock, Rng& rng, std::uint32_t node, const Home& home);
  ~Remotes();
  // What the cluster keeps at the remotes, and in directories.
  Places& places() { return *places_; }

  task<Result<std::vector<Remote>>> list(Context ctx);       // by name
  task<Result<Remote>> find(Context ctx, std::string name);  // not_found, with a text for the operator
  // Remote::tenant by name. It opens no secrets.
  task<Result<std::map<std::string, std::string>>> tenants(Context ctx);
  // The same client as long as the remote does not change. Ask again for each pass or retry, to get updated credentials.
  task<Result<std::shared_ptr<s3client::Client>>> client(Context ctx, std::string name);

  // Neither connects. invalid for malformed settings; already_exists and not_found.
  task<Result<void>> add(Context ctx, Remote remote);
  task<Result<void>> update(Context ctx, Remote remote);
  // conflict, naming the uses, while there are any.
  task<Result<void>> remove(Context ctx, std::string name);
  // Seals all secrets by the current master key.
  task<Result<void>> reseal(Context ctx);

 private:
  struct Connected {
    s3client::Settings settings;
    std::shared_ptr<s3client::Client> client;
  };

  task<Result<void>> write(Context ctx, Remote remote, std::uint64_t revision);

  const MasterKeys master_;
  Clock& clock_;
  Rng& rng_;
  metadata::RecordFollower& records_;
  const std::unique_ptr<Places> places_;
  std::mutex mutex_;
  std::map<std::string, Connected> connected_;  // guarded by mutex_
};

}  // namespace gabion::remotes
