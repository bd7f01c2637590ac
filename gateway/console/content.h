// How the content of files moves between a browser and the S3 port, which may be another origin than the console: through
// presigned URLs that name the console's origin. Thread-safe; references must outlive the objects and tasks.
#pragma once

#include <string>
#include <string_view>

#include "gateway/aws/authenticate.h"
#include "gateway/console/errors.h"
#include "gateway/console/json_fields.h"
#include "gateway/console/s3_location.h"
#include "gateway/console/signer.h"
#include "gateway/iam_api/sessions.h"

namespace gabion::gateway::console {

// {"urls": [...]} for {"requests": [...]}. The S3 port decides whether a request is allowed when its URL is used.
// With "at_guess" the URLs are for the guessed address. Only this cluster's S3 port answers "gabion" to the action "probe".
Outcome<json::object> presign_all(const json::object& body, const Signer& signer, const S3Location::Found& location,
                                  std::string_view origin);

// Whether the URL names the request's own host as the console's origin.
bool is_for_console_at_own_host(const http::RequestHead& head);

// Stands before the other handlers of the S3 port. It makes the responses to such URLs inert, and lets the origin in the URL read
// them whatever the CORS rules of the bucket. Other requests pass unchanged.
class ContentFront final : public http::Handler {
 public:
  ContentFront(http::Handler& next, iam::api::Sessions& sessions, std::string region, Clock& clock);
  task<void> handle(http::Exchange& exchange) override;

  // The console's own ports serve these URLs and share links too, in a sandbox, because a browser may not reach the S3 port.
  static bool is_for_console_port(const http::RequestHead& head);
  task<void> handle_on_console_port(http::Exchange& exchange);

 private:
  task<void> serve(http::Exchange& exchange, bool needs_session);
  // The origin in the URL; empty unless a console session has signed it.
  std::string signed_origin(const http::RequestHead& head) const;

  http::Handler& next_;
  iam::api::Sessions& sessions_;
  Clock& clock_;
  s3::AuthConfig auth_;
};

}  // namespace gabion::gateway::console
