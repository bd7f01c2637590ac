// Changes who signs in as a user. The user keeps its id, and so its files, shares, links, keys and devices. Callers authorize.
// Thread-safe; the backend must outlive the task.
#pragma once

#include <map>
#include <string>

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

struct Binding {
  enum class Source { ldap, openid, local };
  Source source = Source::ldap;
  std::string name;                                    // with which the person signs in there
  bool replace = false;                                // if the person has another user, disable that one
  std::map<std::string, std::string> bucket_policies;  // with `replace`: all of the tenant, by bucket
};

// Ends the user's password and sessions. Returns the name of the user that was replaced, if any.
task<Result<std::string>> bind_user(const Backend& backend, Context ctx, Actor actor, std::string user, Binding binding);

}  // namespace gabion::gateway::iam::api
