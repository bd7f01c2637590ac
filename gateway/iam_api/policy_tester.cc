#include "gateway/iam_api/policy_tester.h"

#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "gateway/iam_api/granting.h"
#include "gateway/policy/account_number.h"

namespace gabion::gateway::iam::api {

task<Result<policy::Decision>> test_request(const Backend& backend, Context ctx, const TenantView& tenant, IdentityPtr who,
                                            policy::Rehearsal& request) {
  const std::string action = to_lower(request.action);
  if (action.starts_with("s3:")) {
    if (request.resource.starts_with("arn:") && !request.resource.starts_with("arn:aws:s3:::")) {
      co_return Error(Errc::invalid, "the resource of an S3 action is arn:aws:s3:::BUCKET or arn:aws:s3:::BUCKET/KEY");
    }
    co_return co_await backend.rehearse_s3(ctx, std::move(who), request);
  }
  http::RequestHead head;
  head.encrypted = true;
  const RequestFacts usual(head, who.get(), {}, backend.clock.wall());
  const LayeredFacts facts(request, usual);
  const std::string account = backend.directory.tenant_named(policy::account_in(request.resource).value_or(""));
  const std::string arn = policy::with_account(request.resource, account);
  const policy::Decision own = decide_in_tenant(tenant, *who, facts, action, arn);
  if (action != "sts:assumerole" && action != "sts:tagsession") co_return own;
  RoleName role;
  role.arn = arn;
  role.tenant = account;
  role.name = arn.substr(arn.rfind('/') + 1);
  const policy::Caller caller = caller_of(*who);
  const bool is_trusted = find_trusting_role(backend, role, {action, arn, caller, facts}, who.get()).has_value();
  if (account != tenant.name()) request.missing.clear();  // they would reveal the role
  if (is_trusted) co_return policy::Decision::allowed;
  co_return own == policy::Decision::allowed ? policy::Decision::no_resource_policy : own;
}

}  // namespace gabion::gateway::iam::api
