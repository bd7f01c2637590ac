// The actions of S3 that a policy may name, in AWS or in MinIO. Pure.
#pragma once

#include <string_view>

namespace gabion::gateway::s3 {

// Whether the name or pattern matches at least one.
bool names_an_action(std::string_view written);

}  // namespace gabion::gateway::s3
