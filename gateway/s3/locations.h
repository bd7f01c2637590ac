// The addresses that responses give for the bucket and the object of an admitted request. They name the tenant wherever a request
// without credentials would otherwise mean the default tenant's bucket. Pure functions.
#pragma once

#include <string>

#include "gateway/s3/request.h"

namespace gabion::gateway::s3 {

// An absolute URL.
std::string object_location(const Request& request);
// A path, as AWS gives it, or an absolute URL if the request's host cannot serve that path.
std::string bucket_location(const Request& request);

}  // namespace gabion::gateway::s3
