// Responder sends and audits a response that the front makes itself instead of the core. It belongs to the request's task.
#pragma once

#include <string>
#include <string_view>

#include "gateway/iam/identity.h"
#include "gateway/swift/web/site.h"

namespace gabion::gateway::swift::front {

inline constexpr std::string_view kPlainText = "text/plain; charset=UTF-8";
inline constexpr std::string_view kHtmlText = "text/html; charset=UTF-8";

// For an error of authentication, of reading a request body, or of the metadata.
int status_of(Errc code);
std::string status_line(int status);  // "404 Not Found"
// Sets X-Trans-Id in Swift's form, which here contains the request id of the audit log.
void set_transaction_id(http::Exchange& exchange, WallMicros now);

class Responder {
 public:
  // An empty operation is not audited.
  Responder(const Site& site, http::Exchange& connection, std::string_view operation_name)
      : exchange(connection), operation(operation_name), site_(site) {}

  void set_caller(iam::IdentityPtr identity, std::string access_key);
  // For a response that hands out a credential. If the audit log is strict, fails unless the record is durable.
  task<Result<void>> record_before_response(int status);

  task<void> respond(int status, std::string_view content_type, std::string body);
  task<void> refuse(int status, std::string message);
  // The two halves of respond(), for a response that is streamed.
  void set_headers(std::string_view content_type);
  void record(int status);

  http::Exchange& exchange;
  std::string_view operation;
  std::string detail;             // for the audit record
  std::string realm = "unknown";  // of a 401

 private:
  audit::Event event(int status) const;

  const Site& site_;
  iam::IdentityPtr identity_;
  std::string access_key_;
  bool recorded_ = false;
};

}  // namespace gabion::gateway::swift::front
