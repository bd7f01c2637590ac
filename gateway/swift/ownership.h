// Who may manage the ACL, TempURL keys and archive locations of an account, and whose rights a TempURL key has. References must
// outlive the tasks.
#pragma once

#include "gateway/swift/request.h"
#include "gateway/swift/user_metadata.h"
#include "gateway/swift/web/api.h"

namespace gabion::gateway::swift {

// Whether the caller's own policies, or the account ACL, allow it everything in the account, without any condition or Deny.
bool owns_account(const Service& service, const Request& request);
// Fails unless the caller is an owner that no bucket policy restricts more than others, so that it may grant access to all of it.
task<Outcome<>> require_account_control(const Service& service, const Request& request);
// Whether an owner asks with X-Open-Expired for objects that have expired but are still kept.
bool opens_expired(const Service& service, const Request& request);

// Fails unless the caller may do, in all of Request::bucket, what a TempURL or form can do.
Outcome<> require_container_control(const Service& service, const Request& request);
// Notes the caller as the creator of the keys that `changes` sets, and forgets the creators of those that it removes.
void note_key_creators(const Request& request, const MetadataChanges& changes, Pairs& creators);
// Removes the keys that could give the caller more than it has. `has_control`: of the account or container that has the keys.
void hide_foreign_keys(const Service& service, const Request& request, bool has_control, const Pairs& creators, Pairs& items);

// Makes the request one of the key's creator, within the grant's scope and the rights of its stand-in.
Outcome<> act_for_key(const Service& service, const Grant& grant, Request& request);

}  // namespace gabion::gateway::swift
