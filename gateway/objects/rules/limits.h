// What the limits of tenants, users and buckets mean to calls; gateway/limits says how they are kept. References must outlive the
// tasks.
//
// Errors: SlowDown over a rate; QuotaExceeded (403, which SDKs do not retry) over a quota.
#pragma once

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

// Once for each call, before its operation runs: waits for an admission slot, and then renews the call's rights. Refuses changes
// that a strict audit log could not record.
task<Outcome<>> begin_within_limits(const Backend& backend, Call& call);

// Fails while the tenant is read-only. make_room() includes it.
Outcome<> check_may_store(const Backend& backend, const Call& call, std::string_view tenant);

// Before bytes or objects are stored in Call::bucket, as often as more comes: the size that clients see, also where a copy
// shares what is stored. An object takes the place of the one with this key, if that goes: in a bucket without
// versions, or if it `absorbs` it. On a disk, old versions may be erased for it.
task<Outcome<>> make_room(const Backend& backend, const Call& call, std::string_view key, std::uint64_t bytes,
                          std::uint64_t objects, bool absorbs = false);
// Before what took long to come is committed: whether there still is room.
task<Outcome<>> confirm_room(const Call& call);

}  // namespace gabion::gateway::objects
