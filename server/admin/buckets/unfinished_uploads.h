// What the unfinished uploads of buckets hold, and how long they have been idle. It only reads, without authorization. The
// references must outlive the tasks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/clock.h"
#include "metadata/metadata.h"

namespace gabion::serve {

struct UploadProgress {
  std::uint64_t bytes = 0;
  WallMicros last_activity = 0;  // its start, or the arrival of its last part
};
// Absent: the upload has ended.
task<Result<std::optional<UploadProgress>>> read_upload_progress(metadata::Metadata& metadata, Context ctx,
                                                                 metadata::BucketId bucket, metadata::Upload upload);

// The unfinished uploads of one bucket that have long had no new part.
struct IdleUploads {
  std::string tenant, bucket;
  std::uint64_t count = 0, bytes = 0;
};

struct SurveyedUploads {
  std::uint64_t idle_seconds = 0;  // at least
  std::vector<IdleUploads> buckets;
  bool is_complete = true;  // false: there may be more
};

// The uploads with parts that have been idle for so long, in all tenants, as far as they can be found until the deadline.
task<SurveyedUploads> survey_uploads(metadata::Metadata& metadata, Clock& clock, Context ctx, std::uint64_t idle_seconds);

}  // namespace gabion::serve
