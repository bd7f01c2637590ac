#include "gateway/s3/rehearsal.h"

#include <algorithm>

#include "common/text.h"
#include "gateway/s3/bucket/policy_actions.h"

namespace gabion::gateway::s3 {
namespace {

class RehearsedCall final : public objects::Call {
 public:
  using Call::Call;

  objects::Transport transport() const override {
    objects::Transport out;
    out.encrypted = true;
    return out;
  }
  objects::Summary summary() const override { return {}; }
  objects::AccessDetails access_details() const override { return {}; }
  policy::Values find_fact(std::string_view key) const override {
    if (key == "s3:authtype") return objects::fact_value("REST-HEADER");
    return key == "s3:signatureversion" ? objects::fact_value("AWS4-HMAC-SHA256") : policy::Values();
  }
  bool supplies_all_facts() const override { return true; }
};

task<objects::Outcome<>> authorize_rehearsed(const objects::Buckets& buckets, objects::Call& call, policy::Rehearsal& request) {
  constexpr std::string_view kArnPrefix = "arn:aws:s3:::";
  std::string_view path = request.resource;
  if (path.starts_with(kArnPrefix)) path.remove_prefix(kArnPrefix.size());
  const std::string_view name = path.substr(0, path.find('/')), action = spelled_action(request.action);
  const objects::BucketRef bucket = objects::BucketRef::parse(name), no_bucket;
  if (action == "s3:CreateBucket") co_return co_await buckets.open_tenant(call, bucket, action);
  if (action == "s3:ListAllMyBuckets") co_return co_await buckets.open_tenant(call, no_bucket, action);
  objects::Intent intent(action, path.substr(std::min(path.size(), name.size() + 1)));
  if (action.starts_with("s3:ListBucket") && !intent.key.empty())
    request.given.add("s3:prefix", std::string(std::exchange(intent.key, {})));
  intent.actions.back() = accompanying_action(action);
  auto allowed = co_await buckets.rehearse(call, bucket, intent);
  const std::string& owner = call.bucket.record.id() != 0 ? call.bucket.record.owner() : bucket.tenant;
  if (!owner.empty() && owner != call.identity->tenant) request.missing.clear();  // they would reveal the bucket and its policy
  co_return allowed;
}

}  // namespace

task<Result<policy::Decision>> rehearse(const objects::Layer& layer, Context ctx, iam::IdentityPtr who,
                                        policy::Rehearsal& request) {
  RehearsedCall call(ctx);
  call.identity = std::move(who);
  call.agrees_to_pay = true;
  call.state.rehearsal = &request;
  const auto allowed = co_await authorize_rehearsed(layer.buckets, call, request);
  if (!allowed && allowed.error().code->status >= 500) co_return Error(Errc::unavailable, allowed.error().message);
  co_return allowed ? policy::Decision::allowed : request.refusal;
}

}  // namespace gabion::gateway::s3
