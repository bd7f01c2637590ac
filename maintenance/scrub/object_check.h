// Verifies one object version: reads all its bytes, decrypts them and compares them with its ETag and checksums. It works under a
// disabled key, as repair does, and it is throttled like all background work.
#pragma once

#include <functional>

#include "gateway/data/core.h"
#include "maintenance/health/health.pb.h"

namespace gabion::gateway::data {

struct ObjectName {
  metadata::BucketId bucket = 0;
  std::string key;
  std::string version_id;  // empty: the null version
};

struct ObjectVerdict {
  enum class State {
    gone,  // deleted, or a delete marker
    verified,
    decrypted,      // there is nothing to compare its bytes with
    key_destroyed,  // unreadable on purpose
    damaged,
  };
  State state = State::gone;
  Damage damage = DAMAGE_UNAVAILABLE;  // when damaged, as the reason
  std::string reason;
  std::uint64_t sequence = 0, size = 0;
  // See LostObject. An ETag alone proves nothing: that of an imported object need not be a hash of its bytes.
  metadata::ManifestId wrong_manifest = 0;
  std::string etag = {};
};

// The metadata answered, but a row is damaged or belongs to another object. It reports a manifest of the wrong size as internal.
inline bool is_damaged_row(const Error& error) { return error.code == Errc::corrupt || error.code == Errc::internal; }

// Waits while the work is paused. False: it is to stop.
using MayContinue = std::function<task<bool>()>;

// Reports damage only after a second attempt from a fresh lookup, so that a concurrent overwrite, split or key rotation is not
// mistaken for it. An error says nothing about the object: the metadata or memory was unavailable, or the work was stopped.
task<Result<ObjectVerdict>> check_object(Core& core, Context ctx, ObjectName name, MayContinue may_continue);

}  // namespace gabion::gateway::data
