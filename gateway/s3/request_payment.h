// Who pays for requests to a bucket: its owner, or with "Requester" whoever sends them, and then he must say that he knows. What
// is counted for the bucket stays its owner's. Pure.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/RequesterPaysBuckets.html
#pragma once

#include "gateway/s3/request.h"

namespace gabion::gateway::s3 {

// Tells the caller that it pays. Only for who may use the bucket: others do not learn that it exists.
void set_payer_header(Request& request);

}  // namespace gabion::gateway::s3
