// How far the lifecycle rules of buckets are carried out, for operators. `metadata` and `clock` must outlive the task.
#pragma once

#include <boost/json/object.hpp>

#include "common/clock.h"
#include "common/context.h"
#include "common/result.h"
#include "common/task.h"
#include "metadata/metadata.h"

namespace gabion::serve {

task<Result<boost::json::object>> lifecycle_status(Context ctx, metadata::Metadata& metadata, Clock& clock);

}  // namespace gabion::serve
