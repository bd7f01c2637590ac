#include "gateway/objects/inner_call.h"

#include <fmt/format.h>

#include "common/encoding.h"
#include "gateway/objects/access_log.h"
#include "gateway/objects/rules/backend.h"
#include "gateway/objects/serving/recording.h"

namespace gabion::gateway::objects {
namespace {

std::string random_request_id(Rng& rng) {
  std::uint64_t bits = 0;
  rng.fill(std::as_writable_bytes(std::span(&bits, 1)));
  return fmt::format("{:016X}", bits);
}

}  // namespace

Standby::Standby(const Call& call) : call_(call), permit_(std::exchange(call.state.permit, nullptr)) {
  if (permit_) permit_->rest();
}

Standby::~Standby() {
  call_.state.permit = permit_;
  if (permit_) permit_->go_on();
}

InnerCall::InnerCall(const Layer& layer, const Call& outer, Step step)
    : Call(outer.context),
      backend_(*layer.backend_),
      outer_(&outer),
      step_(std::move(step)),
      began_(backend_.clock.wall()),
      permit_(backend_.companions.limiter) {
  identity = outer.identity;
  access_key = outer.access_key;
  state.authenticated = outer.state.authenticated;
  state.session_token = outer.state.session_token;
  state.find_caller = outer.state.find_caller;
  state.rights_read = outer.state.rights_read;
  state.page_memory.set_account(outer.state.page_memory.account());
  limited_by = outer.limited_by;
  service = outer.service;
  scope = outer.scope;
  upload_bytes_max = outer.upload_bytes_max;
  agrees_to_pay = outer.agrees_to_pay;
  version_ids = outer.version_ids;
  lock_tokens = outer.lock_tokens;
  relocates = outer.relocates;
  is_counted = outer.is_counted;
  undoes = outer.undoes;
  visited_folder = outer.visited_folder;
  received = backend_.clock.now();
  state.permit = &permit_;
  if (outer.state.permit) outer.state.permit->rest();
}

InnerCall::InnerCall(const Layer& layer, Context ctx, ServiceCaller caller, Step step)
    : InnerCall(*layer.backend_, ctx, std::move(caller), std::move(step)) {}

InnerCall::InnerCall(const Backend& backend, Context ctx, ServiceCaller caller, Step step)
    : Call(ctx),
      backend_(backend),
      outer_(nullptr),
      step_(std::move(step)),
      request_id_(random_request_id(backend.rng)),
      began_(backend.clock.wall()),
      permit_(backend.companions.limiter) {
  service = std::move(caller);
  version_ids = backend.options.version_ids;
  received = state.rights_read = backend.clock.now();
  state.permit = &permit_;
}

InnerCall::~InnerCall() {
  if (outer_ && outer_->state.permit) outer_->state.permit->go_on();
}

task<Outcome<>> InnerCall::finish(Outcome<> result) {
  const Companions& companions = backend_.companions;
  permit_.rest();
  const Summary described = summary();
  Completion completion;
  completion.status = result ? 200 : result.error().code->status;
  if (!result) completion.error = result.error().code->name;
  // The bytes of a client's request are counted on its connection.
  if (!outer_) completion.bytes_in = state.object_size.value_or(0);
  // The durable record and the settled usage of the outer call cover those that came before them.
  const bool charged = companions.meter != nullptr && count_charged(*companions.meter, *this, described, completion);
  if (!outer_ && charged && companions.settle_usage && completion.status < 500) co_await companions.settle_usage();
  if (companions.audit && companions.audit->is_strict() && !outer_ && result) {
    const std::vector<audit::Event> events = audit_events(*this, described, completion);
    const auto recorded = co_await companions.audit->record_durably(events);
    if (!recorded) result = not_audited();
  } else if (companions.audit) {
    audit_call(*companions.audit, *this, described, completion);
  }
  const Duration latency = backend_.clock.now() - received;
  if (companions.access_log) log_access(*companions.access_log, *this, described, completion, {began_, latency, latency});
  co_return result;
}

Transport InnerCall::transport() const {
  Transport out;
  if (outer_) {
    out = outer_->transport();
  } else {
    out.request_id = out.host_id = request_id_;
    out.encrypted = true;  // it crosses no network
  }
  out.method = step_.method;
  return out;
}

Summary InnerCall::summary() const {
  Summary out;
  out.api = outer_ ? outer_->summary().api : "s3";
  out.operation = step_.operation;
  const bool reads = (step_.method == "GET" || step_.method == "HEAD") && !step_.operation.starts_with("List");
  out.kind = step_.method == "DELETE" ? usage::RequestKind::erase : reads ? usage::RequestKind::read : usage::RequestKind::write;
  out.bucket = step_.bucket;
  out.key = step_.key;
  out.detail = detail_;
  return out;
}

AccessDetails InnerCall::access_details() const {
  AccessDetails out;
  if (outer_) {
    out = outer_->access_details();
  } else {
    out.request = fmt::format("{} /{}/{} HTTP/1.1", step_.method, percent_encode(step_.bucket, Slash::encode),
                              percent_encode(step_.key, Slash::keep));
  }
  const std::string api = outer_ ? out.operation.substr(0, out.operation.find('.')) : "REST";
  out.operation = fmt::format("{}.{}.{}", api, step_.method, step_.key.empty() ? "BUCKET" : "OBJECT");
  return out;
}

policy::Values InnerCall::find_fact(std::string_view key) const { return outer_ ? outer_->find_fact(key) : policy::Values(); }

void InnerCall::note_policy_use(std::string_view condition_key) const {
  if (outer_) outer_->note_policy_use(condition_key);
}

task<Result<void>> InnerCall::keep_alive() const { return outer_ ? outer_->keep_alive() : Call::keep_alive(); }

}  // namespace gabion::gateway::objects
