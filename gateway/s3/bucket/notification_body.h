// The event notifications of a bucket as S3 writes them, and as they are stored. A parser of bytes from outside: bounded, and it
// refuses whatever cannot be told.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketNotificationConfiguration.html
#pragma once

#include <string>
#include <vector>

#include "common/rng.h"
#include "gateway/aws/error.h"
#include "gateway/upkeep/notifications.pb.h"

namespace gabion::gateway::s3 {

// `targets` are the names of those that operators have configured. Notifications without an id get one.
S3Result<upkeep::Notifications> parse_notifications(std::string body, const std::vector<std::string>& targets, Rng& rng);

std::string notifications_xml(const upkeep::Notifications& notifications, const std::vector<std::string>& targets);

}  // namespace gabion::gateway::s3
