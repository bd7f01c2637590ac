// Tells the object layer what an S3 request is going to do, before its operation runs.
#pragma once

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

using objects::kRefusalTime;

// Authorizes the request's route and admits it; sets Request::bucket. References must outlive the task.
task<S3Result<>> admit(const Service& service, Request& request);

// The object that the request names, with its parameter versionId.
objects::ObjectRef requested_object(const Request& request);
// The upload that the request names.
objects::UploadRef requested_upload(const Request& request);

}  // namespace gabion::gateway::s3
