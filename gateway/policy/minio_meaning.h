// Rewrites the parts of a policy that mean something else in MinIO than under AWS's rules. Pure.
#pragma once

#include <boost/json/value.hpp>
#include <string>
#include <string_view>

namespace gabion::gateway::policy {

// The action on versions that MinIO covers with this one; empty: there is none.
std::string_view version_action(std::string_view action);

// In MinIO a user's id is its name, and a request without a version, referrer or user agent has an empty one.
void adapt_minio_statement(boost::json::value& statement);
// The same for each statement of a policy that parses. The text stays as it is if none changes.
std::string adapt_minio_policy(std::string text);

}  // namespace gabion::gateway::policy
