// Where a bucket has its access log written, as S3 writes it. A parser of bytes from outside: bounded, and strict.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketLogging.html
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/aws/authenticate.h"
#include "gateway/aws/error.h"
#include "gateway/s3/reports.pb.h"

namespace gabion::gateway::s3 {

// nullopt: there is to be no log. The target is as the client calls it.
S3Result<std::optional<Logging>> parse_logging(std::string body, const CredentialSource& tenants);

std::string logging_xml(const std::optional<Logging>& logging);

}  // namespace gabion::gateway::s3
