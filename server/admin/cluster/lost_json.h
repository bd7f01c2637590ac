// The list of lost objects as the admin API shows it: by tenant, bucket, key and version, a page at a time.
#pragma once

#include <boost/json/object.hpp>

#include "maintenance/health/health_records.h"

namespace gabion::serve {

inline constexpr std::size_t kLostObjectsPerPage = 1000;

// `cursor` is "next" of the page before, or empty. invalid when it is neither.
task<Result<boost::json::object>> lost_objects_page(metadata::RecordFollower& records, Context ctx, std::string cursor);

}  // namespace gabion::serve
