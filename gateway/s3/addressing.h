// Virtual-host style without the setting `domains`, which SDKs use by default for any endpoint that is not an IP address. Below
// .localhost such a request reaches its bucket. Below other hosts it is read as path style, and its error says so. Thread-safe.
// References must outlive the tasks.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

struct HostBucket {
  std::string bucket, domain;
};
// Each way to read a Host as BUCKET.DOMAIN, the longest bucket first. Empty for an IP address.
std::vector<HostBucket> possible_buckets(std::string_view host);

// The tenant whose buckets a request means, before its signature is checked. A preflight request is not signed, but that of a
// presigned URL has its key in the query. `form_fields` is nullptr unless the request is a form.
std::string claimed_tenant(const Service& service, const Request& request, const http::RequestHead* form_fields = nullptr);

// For a Host below .localhost: the rest of it if it begins with the request's bucket, and otherwise "".
task<S3Result<std::string>> find_implied_domain(const Service& service, Request& request, const http::RequestHead* form_fields);

// Adds the remedies to the message if the client may have put its bucket into the Host.
task<S3Error> explain_addressing(const Service& service, const Request& request, S3Error error);

}  // namespace gabion::gateway::s3
