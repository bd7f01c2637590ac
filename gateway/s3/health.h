// Health probes on the S3 port. In virtual-host style their paths are keys of the bucket.
#pragma once

#include <string>
#include <vector>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

bool is_health_check(const http::RequestHead& head, const std::vector<std::string>& domains);
// A signed request for /health/live reads that object, and is a probe only if there is no such bucket.
bool may_name_object(const http::RequestHead& head);
// References must outlive the task.
task<S3Result<>> answer_health_check(Request& request, const Service& service);

}  // namespace gabion::gateway::s3
