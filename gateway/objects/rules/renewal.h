// A call that has waited, for its admission slot, for its client or for a change, acts with the rights of the present. Its caller
// and the access settings of its bucket are read again before it is authorized. References must outlive the tasks.
#pragma once

#include <algorithm>
#include <chrono>
#include <string_view>

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

// Small requests end sooner, and so read their rights once.
inline constexpr Duration kRightsLifetime = std::chrono::milliseconds(10);
// So much waiting for other nodes and drives does not count. Otherwise each round trip to a distant node would cause another.
inline constexpr Duration kClusterWaitMax = std::chrono::seconds(1);

inline bool are_rights_old(const Backend& backend, const Call& call) {
  return backend.clock.now() - call.state.rights_read > kRightsLifetime + std::min(call.state.cluster_wait, kClusterWaitMax);
}

// While it lives, the call waits for the metadata or for drives, and for nothing that its client can prolong. They may nest.
class ClusterWait {
 public:
  ClusterWait(const Backend& backend, const Call& call)
      : clock_(backend.clock), state_(call.state), began_(clock_.now()), before_(state_.cluster_wait) {}
  ClusterWait(const ClusterWait&) = delete;
  ClusterWait& operator=(const ClusterWait&) = delete;
  ~ClusterWait() {
    const TimePoint now = clock_.now();
    const bool was_renewed = state_.rights_read >= began_;
    state_.cluster_wait = was_renewed ? now - std::min(state_.rights_read, now) : before_ + (now - began_);
  }

 private:
  Clock& clock_;
  CallState& state_;
  const TimePoint began_;
  const Duration before_;
};

// For looking up what a call asks for. If it changes nothing, the quorum that confirmed its bucket can serve for this too.
inline Context lookup_context(const Call& call) {
  Context ctx = call.context;
  ctx.reads_since = call.state.reads_since;
  return ctx;
}

// find_bucket() for Call::bucket.
task<Outcome<>> open_own_bucket(const Backend& backend, const Call& call, const BucketRef& ref);

// If they are old, updates Call::identity and the access settings of Call::bucket. A change ends what grant() has noted.
// AccessDenied if the credentials were revoked or the bucket's tenant suspended. Credentials that merely expire meanwhile hold,
// or an upload that takes longer than a session could never succeed.
task<Outcome<>> renew_rights(const Backend& backend, const Call& call);

// Notes a change of something that rights depend on, and keeps its old value alive.
void supersede(const Call& call, std::shared_ptr<const void> old);

// Whether a renewal has found a change. Work that was authorized before it must be authorized again before its commit.
inline bool have_rights_changed(const Call& call) { return !call.state.superseded.empty(); }

// renew_rights(), then require_of_bucket(). For a change whose request has a body.
task<Outcome<>> require_of_bucket_now(const Backend& backend, const Call& call, std::string_view action);

}  // namespace gabion::gateway::objects
