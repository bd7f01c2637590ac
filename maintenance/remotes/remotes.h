// Remotes are the S3 servers that operators have named, for backup, replication and import. Each is a record of group 0 whose
// secrets are sealed by the master key. Every call reads the current records. Thread-safe, except for add_user(). Everything
// handed in outlives it.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "client/s3/http_client.h"
#include "common/crypto/master_keys.h"
#include "common/rng.h"
#include "metadata/metadata.h"

namespace gabion::gateway::data {
class HealthRecords;
}

namespace gabion::remotes {

struct Remote {
  Remote() = default;
  std::string name;
  std::string tenant;           // the one whose buckets may replicate to it; empty: it is for backup and import only
  s3client::Settings settings;  // with the secrets in clear
  WallMicros changed = 0;
};

// How the use by a remote class begins.
inline constexpr std::string_view kUsedByClass = "storage class ";

class Remotes {
 public:
  // What depends on the named remote, as texts such as "backup nightly".
  using User = std::function<task<Result<std::vector<std::string>>>(Context, std::string)>;

  Remotes(metadata::Metadata& metadata, MasterKeys master, Clock& clock, Rng& rng);
  ~Remotes();
  // Before the first request.
  void add_user(User user) { users_.push_back(std::move(user)); }

  task<Result<std::vector<Remote>>> list(Context ctx);       // by name
  task<Result<Remote>> find(Context ctx, std::string name);  // not_found, with a text for the operator
  // The same client as long as the remote does not change. Ask again for each pass or retry, to get updated credentials.
  task<Result<std::shared_ptr<s3client::Client>>> client(Context ctx, std::string name);

  // Whether the server answers and accepts the credentials. They need not have the right to list buckets. In `bucket`, unless
  // it is empty, it tries what replication needs, and returns what the server lacks of that.
  task<Result<std::vector<std::string>>> check(Remote remote, std::string bucket);
  // Neither connects. invalid for malformed settings; already_exists and not_found.
  task<Result<void>> add(Context ctx, Remote remote);
  task<Result<void>> update(Context ctx, Remote remote);
  task<Result<std::vector<std::string>>> uses(Context ctx, std::string name);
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

  metadata::Metadata& metadata_;
  const MasterKeys master_;
  Clock& clock_;
  Rng& rng_;
  const std::unique_ptr<gateway::data::HealthRecords> records_;
  std::vector<User> users_;
  std::mutex mutex_;
  std::map<std::string, Connected> connected_;  // guarded by mutex_
};

}  // namespace gabion::remotes
