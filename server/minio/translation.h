// Checks a policy that `mc admin` sends as MinIO would, and translates it as an import does. Pure.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include "common/result.h"

namespace gabion::serve::mc {

// At least one statement. invalid if it is no policy of MinIO.
Result<boost::json::array> translate(const boost::json::value& document);

}  // namespace gabion::serve::mc
