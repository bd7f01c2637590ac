// Creates the counterpart of a bucket of the source and copies its configuration, as far as the job's step asks for that.
#pragma once

#include <string>

#include "maintenance/import/job.h"

namespace gabion::importer {

// invalid, not_found: this bucket cannot be imported. Other errors are the job's. `job` must outlive the task.
task<Result<BucketPair>> set_up_bucket(Job& job, std::string name);
// For the end of STEP_FINISH. Before, the rules would expire versions that the next pass loads again.
task<Result<void>> enable_lifecycle(Job& job, std::string name);

}  // namespace gabion::importer
