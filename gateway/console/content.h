// How the content of files moves between a browser and the S3 port, which may be another origin than the console: through
// presigned URLs that name the console's origin. Thread-safe; references must outlive the objects and tasks.
#pragma once

#include <string>
#include <string_view>

#include "gateway/aws/authenticate.h"
#include "gateway/console/errors.h"
#include "gateway/console/json_fields.h"
#include "gateway/console/signer.h"
#include "gateway/http/address.h"
#include "gateway/iam_api/sessions.h"

namespace gabion::gateway::console {

// {"urls": [...]} for {"requests": [...]}. The S3 port decides whether a request is allowed when its URL is used.
Outcome<json::object> presign_all(const json::object& body, const Signer& signer, const http::Address& s3_port,
                                  std::string_view origin);

// Stands before the other handlers of the S3 port. It makes the responses to such URLs inert, and lets the origin in the URL read
// them whatever the CORS rules of the bucket. Other requests pass unchanged.
class ContentFront final : public http::Handler {
 public:
  ContentFront(http::Handler& next, iam::api::Sessions& sessions, std::string region, Clock& clock);
  task<void> handle(http::Exchange& exchange) override;

 private:
  task<void> serve(http::Exchange& exchange);
  // The origin in the URL; empty unless a console session has signed it.
  std::string signed_origin(const http::RequestHead& head) const;

  http::Handler& next_;
  iam::api::Sessions& sessions_;
  Clock& clock_;
  s3::AuthConfig auth_;
};

}  // namespace gabion::gateway::console
