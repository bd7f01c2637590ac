#include "gateway/disk/policy_readers.h"

#include <algorithm>
#include <set>

#include "common/text.h"
#include "gateway/policy/account_number.h"
#include "gateway/policy/statement.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::string_view kFileActions[] = {"s3:GetObject", "s3:GetObjectVersion", "s3:PutObject", "s3:DeleteObject",
                                             "s3:DeleteObjectVersion"};

// Another tenant decides by itself which of its users get what it is granted, so a root stands for them. nullptr for a principal
// that is no user, role or other tenant.
iam::IdentityPtr stand_in_for(const policy::Principal& principal, const std::string& owner) {
  using Type = policy::Principal::Type;
  if (principal.type == Type::account || principal.type == Type::canonical_user) {
    return policy::is_account_of(principal.name, owner) ? nullptr : iam::root_of(principal.name);
  }
  constexpr std::size_t kTenantField = 4;
  const auto fields = split(principal.name, ':');
  if (principal.type != Type::identity || fields.size() <= kTenantField) return nullptr;
  const auto who = std::make_shared<iam::Identity>();
  who->tenant = who->account = policy::is_account_of(fields[kTenantField], owner) ? owner : std::string(fields[kTenantField]);
  who->kind = who->tenant == owner ? iam::Identity::Kind::user : iam::Identity::Kind::root;
  who->id = who->arn = principal.name;
  who->principals = {principal.name};
  return who;
}

}  // namespace

PolicyReaders::PolicyReaders(const objects::Layer& layer, const objects::Call& call) : layer_(layer), call_(call), trial_(call) {
  trial_.bucket = call.bucket;
  trial_.bucket.share = nullptr;
  trial_.bucket.members = nullptr;
  trial_.agrees_to_pay = true;
  if (!call.bucket.policy) return;
  const auto add = [&](const iam::IdentityPtr& who) {
    const policy::Caller caller = who ? policy::Caller{who->tenant, who->principals, who->account, {}, {}} : policy::Caller();
    const auto may_allow = [&](std::string_view action) { return call.bucket.policy->may_allow(action, caller); };
    if (std::ranges::any_of(kFileActions, may_allow)) candidates_.push_back(who);
  };
  add(nullptr);
  std::set<std::string> known(call.identity->principals.begin(), call.identity->principals.end());
  for (const policy::Principal& principal : call.bucket.policy->principals()) {
    const iam::IdentityPtr who = stand_in_for(principal, call.bucket.record.owner());
    if (who && known.insert(who->arn).second) add(who);
  }
}

bool PolicyReaders::admits(iam::IdentityPtr who, const std::string& path, const metadata::Version& version) {
  const std::string key = call_.bucket.full_key(path) + (path.empty() || path.ends_with('/') ? "_" : "");
  trial_.identity = std::move(who);
  return std::ranges::any_of(kFileActions,
                             [&](std::string_view action) { return layer_.objects.allows(trial_, action, key, &version); });
}

}  // namespace gabion::gateway::disk
