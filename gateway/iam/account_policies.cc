#include "gateway/iam/account_edits.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/builtin_policies.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::iam {
namespace {

Error no_such_policy(std::string_view arn) { return {Errc::not_found, fmt::format("there is no policy '{}'", arn)}; }

// AWS does not count white space.
std::size_t length_of(const std::string& document) {
  const auto is_space = [](char c) { return c == ' ' || c == '\t' || c == '\n' || c == '\r'; };
  return document.size() - static_cast<std::size_t>(std::count_if(document.begin(), document.end(), is_space));
}

Result<ManagedPolicy*> edit_policy(TenantData& data, std::string_view arn) {
  const ManagedPolicy* const policy = find_policy(data, arn);
  if (policy == nullptr) return no_such_policy(arn);
  return data.policies.edit(policy->name());
}

template <class T>
bool is_used_by(const Named<T>& entities, std::string_view arn) {
  return std::any_of(entities.all().begin(), entities.all().end(), [&](const auto& named) {
    bool used = contains(named.second->attached(), arn);
    if constexpr (!std::is_same_v<T, Group>) used = used || named.second->boundary() == arn;
    return used;
  });
}

constexpr std::size_t inline_max(const User&) { return kUserPoliciesMax; }
constexpr std::size_t inline_max(const Group&) { return kGroupPoliciesMax; }
constexpr std::size_t inline_max(const Role&) { return kRolePoliciesMax; }

template <class T>
Result<void> put_inline(T& entity, const std::string& name, const std::string& document) {
  std::size_t length = length_of(document);
  InlinePolicy* place = nullptr;
  for (InlinePolicy& policy : *entity.mutable_policies()) {
    if (policy.name() == name) place = &policy;
    else length += length_of(policy.document());
  }
  if (length > inline_max(entity)) return over_limit("characters in all inline policies together", inline_max(entity));
  if (place == nullptr) place = entity.add_policies();
  place->set_name(name);
  place->set_document(document);
  return {};
}

void add_version(ManagedPolicy& policy, const std::string& document, WallMicros now) {
  PolicyVersion& version = *policy.add_versions();
  policy.set_last(policy.last() + 1);
  version.set_number(policy.last());
  version.set_document(document);
  version.set_created_us(now);
}

auto find_version(ManagedPolicy& policy, std::uint32_t number) {
  auto& versions = *policy.mutable_versions();
  return std::find_if(versions.begin(), versions.end(), [&](const PolicyVersion& version) { return version.number() == number; });
}

}  // namespace

const ManagedPolicy* find_policy(const TenantData& data, std::string_view arn) {
  const ManagedPolicy* const policy = data.policies.find(arn.substr(arn.rfind('/') + 1));
  const bool same = policy != nullptr && arn == make_arn(data.tenant.name(), "policy", policy->path(), policy->name());
  return same ? policy : nullptr;
}

Result<void> check_policy_exists(const TenantData& data, std::string_view arn) {
  if (find_builtin(arn) != nullptr || find_policy(data, arn) != nullptr) return {};
  return no_such_policy(arn);
}

Result<void> check_document(const std::string& document, std::size_t length_max) {
  TRY(const PolicyPtr parsed, policy::parse(document, policy::Kind::identity));
  TRY_OK(parsed->check_condition_keys());
  if (length_of(document) > length_max) return over_limit("characters in such a policy", length_max);
  return {};
}

task<Result<ManagedPolicy>> Accounts::create_policy(Context ctx, Actor actor, NewEntity wanted, std::string document,
                                                    std::string description) {
  CO_CHECK(check_entity(wanted, kGroupNameMax));
  CO_CHECK(check_document(document, kManagedPolicyMax));
  ManagedPolicy policy = make_entity<ManagedPolicy>(wanted, "ANPA", options_);
  policy.set_description(std::move(description));
  policy.mutable_tags()->Assign(wanted.tags.begin(), wanted.tags.end());
  add_version(policy, document, policy.created_us());
  policy.set_current(policy.last());
  policy.set_updated_us(policy.created_us());
  CO_CHECK(co_await change(ctx, actor, [&policy](TenantData& data) -> Result<void> {
    if (data.policies.find(policy.name()) != nullptr) return exists_already("policy", policy.name());
    TRY_OK(check_room(data.policies));
    data.policies.put(policy);
    return {};
  }));
  co_return policy;
}

task<Result<void>> Accounts::put_policy(Context ctx, Actor actor, NewEntity wanted, std::string document,
                                        std::string minio_document) {
  CO_CHECK(check_entity(wanted, kGroupNameMax));
  CO_TRY(const PolicyPtr parsed, policy::parse_large(document));
  CO_CHECK(parsed->check_condition_keys());
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    const ManagedPolicy* const known = data.policies.find(wanted.name);
    if (known == nullptr) TRY_OK(check_room(data.policies));
    ManagedPolicy policy = known != nullptr ? *known : make_entity<ManagedPolicy>(wanted, "ANPA", options_);
    if (policy.name() != wanted.name || policy.path() != wanted.path) return exists_already("policy", policy.name());
    auto& versions = *policy.mutable_versions();
    const auto current = find_version(policy, policy.current());
    if (current != versions.end() && current->document() == document && current->minio_document() == minio_document) return {};
    if (versions.size() >= static_cast<int>(kPolicyVersionsMax)) versions.erase(versions.begin());
    policy.set_updated_us(options_.clock->wall());
    add_version(policy, document, policy.updated_us());
    versions.rbegin()->set_minio_document(minio_document);
    policy.set_current(policy.last());
    data.policies.put(std::move(policy));
    return {};
  });
}

