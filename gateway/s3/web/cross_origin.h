// What browsers need before a page of another site may use a bucket: the answer to their preflight request, and headers in the
// answers to the requests themselves. A bucket's CORS rules decide (cors.h). References must outlive the tasks.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/RESTOPTIONSobject.html
#pragma once

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// Answers an OPTIONS request. Anybody may ask. AccessForbidden, also for a bucket that does not exist; BadRequest without an
// Origin.
task<S3Result<>> answer_preflight(const Service& service, Request& request);

// Sets the headers that let the page read the answer, errors too, when a rule allows it. For requests with an Origin, of which
// the bucket is known or not.
task<void> allow_cross_origin(const Service& service, Request& request);

}  // namespace gabion::gateway::s3
