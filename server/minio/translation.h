// A policy that `mc admin` sends, in AWS's grammar: its S3 statements as an import translates them, and its admin:... actions as
// the IAM actions that the same commands need here. Pure.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include "common/result.h"

namespace gabion::serve::mc {

// At least one statement. invalid if it is no policy of MinIO.
Result<boost::json::array> translate(const boost::json::value& document);

}  // namespace gabion::serve::mc