task<Result<PolicyVersion>> Accounts::add_policy_version(Context ctx, Actor actor, std::string arn, std::string document,
                                                         bool use_it) {
  CO_CHECK(check_document(document, kManagedPolicyMax));
  PolicyVersion added;
  CO_CHECK(co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(ManagedPolicy* const policy, edit_policy(data, arn));
    if (policy->versions_size() >= static_cast<int>(kPolicyVersionsMax)) {
      return over_limit("versions of a policy", kPolicyVersionsMax);
    }
    policy->set_updated_us(options_.clock->wall());
    add_version(*policy, document, policy->updated_us());
    if (use_it) policy->set_current(policy->last());
    added = *policy->versions().rbegin();
    return {};
  }));
  co_return added;
}

task<Result<void>> Accounts::use_policy_version(Context ctx, Actor actor, std::string arn, std::uint32_t version) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(ManagedPolicy* const policy, edit_policy(data, arn));
    if (find_version(*policy, version) == policy->mutable_versions()->end()) {
      return Error(Errc::not_found, "the policy has no such version");
    }
    policy->set_current(version);
    return {};
  });
}

task<Result<void>> Accounts::delete_policy_version(Context ctx, Actor actor, std::string arn, std::uint32_t version) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(ManagedPolicy* const policy, edit_policy(data, arn));
    const auto found = find_version(*policy, version);
    if (found == policy->mutable_versions()->end()) return Error(Errc::not_found, "the policy has no such version");
    if (version == policy->current()) return Error(Errc::conflict, "this is the default version: set another default first");
    policy->mutable_versions()->erase(found);
    return {};
  });
}

task<Result<void>> Accounts::delete_policy(Context ctx, Actor actor, std::string arn) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    const ManagedPolicy* const policy = find_policy(data, arn);
    if (policy == nullptr) return no_such_policy(arn);
    if (is_used_by(data.users, arn) || is_used_by(data.groups, arn) || is_used_by(data.roles, arn)) {
      return Error(Errc::conflict, "the policy is attached or used as a permissions boundary: detach it first");
    }
    data.policies.erase(std::string(policy->name()));
    return {};
  });
}

task<Result<void>> Accounts::attach_policy(Context ctx, Actor actor, Holder holder, std::string arn) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY_OK(check_policy_exists(data, arn));
    return edit_holder(data, holder, [&](auto& entity) -> Result<void> {
      if (contains(entity.attached(), arn)) return {};
      if (entity.attached_size() >= static_cast<int>(kAttachedMax)) return over_limit("attached policies", kAttachedMax);
      entity.add_attached(arn);
      return {};
    });
  });
}

task<Result<void>> Accounts::detach_policy(Context ctx, Actor actor, Holder holder, std::string arn) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    return edit_holder(data, holder, [&](auto& entity) -> Result<void> {
      if (!contains(entity.attached(), arn)) return Error(Errc::not_found, fmt::format("'{}' is not attached", arn));
      remove(*entity.mutable_attached(), arn);
      return {};
    });
  });
}

task<Result<void>> Accounts::put_inline_policy(Context ctx, Actor actor, Holder holder, std::string name, std::string document) {
  CO_CHECK(check_name(name, kGroupNameMax, "the name of the policy"));
  CO_CHECK(check_document(document, kRolePoliciesMax));
  co_return co_await change(ctx, actor, [&](TenantData& data) {
    return edit_holder(data, holder, [&](auto& entity) { return put_inline(entity, name, document); });
  });
}

task<Result<void>> Accounts::delete_inline_policy(Context ctx, Actor actor, Holder holder, std::string name) {
  co_return co_await change(ctx, actor, [&](TenantData& data) {
    return edit_holder(data, holder, [&](auto& entity) -> Result<void> {
      auto& policies = *entity.mutable_policies();
      const auto named = [&](const InlinePolicy& policy) { return policy.name() == name; };
      const auto found = std::find_if(policies.begin(), policies.end(), named);
      if (found == policies.end()) return Error(Errc::not_found, fmt::format("there is no inline policy named '{}'", name));
      policies.erase(found);
      return {};
    });
  });
}

task<Result<void>> Accounts::set_boundary(Context ctx, Actor actor, Holder holder, std::string arn) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY_OK(check_boundary(data, arn));
    return edit_holder(data, holder, [&](auto& entity) -> Result<void> {
      if constexpr (std::is_same_v<std::decay_t<decltype(entity)>, Group>) {
        return Error(Errc::invalid, "a group has no permissions boundary");
      } else {
        entity.set_boundary(arn);
        return {};
      }
    });
  });
}

}  // namespace gabion::gateway::iam
