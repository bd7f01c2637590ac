// Layer is the object layer of one node: the rules of buckets and objects, shared by all dialects. A dialect authenticates a
// request, puts it in an Envelope, calls Buckets::open() and then an operation, and renders the result. Thread-safe; everything
// that it is given must outlive it.
#pragma once

#include <functional>
#include <memory>

#include "common/clock.h"
#include "common/live_value.h"
#include "common/rng.h"
#include "gateway/iam/credentials.h"
#include "gateway/objects/buckets.h"
#include "gateway/objects/disks.h"
#include "gateway/objects/objects.h"
#include "gateway/objects/trees.h"
#include "gateway/objects/uploads.h"

namespace gabion::gateway::audit {
class Trail;
}
namespace gabion::gateway::data {
class DataStore;
}
namespace gabion::gateway::limits {
class Limiter;
}

namespace gabion::gateway::objects {

class AccessLog;
class ChangeWatcher;
class Trace;

struct Options {
  Options() = default;
  std::string region = "us-east-1";
  LiveValue<Ownership> object_ownership{Ownership::bucket_owner_enforced};  // of new buckets that name none
  Duration list_patience = std::chrono::seconds(10);                        // for a listing to find a key among deleted ones
  OpaqueIds version_ids;
  bool home_disks = true;                // users get one at their first sign-in
  std::uint32_t disk_history_days = 30;  // of new disks
  LiveValue<bool> drops_leading_slash;   // in S3, "/a" and "a" name the same key
  LiveValue<bool> minio_policies;        // requests need the actions that they need in MinIO: see docs/reference/minio.md
};

// Whether `code` is the unused current code of the MFA device `serial`, which belongs to the caller or, for a root, to its
// tenant.
using SecondFactor =
    std::function<task<Result<bool>>(Context ctx, iam::IdentityPtr caller, std::string serial, std::string code)>;

// The optional services of a node; nullptr where it has none. The functions are called on any thread.
struct Companions {
  audit::Trail* audit = nullptr;
  usage::Meter* meter = nullptr;
  limits::Limiter* limiter = nullptr;
  SecondFactor second_factor = nullptr;
  AccessLog* access_log = nullptr;
  std::function<task<void>()> settle_usage = nullptr;  // waits until the meter's counts are durable, or cannot be made so
  std::function<s3::Md5Lanes*()> md5_lanes = nullptr;  // of the calling thread; may return nullptr
  Trace* trace = nullptr;
  ChangeWatcher* watcher = nullptr;  // without it, a long poll returns at once
  FileLocks* locks = nullptr;
};

class Layer {
 public:
  Layer(Options options, metadata::Metadata& metadata, data::DataStore& data, iam::CredentialSource& credentials, Clock& clock,
        Rng& rng, Companions companions = {});
  Layer(const Layer&) = delete;
  Layer& operator=(const Layer&) = delete;
  ~Layer();

  const Options& options() const;
  Clock& clock() const;
  Rng& rng() const;
  iam::CredentialSource& credentials() const;
  s3::Md5Lanes* md5_lanes() const;
  // Before authentication: ServiceUnavailable if a revocation may be unknown to this node.
  task<Outcome<>> catch_up(Context ctx) const;

 private:
  friend class Envelope;
  friend class InnerCall;
  friend class Listener;
  friend class SyncView;
  const std::unique_ptr<Backend> backend_;

 public:
  const Buckets buckets;
  const Objects objects;
  const Uploads uploads;
  const Disks disks;
  const Trees trees;
};

}  // namespace gabion::gateway::objects
