// People in a tenant's directory who have no user yet, because they have not signed in. They get one when somebody chooses them.
// Callers authorize. Thread-safe; the backend must outlive the tasks.
#pragma once

#include <string>
#include <vector>

#include "gateway/iam_api/call.h"

namespace gabion::gateway::iam::api {

struct Newcomer {
  std::string name;  // for enroll_user()
  std::string display_name;
  std::string id;  // of the person's user, if there is one
};

// A few with the text in either name. None if the directory fails, so that the tenant's users can still be chosen.
task<std::vector<Newcomer>> find_newcomers(const Backend& backend, std::string tenant_name, std::string text);

// If `name` is a person in the directory rather than a user, returns the id of that person's user, which is created if
// necessary. Otherwise returns `name`.
task<Result<std::string>> enroll_user(const Backend& backend, Context ctx, std::string tenant_name, std::string name);

// conflict if `user` was found by a name that the directory has given to another person. While the directory is down, only the
// recorded names count. `user` belongs to `tenant`.
task<Result<void>> check_one_person(const Backend& backend, TenantPtr tenant, std::string name, const User& user);

// denied if the user of this name is from the directory, which has since given the name to another person.
task<Result<void>> check_name_not_reused(const Backend& backend, TenantPtr tenant, std::string name);

// Fails if a local user with this name would keep somebody in the directory from signing in.
task<Result<void>> check_invitable(const Backend& backend, Context ctx, std::string tenant_name, std::string name);

}  // namespace gabion::gateway::iam::api
