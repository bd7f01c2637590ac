// PresignedExchange turns the headers that a presigned URL carries in its query into real headers, so that every operation reads
// them in one place. For one request, on its task; `inner` must outlive it.
#pragma once

#include "gateway/aws/authenticate.h"
#include "gateway/aws/uri.h"
#include "gateway/http/relayed_exchange.h"

namespace gabion::gateway::s3 {

class PresignedExchange final : public http::RelayedExchange {
 public:
  // True for every request that can authenticate as presigned. The names in a query may be percent-encoded, so they are not read.
  static bool may_be_one(const http::RequestHead& head) { return head.get("authorization").empty() && !head.query().empty(); }

  explicit PresignedExchange(http::Exchange& inner) : RelayedExchange(inner), head_(inner.head()) {}

  // Call it once, after the signature was verified. A header that was sent takes precedence over the query. InvalidRequest if it
  // would replace a condition or a digest.
  S3Result<> hoist_headers(const RequestTarget& uri, const Authentication& authentication);

  const http::RequestHead& head() const override { return head_; }

 private:
  http::RequestHead head_;
};

}  // namespace gabion::gateway::s3
