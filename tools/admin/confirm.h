// The confirmation of commands that destroy data: the operator types the name of what they are about.
#pragma once

#include <string>
#include <string_view>

#include "tools/admin/session.h"

namespace gabion::admin {

// `confirm` is the value of --confirm; without one, a terminal is asked. `what` is what the question says will be destroyed.
bool is_meant(const std::string& name, const std::string& confirm, std::string_view what = "it");
// Says how to confirm, and gives the exit code.
int not_meant(Session& session, const std::string& name);

}  // namespace gabion::admin
