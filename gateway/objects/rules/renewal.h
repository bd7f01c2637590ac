// A call that has waited, for its admission slot, for its client or for a change, acts with the rights of the present. Its caller
// and the access settings of its bucket are read again before it is authorized. References must outlive the tasks.
#pragma once

#include <chrono>
#include <string_view>

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

// Small requests end sooner, and so read their rights once.
inline constexpr Duration kRightsLifetime = std::chrono::milliseconds(10);

inline bool are_rights_old(const Backend& backend, const Call& call) {
  return backend.clock.now() - call.state.rights_read > kRightsLifetime;
}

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
