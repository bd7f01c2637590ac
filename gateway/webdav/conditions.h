// What must hold before a request may proceed: HTTP's conditional headers, the If header, and the tokens of the locks that are in
// its way. References must outlive the tasks.
#pragma once

#include <cstdint>
#include <optional>

#include "gateway/webdav/resource.h"

namespace gabion::gateway::webdav {

// What a request does to a resource, which decides whose locks count.
enum class Effect {
  change,   // its own
  create,   // also those of its folder
  replace,  // its own and those below it
  remove,   // all of these
};

// Whether the caller has created the lock and has sent its token.
bool holds(const Request& request, const Lock& lock);
// kLocked unless the caller holds a lock of everything locked that the effect reaches.
Outcome<> check_locks(const Request& request, const Resource& resource, Effect effect);

// PreconditionFailed unless all conditional headers hold. `destination` may be nullptr. GET and HEAD use is_unmodified() too.
task<Outcome<>> check_conditions(const Service& service, const Request& request, const Resource& resource,
                                 const Resource* destination = nullptr);
bool is_unmodified(const Request& request, const Resource& resource);
// Whether If-Range is absent or names the file as it is.
bool range_applies(const Request& request, const Resource& file);

// If the file is locked, or the request has conditions on its state: the revision that was checked, which the write must find.
std::optional<std::uint64_t> checked_revision(const Request& request, const Resource& resource);

}  // namespace gabion::gateway::webdav
