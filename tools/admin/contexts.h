// Named contexts: the endpoint and keys of a cluster, in a private file of the user. Blocks.
#pragma once

#include <optional>
#include <string>

#include "common/result.h"
#include "tools/admin/session.h"

namespace gabion::admin {

struct NamedContext {
  std::string name, endpoint, access_key, secret_key, ca_file;
  bool insecure = false;
};

// With an empty name, the one that `context use` chose, if there is any.
Result<std::optional<NamedContext>> find_context(const std::string& name);

int context_list(Session& session);
int context_add(Session& session, const NamedContext& context);  // replaces one of the same name
int context_use(Session& session, const std::string& name);      // empty: none
int context_remove(Session& session, const std::string& name);

}  // namespace gabion::admin
