// What of a request is charged, and to whom: to the owner of its bucket, whoever sent it, or to the sender's tenant where it is
// about no bucket. A refusal is charged only in a bucket of the sender's tenant, or his bill would tell him which buckets others
// have. Nobody pays for a request that failed here; its bytes count all the same.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/ErrorCodeBilling.html
#pragma once

#include "gateway/s3/request.h"
#include "gateway/usage/meter.h"

namespace gabion::gateway::s3 {

// For a request that is over. False: nobody pays for it.
bool count_charged(const Request& request, usage::Meter& meter);

}  // namespace gabion::gateway::s3
