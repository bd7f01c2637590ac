// Requester Pays: callers of other tenants must agree to pay, and objects::count_charged() then charges them. Pure.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/RequesterPaysBuckets.html
#pragma once

#include "gateway/s3/request.h"

namespace gabion::gateway::s3 {

// Tells the caller that it pays. Only for who may use the bucket: others do not learn that it exists.
void set_payer_header(Request& request);
// The same after a copy, if only its source has Requester Pays.
void set_payer_header_of_source(Request& request);

}  // namespace gabion::gateway::s3
