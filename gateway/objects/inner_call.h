// InnerCall is a call without a connection of its own: one item of a bulk request, a step in another bucket than the request's,
// or a write by a service of the cluster. It has its own admission, quotas, audit record, metering and access log line.
//
//   InnerCall item(layer, request, step);
//   auto result = co_await layer.buckets.open(item, ...);
//   ...
//   co_await item.finish(result);
#pragma once

#include "gateway/limits/limiter.h"
#include "gateway/objects/layer.h"

namespace gabion::gateway::objects {

struct Step {
  Step() = default;
  Step(std::string_view name, std::string_view verb, std::string in_bucket, std::string of_key = {})
      : operation(name), method(verb), bucket(std::move(in_bucket)), key(std::move(of_key)) {}
  std::string_view operation;  // "PutObject"; a literal
  std::string_view method;     // that the step would have as a request; a literal
  std::string bucket, key;
};

// While it lives, the call has no admission slot: it waits for a long time, or runs several InnerCalls at once.
class Standby {
 public:
  explicit Standby(const Call& call);
  Standby(const Standby&) = delete;
  Standby& operator=(const Standby&) = delete;
  ~Standby();

 private:
  const Call& call_;
  limits::Permit* const permit_;
};

class InnerCall : public Call {
 public:
  // With the caller, transport and facts of `outer`, whose admission slot is free while this call lives.
  InnerCall(const Layer& layer, const Call& outer, Step step);
  InnerCall(const Layer& layer, Context ctx, ServiceCaller caller, Step step);
  InnerCall(const Backend& backend, Context ctx, ServiceCaller caller, Step step);
  ~InnerCall() override;

  // For the records, where the step learns only by its work what it is about.
  void set_key(std::string key) { step_.key = std::move(key); }
  void set_detail(std::string detail) { detail_ = std::move(detail); }

  // Records the call, once. For a service, fails if a strict audit log cannot record a success.
  task<Outcome<>> finish(Outcome<> result);

  Transport transport() const override;
  Summary summary() const override;
  AccessDetails access_details() const override;
  policy::Values find_fact(std::string_view key) const override;
  void note_policy_use(std::string_view condition_key) const override;
  std::string edge_client() const override { return outer_ ? outer_->edge_client() : std::string(); }
  task<Result<void>> keep_alive() const override;

 private:
  const Backend& backend_;
  const Call* const outer_;  // nullptr for a service
  Step step_;
  std::string detail_;
  const std::string request_id_;  // of a service
  const WallMicros began_;
  limits::Permit permit_;
};

}  // namespace gabion::gateway::objects
