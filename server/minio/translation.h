// A policy that `mc admin` sends, in AWS's grammar: its S3 statements as an import translates them, and its admin:... actions as
// IAM's actions within the commands of that name. Pure.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include "common/result.h"

namespace gabion::serve::mc {

// The condition key that has a command's action in MinIO, such as "admin:CreateUser". Other requests lack it.
inline constexpr std::string_view kMinioActionKey = "gabion:MinioAction";

// At least one statement. invalid if it is no policy of MinIO.
Result<boost::json::array> translate(const boost::json::value& document);

}  // namespace gabion::serve::mc
