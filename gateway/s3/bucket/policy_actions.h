// The actions of S3 that a policy may name, in AWS or in MinIO. Pure.
#pragma once

#include <string_view>

namespace gabion::gateway::s3 {

// Whether the name or pattern matches at least one.
bool names_an_action(std::string_view written);
// In AWS's upper and lower case; `written` itself if there is no such action.
std::string_view spelled_action(std::string_view written);

// The second permission that a request needs, or nothing. Attributes describe the content, so they need the right to read it.
constexpr std::string_view accompanying_action(std::string_view action) {
  if (action == "s3:GetObjectAttributes") return "s3:GetObject";
  return action == "s3:GetObjectVersionAttributes" ? "s3:GetObjectVersion" : "";
}

}  // namespace gabion::gateway::s3
