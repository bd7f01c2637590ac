// What the audit log is told of a request to the query APIs. Parameters are told that name things; what is not known to do so
// may be a secret: a password, a token, a code of a second factor.
#pragma once

#include <string>

#include "gateway/audit/trail.h"
#include "gateway/aws/authenticate.h"
#include "gateway/http/exchange.h"
#include "gateway/iam_api/actions.h"
#include "gateway/iam_api/parameters.h"

namespace gabion::gateway::iam::api {

// A request as far as it was understood.
struct AuditedCall {
  AuditedCall() = default;
  void note(const Parameters& parameters);
  bool changes_something() const;
  // Refuses what would change something that a strict log cannot record.
  ApiResult<> check(const audit::Trail* trail) const;
  // False when the answer must not be given, as its record is not durable.
  task<bool> record(audit::Trail* trail, http::Exchange& exchange, int status, std::string_view error,
                    std::size_t bytes_out) const;

  const Action* action = nullptr;
  s3::Authentication caller;
  std::string claimed_key;  // recorded if the caller is not authenticated
  std::string detail;
};

}  // namespace gabion::gateway::iam::api
