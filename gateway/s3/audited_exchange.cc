#include "gateway/s3/audited_exchange.h"

#include "gateway/aws/claimed_key.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/routes.h"

namespace gabion::gateway::s3 {
namespace {

bool changes_something(const Request& request) {
  const std::string& method = request.head.method;
  return method != "GET" && method != "HEAD" && method != "OPTIONS";
}

// The access key that the request is signed with, or says it is; `claimed` holds the second.
std::string_view access_key_of(const Request& request, std::string& claimed) {
  if (!request.authentication.access_key.empty()) return request.authentication.access_key;
  claimed = claimed_access_key(request.head);
  return claimed;
}

// All but what became of it.
audit::Event event_of(const Request& request, std::string_view access_key) {
  audit::Event event;
  event.type = "s3";
  event.request_id = request.exchange.request_id();
  event.source = request.head.peer;
  event.access_key = access_key;
  if (request.authentication.identity) {
    event.tenant = request.authentication.identity->tenant;
    event.principal = request.authentication.identity->arn;
  }
  if (request.service) event.principal = request.service->name;
  event.operation = request.route ? request.route->name : std::string_view(request.head.method);
  event.bucket = request.target.bucket;
  if (const std::string& owner = request.bucket.record.owner(); owner != event.tenant) event.owner = owner;
  event.key = request.target.key;
  event.version = request.parameter("versionId");
  event.detail = request.header("x-amz-copy-source");
  if (event.bucket.empty() && !request.route) event.path = request.head.path();
  event.user_agent = request.head.get("user-agent");
  return event;
}

audit::Event event_of(audit::Event request, const Request::Item& item) {
  request.key = item.key;
  request.error = item.error;
  request.user_agent = {};
  return request;
}

}  // namespace

S3Result<> check_audit(const audit::Trail* trail, const Request& request) {
  if (trail == nullptr || !trail->is_strict() || trail->works() || !changes_something(request)) return {};
  return S3Error(kServiceUnavailable, "The audit log of this server cannot be written, so it rejects changes.");
}

void AuditedExchange::follow(Request& request) {
  request_ = &request;
  holds_ = trail_ != nullptr && trail_->is_strict() && changes_something(request);
}

void AuditedExchange::finish(const S3Result<>& result) {
  const bool is_health_check = request_->route == nullptr && result;
  if (trail_ == nullptr || recorded_ || is_health_check) return;
  recorded_ = true;
  std::string claimed;
  audit::Event event = event_of(*request_, access_key_of(*request_, claimed));
  for (const Request::Item& item : request_->items) trail_->record(event_of(event, item));
  event.status = status();
  event.bytes_in = bytes_in();
  event.bytes_out = bytes_out();
  if (!result) event.error = result.error().code->name;
  trail_->record(event);
}

task<bool> AuditedExchange::keep(int status, std::uint64_t bytes_out) {
  recorded_ = true;
  std::string claimed;
  audit::Event event = event_of(*request_, access_key_of(*request_, claimed));
  std::vector<audit::Event> events;
  for (const Request::Item& item : request_->items) events.push_back(event_of(event, item));
  event.status = status;
  event.bytes_in = bytes_in();
  event.bytes_out = bytes_out;
  events.push_back(event);
  const auto kept = co_await trail_->record_durably(events);
  co_return kept.has_value();
}

void AuditedExchange::set_header(std::string_view name, std::string_view value) {
  if (holds_) headers_.emplace_back(name, value);
  else inner_.set_header(name, value);
}

void AuditedExchange::release_headers() {
  for (const auto& [name, value] : headers_) inner_.set_header(name, value);
  headers_.clear();
}

task<Result<void>> AuditedExchange::respond(int status, std::string body) {
  if (waits(status)) return respond_when_kept(status, std::move(body));
  release_headers();
  return inner_.respond(status, std::move(body));
}

task<Result<void>> AuditedExchange::begin(int status, std::uint64_t content_length) {
  if (waits(status)) return begin_when_kept(status, content_length);
  release_headers();
  return inner_.begin(status, content_length);
}

task<Result<void>> AuditedExchange::respond_when_kept(int status, std::string body) {
  const bool kept = co_await keep(status, body.size());
  if (!kept) co_return co_await refuse();
  release_headers();
  co_return co_await inner_.respond(status, std::move(body));
}

task<Result<void>> AuditedExchange::begin_when_kept(int status, std::uint64_t content_length) {
  const bool kept = co_await keep(status, content_length);
  if (!kept) co_return co_await refuse();
  release_headers();
  co_return co_await inner_.begin(status, content_length);
}

task<Result<void>> AuditedExchange::refuse() {
  headers_.clear();
  co_await respond_error(*request_, S3Error(kServiceUnavailable,
                                            "The request may have been executed, but could not be recorded in the audit log."));
  co_return Error(Errc::unavailable, "the audit log cannot be written");
}

}  // namespace gabion::gateway::s3
