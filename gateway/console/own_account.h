// The routes with which signed-in users manage their own sessions, devices and recovery codes. They exist only in the console,
// because an access key must not be enough for them. Thread-safe.
#pragma once

#include <string_view>

#include "gateway/console/json_fields.h"
#include "gateway/console/sign_in.h"

namespace gabion::gateway::console {

// The references must outlive the task that gets it.
struct OwnCall {
  const iam::api::Backend& backend;
  http::Exchange& exchange;
  const Visitor& visitor;
  json::object body;
};

struct OwnRoute {
  std::string_view method, name;
  task<Result<json::object>> (*handler)(const OwnCall& call, const iam::User& user);

  // denied for a tenant's root.
  task<Result<json::object>> run(OwnCall call) const;
};

// nullptr if there is none.
const OwnRoute* find_own_route(std::string_view method, std::string_view name);

// Adds a new session to its user's list. A failure is only logged: users must be able to sign in to a store that is full.
task<void> note_session(const iam::api::Backend& backend, http::Exchange& exchange, const Visitor& visitor);

}  // namespace gabion::gateway::console
