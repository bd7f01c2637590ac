// Request is one request of the Swift API: what it names, who sent it, and how it is answered. It lives on the request's task.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/objects/envelope.h"
#include "gateway/swift/bulk/report.h"
#include "gateway/swift/limits.h"
#include "gateway/swift/service.h"
#include "gateway/swift/target.h"

namespace gabion::gateway::swift {

struct Route;

class Request final : public objects::HttpCall {
 public:
  explicit Request(http::Exchange& connection) : HttpCall(connection) { upload_bytes_max = kObjectBytesMax; }

  objects::Summary summary() const override;
  objects::AccessDetails access_details() const override;
  policy::Values find_fact(std::string_view key) const override;
  task<void> write_error(const Failure& error) override;

  objects::BucketRef container() const { return {tenant, target.container}; }
  // The name by which this request's client knows the account of a tenant.
  std::string account_of(std::string_view other_tenant) const;
  // Replaces control characters.
  void set_header(std::string_view name, std::string_view value) {
    exchange.set_header(name, http::sanitize_header_value(value));
  }
  // Sends a response without a body.
  task<Outcome<>> respond_empty(int status);
  // Sends a document in UTF-8. HEAD requests get its headers only.
  task<Outcome<>> respond_document(int status, std::string_view type, std::string body);

  // From now on the outcome, also a failure, goes into the body of a response with `status`, and keep_alive() sends white space.
  // With `at_once` the response begins now.
  task<Outcome<>> begin_report(int status, bool at_once);
  bool is_reporting() const { return early != nullptr; }
  // Sends `report` with this outcome.
  task<Outcome<>> respond_report(int status, std::string message);

  Target target;       // of a COPY, its destination once that is known
  std::string tenant;  // of the target's account
  const Route* route = nullptr;
  bool has_token = false;  // and it is valid
  std::string copy_source;
  front::Report report;

 private:
  std::string_view report_type() const;

  objects::EarlyResponse heartbeat_;
};

// Reads settings, or asks what a user may do. It is not recorded.
class UnrecordedCall final : public objects::Call {
 public:
  using Call::Call;
  objects::Transport transport() const override { return {}; }
  objects::Summary summary() const override { return {}; }
  objects::AccessDetails access_details() const override { return {}; }
};

// The tenant of an account name. A name that no tenant can have is denied like an account that does not exist.
Outcome<std::string> tenant_of(const Service& service, std::string_view account);
// Fails unless the request has no body. `message` names what needs none.
task<Outcome<>> expect_no_body(Request& request, std::string_view message);
// The failure for an error of Exchange::read_body().
Failure body_failure(const Error& error);

}  // namespace gabion::gateway::swift
