// Answers browsers that visit a bucket as a website: by its configuration (website.h), with objects that everybody may read, and
// with errors that people can read. References must outlive the task.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/WebsiteEndpoints.html
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// From "DOMAIN", of the default tenant, and "TENANT:DOMAIN".
WebsiteDomains parse_website_domains(const std::vector<std::string>& entries);
// The bucket, with its tenant, whose website a Host names; nullopt for a Host of the S3 dialect.
std::optional<std::string> website_bucket(std::string_view host, const WebsiteDomains& domains);

// Always answers; an error tells what was wrong.
task<S3Result<>> answer_from_website(const Service& service, Request& request, std::string bucket);

}  // namespace gabion::gateway::s3
