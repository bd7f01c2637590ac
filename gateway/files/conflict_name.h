// The names of the conflict copies that the server makes. Pure.
#pragma once

#include <string>

#include "gateway/objects/trees.h"

namespace gabion::gateway::files {

// Always the same for one version. It has the sync client's form, so that the client lists it too.
std::string conflict_name(const objects::Entry& file);

}  // namespace gabion::gateway::files
