// A Repository is an opened backup repository (docs/design/backup-repository.md). It knows nothing of a cluster: it stores rows,
// their contents, and opaque configuration snapshots. writer.h adds to it, reader.h reads it, and care.h verifies, prunes and
// purges it. It is a handle that is cheap to copy, and thread-safe. The clock and the generator outlive it.
//
// Throughout this component, corrupt means that the repository is damaged or incomplete. Other errors come from the target and
// may pass. Tasks must run on an executor that runs one handler at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "common/crypto/aead.h"
#include "maintenance/backup/repository/repository.pb.h"
#include "maintenance/backup/repository/target.h"

namespace gabion::repository {

inline constexpr std::uint32_t kFormat = 1;
inline constexpr std::size_t kConfigMax = 128 * MiB;

// Sizes that simulations make small. A reader needs none of them.
struct Tuning {
  Tuning() = default;
  std::size_t pack_bytes = 64 * MiB;
  std::size_t frame_bytes = MiB;  // at most 1 MiB
  std::size_t block_bytes = 256 * KiB;
  std::size_t table_bytes = 8 * MiB;
  std::size_t buffer_bytes = 8 * MiB;  // of records that wait to be sorted into a run
  std::uint32_t scrypt_log2_n = 16;
};

struct Environment {
  Environment(Clock& time, Rng& random, Executor workers) : clock(&time), rng(&random), blocking(std::move(workers)) {}
  Clock* clock;
  Rng* rng;
  Executor blocking;  // for scrypt, compression and encryption
  Tuning tuning;
};

// Something that cannot be read.
struct Damage {
  Damage() = default;
  std::string bucket;          // its name, if that is known
  std::string key;             // the object; empty: `problem` names a range of keys or a file
  std::uint64_t sequence = 0;  // of the object's version
  std::string problem;
};
// One line. It has users' text, which is not escaped.
std::string describe(const Damage& damage);

struct SavedBucket {
  SavedBucket() = default;
  std::string id;  // see bucket_id()
  BucketInfo info;
  std::vector<Interval> points;  // ascending; empty until the first scan has ended
  WallMicros committed_us = 0;
  std::string commit;        // the name of its newest readable commit, which no other commit has
  std::string cursor;        // as the writer gave it
  WallMicros purged_us = 0;  // not 0: only the cluster, the bucket's id and its tenant are left
  std::string problem;       // not empty: its newest commit is unreadable. The fields are from an older one, or empty
  bool wants_prune = false;  // to finish the repair of damage
  std::vector<FormerBucket> former;
};
// For choosing by name: former buckets become entries of their own, ahead of the one that has their id now, each with its points.
std::vector<SavedBucket> with_former_buckets(std::vector<SavedBucket> buckets);
// Stands for the configuration snapshots wherever an id names a bucket.
inline constexpr const char* kConfigShelf = "config";
// The cluster's usage history is stored like a bucket under this id. Only its last point is read.
inline constexpr const char* kUsageShelf = "usage";
bool is_usage_history(const metadata::Bucket& bucket);
// In Row.missing, these words mark content that no backup could have stored.
inline constexpr std::string_view kContentGone = "it was deleted or destroyed before it was backed up";
inline bool is_content_gone(std::string_view problem) { return problem.find(kContentGone) != std::string_view::npos; }
// Names a bucket within a repository.
std::string bucket_id(std::string_view cluster, std::uint64_t bucket);

struct Config {
  Config() = default;
  WallMicros time_us = 0;
  std::string content;
  std::string problem;              // not empty: newer snapshots may be unreadable
  std::optional<Interval> unknown;  // around the time that was asked for: it changed in there, and nobody knows when
};

class Repository {
 public:
  // Makes a repository in an empty target, or opens the one that is there. invalid: the target has other files.
  static task<Result<Repository>> create(Environment environment, std::shared_ptr<Target> target, std::string passphrase);
  // not_found: the target is empty. invalid: it is no repository, or has a newer format. denied: the passphrase is wrong.
  // Read a passphrase file with read_secret_file().
  static task<Result<Repository>> open(Environment environment, std::shared_ptr<Target> target, std::string passphrase);
  // With what key() gave, which takes no scrypt. denied: the target has another repository.
  static task<Result<Repository>> open_with_key(Environment environment, std::shared_ptr<Target> target, SecretKey key);

  const SecretKey& key() const { return key_; }
  std::string id() const;  // 32 hexadecimal digits
  Target& target() const { return *target_; }
  const Environment& environment() const { return environment_; }

  // Every bucket of every cluster, deleted ones included.
  task<Result<std::vector<SavedBucket>>> buckets() const;
  task<Result<std::vector<SavedBucket>>> buckets_and_usage() const;
  task<Result<SavedBucket>> bucket(std::string id) const;  // not_found

  // Stores a snapshot of at most kConfigMax bytes. It replaces those of later times, which a wrong clock has stamped.
  // `unknown_since`, unless 0: the last time at which the previous one is known to be right. conflict: another writer stored one.
  task<Result<void>> put_config(WallMicros time, std::string content, WallMicros unknown_since = 0) const;
  task<Result<SavedBucket>> config_head() const;  // only `commit` and `committed_us`; empty if there is no snapshot
  // The newest snapshot up to `at`, or else the oldest one. nullopt: the newest. not_found: there is none.
  task<Result<Config>> config(std::optional<WallMicros> at) const;

 private:
  Repository(Environment environment, std::shared_ptr<Target> target, const SecretKey& key)
      : environment_(std::move(environment)), target_(std::move(target)), key_(key) {}

  Environment environment_;
  std::shared_ptr<Target> target_;
  SecretKey key_;
};

}  // namespace gabion::repository
