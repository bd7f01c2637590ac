#include "gateway/objects/serving/audited_exchange.h"

#include "gateway/objects/envelope.h"

namespace gabion::gateway::objects {

void AuditedExchange::follow(HttpCall& call) {
  call_ = &call;
  holds_ = trail_ != nullptr && trail_->is_strict() && changes_something(call);
}

void AuditedExchange::finish(const Summary& summary, const Completion& completion) {
  const bool is_health_check = summary.operation.empty() && completion.error.empty();
  if (trail_ == nullptr || recorded_ || is_health_check) return;
  recorded_ = true;
  audit_call(*trail_, *call_, summary, completion);
}

task<bool> AuditedExchange::keep(int status, std::uint64_t bytes_out) {
  recorded_ = true;
  const Summary summary = call_->summary();
  const std::vector<audit::Event> events = audit_events(*call_, summary, {status, {}, bytes_in(), bytes_out});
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
  // A kill right after the response must not lose the record of a change.
  if (trail_ != nullptr && call_ != nullptr && !recorded_ && status < 400 && changes_something(*call_)) {
    Summary summary = call_->summary();
    summary.claimed_key.clear();  // it is not checked yet, and could be a secret
    finish(summary, {status, {}, bytes_in(), body.size()});
  }
  release_headers();
  return inner_.respond(status, std::move(body));
}

task<Result<void>> AuditedExchange::begin(int status, std::uint64_t content_length) {
  if (waits(status)) return begin_when_kept(status, content_length);
  release_headers();
  return inner_.begin(status, content_length);
}

task<Result<void>> AuditedExchange::begin_chunked(int status) {
  if (waits(status)) return begin_when_kept(status, std::nullopt);
  release_headers();
  return inner_.begin_chunked(status);
}

task<Result<void>> AuditedExchange::respond_when_kept(int status, std::string body) {
  const bool kept = co_await keep(status, body.size());
  if (!kept) co_return co_await refuse();
  release_headers();
  co_return co_await inner_.respond(status, std::move(body));
}

task<Result<void>> AuditedExchange::begin_when_kept(int status, std::optional<std::uint64_t> content_length) {
  const bool kept = co_await keep(status, content_length.value_or(0));
  if (!kept) co_return co_await refuse();
  release_headers();
  if (!content_length) co_return co_await inner_.begin_chunked(status);
  co_return co_await inner_.begin(status, *content_length);
}

task<Result<void>> AuditedExchange::refuse() {
  headers_.clear();
  const Failure error = not_audited();
  co_await call_->write_error(error);
  co_return Error(Errc::unavailable, "the audit log cannot be written");
}

}  // namespace gabion::gateway::objects
