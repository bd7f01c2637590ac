#include "gateway/objects/serving/recording.h"

namespace gabion::gateway::objects {
namespace {

constexpr int kForbidden = 403;
constexpr int kUnauthorized = 401;
constexpr int kTooManyRequests = 429;
constexpr int kServerError = 500;

// All but the outcome.
audit::Event event_of(const Call& call, const Summary& summary) {
  const Transport transport = call.transport();
  audit::Event event;
  event.type = summary.api;
  event.request_id = transport.request_id;
  event.source = transport.peer;
  event.access_key = call.access_key.empty() ? summary.claimed_key : call.access_key;
  if (call.identity) {
    event.tenant = call.identity->tenant;
    event.principal = call.identity->arn;
  }
  if (call.service) event.principal = call.service->name;
  event.operation = summary.operation.empty() ? transport.method : summary.operation;
  event.bucket = call.bucket.share ? name_in_tenant(call.bucket.record.name()) : summary.bucket;
  if (const std::string& owner = call.bucket.record.owner(); owner != event.tenant) event.owner = owner;
  event.key = logged_key(call, summary.key);
  event.version = summary.version;
  event.detail = summary.detail;
  if (summary.bucket.empty() && summary.operation.empty()) event.path = summary.path;
  if (transport.user_agent) event.user_agent = *transport.user_agent;
  return event;
}

template <class Sink>
void for_each_event(const Call& call, const Summary& summary, const Completion& completion, const Sink& sink) {
  audit::Event event = event_of(call, summary);
  for (const CallState::Item& item : call.state.items) {
    audit::Event of_item = event;
    of_item.key = logged_key(call, item.key);
    of_item.error = item.error;
    of_item.user_agent = {};
    sink(of_item);
  }
  event.status = completion.status;
  event.error = completion.error;
  event.bytes_in = completion.bytes_in;
  event.bytes_out = completion.bytes_out;
  sink(event);
}

// Each dialect has its own status for SlowDown. A download that fails after its status was sent still counts.
bool is_throttled(const Completion& completion) {
  return completion.status == kTooManyRequests || (completion.status >= 400 && completion.error == s3::kSlowDown.name);
}

// A bucket's setting alone binds nobody: it may have been made while the call ran.
bool is_paid_by_requester(const Call& call) {
  const metadata::Bucket& bucket = call.bucket.record;
  if (!call.identity || !call.agrees_to_pay || is_own(call, bucket)) return false;
  return requester_pays(call, bucket) || (call.state.copied_from && requester_pays(call, call.state.copied_from->bucket));
}

}  // namespace

bool changes_something(const Call& call) {
  const std::string_view method = call.transport().method;
  return method != "GET" && method != "HEAD" && method != "OPTIONS" && method != "PROPFIND";
}

std::vector<audit::Event> audit_events(const Call& call, const Summary& summary, const Completion& completion) {
  std::vector<audit::Event> out;
  for_each_event(call, summary, completion, [&](const audit::Event& event) { out.push_back(event); });
  return out;
}

void audit_call(audit::Trail& trail, const Call& call, const Summary& summary, const Completion& completion) {
  for_each_event(call, summary, completion, [&](const audit::Event& event) { trail.record(event); });
}

bool count_charged(usage::Meter& meter, const Call& call, const Summary& summary, const Completion& completion) {
  const metadata::Bucket& bucket = call.bucket.record;
  const bool is_refused = completion.status == kForbidden || completion.status == kUnauthorized;
  if (is_throttled(completion) || (is_refused && !is_own(call, bucket) && !completion.sent_error_document)) return false;
  usage::CountedRequest counted;
  if (bucket.id() != 0 && !is_paid_by_requester(call)) {
    counted.tenant = bucket.owner();
    counted.bucket = bucket.id();
    counted.name = bucket.name();
  } else if (call.identity) {
    counted.tenant = call.identity->tenant;
  } else {
    return false;
  }
  if (completion.status < kServerError) counted.kind = summary.kind;
  counted.bytes_in = completion.bytes_in;
  counted.bytes_out = completion.bytes_out;
  meter.count(counted);
  return true;
}

}  // namespace gabion::gateway::objects
