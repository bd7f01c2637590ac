// Rewrites a policy of MinIO so that it means the same under AWS's rules, which Gabion follows. Pure.
// Source: https://github.com/minio/pkg/tree/main/policy, and checkRequestAuthType in MinIO's cmd/auth-handler.go
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <string>
#include <vector>

#include "common/clock.h"
#include "common/result.h"

namespace gabion::minio {

// The condition key that has a command's action in MinIO, such as "admin:CreateUser". Other requests lack it.
// An admin action becomes all of IAM's actions under that condition.
inline constexpr std::string_view kMinioActionKey = "gabion:MinioAction";

struct Policy {
  Policy() = default;
  boost::json::array statements;    // none if it has no S3 or admin action
  std::vector<std::string> non_s3;  // actions of MinIO's own APIs, such as admin:*
  bool denies = false;
};

// invalid if it is not a policy.
Result<Policy> translate_policy(const boost::json::value& document);
std::string policy_text(const boost::json::array& statements);
// The last statement in the policy of an access key that expires.
boost::json::object denial_after(WallMicros expires);
// An element that is a list, one value, or absent.
boost::json::array as_list(const boost::json::value* value);

}  // namespace gabion::minio
