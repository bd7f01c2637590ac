// What the audit log, the meter and the access log are told of a call.
#pragma once

#include <cstdint>
#include <vector>

#include "gateway/audit/trail.h"
#include "gateway/objects/call.h"

namespace gabion::gateway::objects {

// How a call ended.
struct Completion {
  int status = 0;
  std::string_view error;  // the name of its code
  std::uint64_t bytes_in = 0, bytes_out = 0;
  bool sent_error_document = false;  // the body is an object of the bucket, although the status is an error
};

bool changes_something(const Call& call);

// For a change whose record a strict audit log could not make durable.
inline Failure not_audited() {
  return {s3::kServiceUnavailable, "The request may have been executed, but could not be recorded in the audit log."};
}

// One event for each key of a deletion of several, and last that of the call. They refer to `call` and `summary`.
std::vector<audit::Event> audit_events(const Call& call, const Summary& summary, const Completion& completion);
void audit_call(audit::Trail& trail, const Call& call, const Summary& summary, const Completion& completion);

// The owner of the bucket pays. The caller's tenant pays if there is no bucket, or under Requester Pays. A refusal is charged
// only in a bucket of the caller's tenant, or its bill would reveal the buckets of others. A throttled call is free. So is a
// server error, but its bytes count. False: nobody pays.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/ErrorCodeBilling.html
bool count_charged(usage::Meter& meter, const Call& call, const Summary& summary, const Completion& completion);

}  // namespace gabion::gateway::objects
