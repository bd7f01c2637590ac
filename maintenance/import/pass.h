// A pass goes through the buckets and keys of the source in order, many keys at once, from where the job's progress says.
#pragma once

#include "maintenance/import/job.h"

namespace gabion::importer {

// Adds to Progress.pass. After an error, the progress says where to go on. `job` must outlive the task.
task<Result<void>> run_pass(Job& job);

}  // namespace gabion::importer
