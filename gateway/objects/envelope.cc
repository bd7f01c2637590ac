#include "gateway/objects/envelope.h"

#include <algorithm>

#include "gateway/aws/claimed_key.h"
#include "gateway/http/methods.h"
#include "gateway/objects/access_log.h"
#include "gateway/objects/rules/backend.h"
#include "gateway/objects/serving/recording.h"
#include "gateway/objects/trace.h"

namespace gabion::gateway::objects {

Transport HttpCall::transport() const {
  Transport out;
  out.method = head.method;
  out.peer = head.peer;
  out.request_id = exchange.request_id();
  out.host_id = exchange.host_id();
  out.host = head.get("host");
  out.referer = head.find("referer");
  out.user_agent = head.find("user-agent");
  out.encrypted = head.encrypted;
  out.tls_version = head.tls_version;
  out.tls_cipher = head.tls_cipher;
  return out;
}

task<Result<void>> HttpCall::keep_alive() const {
  if (early == nullptr || slow_ == nullptr) return Call::keep_alive();
  return slow_->keep_alive(*early);
}

task<void> HttpCall::hold_refusal(Clock& clock) const {
  // Other requests have the admission slot meanwhile.
  if (state.permit) state.permit->rest();
  co_await clock.sleep(kRefusalTime - (clock.now() - received) % kRefusalTime);
  if (state.permit) state.permit->go_on();
}

Outcome<> HttpCall::refuse_s3_protection_headers() const {
  constexpr std::string_view kPrefixes[] = {"x-amz-server-side-encryption", "x-amz-object-lock-", "x-amz-bucket-object-lock-"};
  if (head.method == "GET" || head.method == "HEAD") return {};
  for (const http::Header& header : head.headers) {
    if (std::ranges::none_of(kPrefixes, [&](std::string_view prefix) { return header.name.starts_with(prefix); })) continue;
    return Failure(s3::kInvalidRequest, "The header " + header.name + " works only with the S3 API. Nothing was changed.");
  }
  return {};
}

void HttpCall::meter_sent_bytes() {
  if (meter_ == nullptr) return;
  Completion so_far;
  so_far.status = slow_->status();
  so_far.bytes_out = slow_->bytes_out() - metered_bytes_;
  metered_bytes_ += so_far.bytes_out;
  count_charged(*meter_, *this, Summary(), so_far);
}

Envelope::Envelope(const Layer& layer, http::Exchange& connection)
    : backend_(*layer.backend_),
      start_(backend_.clock.now()),
      began_(backend_.clock.wall()),
      permit_(backend_.companions.limiter),
      limited_(connection, permit_),
      timed_(limited_, backend_.clock),
      held_(backend_.companions.settle_usage ? std::make_unique<HeldExchange>(timed_) : nullptr),
      slow_(held_ ? static_cast<http::Exchange&>(*held_) : timed_, backend_.clock, start_),
      audited_(slow_, backend_.companions.audit) {}

void Envelope::attach(HttpCall& call) {
  call_ = &call;
  call.slow_ = &slow_;
  call.meter_ = backend_.companions.meter;
  call.received = call.state.rights_read = start_;
  call.version_ids = backend_.options.version_ids;
  call.state.permit = &permit_;
  // A change reads pages for its own work, and must not stop halfway because listings hold the memory.
  if (http::asks_for_content(call.head.method)) call.state.page_memory.set_account(limited_.response_account());
  audited_.follow(call);
}

task<Duration> Envelope::finish(const Outcome<>& result) {
  const Companions& companions = backend_.companions;
  if (!result && !slow_.responded()) {
    if (result.error().code->status == 403) co_await call_->hold_refusal(backend_.clock);
    permit_.rest();
    co_await call_->write_error(result.error());
  }
  Summary summary = call_->summary();
  summary.claimed_key = s3::loggable_access_key(std::move(summary.claimed_key), &backend_.credentials);
  const Completion completion{slow_.status(), result ? std::string_view() : result.error().code->name, slow_.bytes_in(),
                              slow_.bytes_out(), call_->sent_error_document};
  Completion unmetered = completion;
  unmetered.bytes_out -= call_->metered_bytes_;
  const bool charged = companions.meter != nullptr && count_charged(*companions.meter, *call_, summary, unmetered);
  if (held_) {
    permit_.rest();
    // A server that fails, or sheds load, says so at once.
    if (charged && completion.status < 500) co_await companions.settle_usage();
    co_await held_->release();
  }
  audited_.finish(summary, completion);
  const Duration latency = backend_.clock.now() - start_;
  if (companions.trace != nullptr && companions.trace->has_listeners()) {
    companions.trace->add(audit_events(*call_, summary, completion).back(), began_, latency);
  }
  if (companions.access_log)
    log_access(*companions.access_log, *call_, summary, completion, {began_, latency, timed_.turnaround()});
  co_return latency;
}

}  // namespace gabion::gateway::objects
