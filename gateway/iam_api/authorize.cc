#include "gateway/iam_api/authorize.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/iam/names.h"
#include "gateway/iam_api/facts.h"
#include "gateway/iam_api/operations.h"
#include "gateway/iam_api/providers.h"
#include "gateway/iam_api/second_factor.h"

namespace gabion::gateway::iam::api {
namespace {

using Tags = google::protobuf::RepeatedPtrField<Tag>;

bool is_one_of(const Action& action, std::initializer_list<Operation> operations) {
  return std::find(operations.begin(), operations.end(), action.run) != operations.end();
}

// Actions that make what they are about, under the name and path that the request gives.
bool creates(const Action& action) {
  return is_one_of(action, {create_user, create_group, create_role, create_policy, create_virtual_mfa_device,
                            create_open_id_connect_provider});
}

// What a request is about, as its action finds it. Parameters that the action does not read must not count: whoever sends them
// would choose what the policies are asked.
struct Subject {
  Subject() = default;
  std::string arn = "*";
  std::string boundary;        // of a user or role: that he has, or is given
  const Tags* tags = nullptr;  // that it has
};

// By the name that it has, not by the one that the request spells: letters may differ in case.
template <class T>
Subject find_subject(const TenantView& tenant, const Named<T>& entities, std::string_view kind, const std::string& name) {
  Subject subject;
  const T* const entity = entities.find(name);
  subject.arn = make_arn(tenant.name(), kind, entity ? entity->path() : "/", entity ? entity->name() : name);
  if (entity == nullptr) return subject;
  if constexpr (!std::is_same_v<T, Group>) {
    subject.boundary = entity->boundary();
    subject.tags = &entity->tags();
  }
  return subject;
}

template <class T>
Subject tagged(std::string arn, const T* entity) {
  Subject subject;
  subject.arn = std::move(arn);
  if (entity != nullptr) subject.tags = &entity->tags();
  return subject;
}

Subject find_user(const Call& call) {
  const auto name = call.user();
  if (name && !name->empty()) return find_subject(*call.tenant, call.tenant->data().users, "user", *name);
  return tagged<User>(call.caller->principals.front(), nullptr);
}

Subject owner_of_key(const Call& call) {
  const std::string id = call.get("AccessKeyId");
  for (const auto& [name, user] : call.tenant->data().users.all()) {
    for (const AccessKey& key : user->keys()) {
      if (key.id() == id) return find_subject(*call.tenant, call.tenant->data().users, "user", name);
    }
  }
  return {};
}

Subject present_subject(About about, const Call& call) {
  const TenantData& data = call.tenant->data();
  switch (about) {
    case About::user: return find_user(call);
    case About::caller: return tagged(call.caller->principals.front(), call.tenant->user(call.caller->id));
    case About::key: return owner_of_key(call);
    case About::group: return find_subject(*call.tenant, data.groups, "group", call.get("GroupName"));
    case About::role: return find_subject(*call.tenant, data.roles, "role", call.get("RoleName"));
    // These are found by exactly this ARN.
    case About::policy: return tagged(call.get("PolicyArn"), find_policy(data, call.get("PolicyArn")));
    case About::device: return tagged(call.get("SerialNumber"), find_device(data, call.get("SerialNumber")));
    case About::provider: {
      std::string arn = call.get("OpenIDConnectProviderArn");
      const OpenIdProvider* const provider = find_provider(data, arn);
      return tagged(provider != nullptr ? provider_arn(data.tenant.name(), provider->url()) : std::move(arn), provider);
    }
    case About::everything:
    case About::itself: break;
  }
  return {};
}

Subject new_subject(About about, const Call& call) {
  const auto arn = [&](std::string_view kind, std::string_view name) {
    const std::string path = call.get("Path");
    return make_arn(call.tenant->name(), kind, path.empty() ? "/" : path, call.get(name));
  };
  Subject subject;
  if (about == About::user) subject.arn = arn("user", "UserName");
  if (about == About::group) subject.arn = arn("group", "GroupName");
  if (about == About::role) subject.arn = arn("role", "RoleName");
  if (about == About::policy) subject.arn = arn("policy", "PolicyName");
  if (about == About::device) subject.arn = arn("mfa", "VirtualMFADeviceName");
  if (about == About::provider) subject.arn = provider_arn(call.tenant->name(), call.get("Url"));
  return subject;
}

Subject subject_of(const Action& action, const Call& call) {
  Subject subject = creates(action) ? new_subject(action.about, call) : present_subject(action.about, call);
  if (is_one_of(action, {create_user, create_role, put_boundary})) subject.boundary = call.get("PermissionsBoundary");
  return subject;
}

// What it will be called once the request has renamed or moved it.
template <class T>
std::string later_arn(const Call& call, const Named<T>& entities, std::string_view kind, const std::string& name,
                      const std::string& new_name) {
  const T* const entity = entities.find(name);
  const std::string path = call.get("NewPath");
  return make_arn(call.tenant->name(), kind, !path.empty() ? path : entity ? entity->path() : "/",
                  !new_name.empty() ? new_name : entity ? entity->name() : name);
}

// The tags that a request gives or takes away.
ApiResult<> add_request_tags(const Action& action, const Call& call, MoreFacts& facts) {
  if (is_one_of(action, {untag_entity})) {
    for (const std::string& key : call.parameters.list("TagKeys")) facts.add("aws:TagKeys", key);
  }
  if (!is_one_of(action, {tag_entity}) && (!creates(action) || action.about == About::group)) return {};
  std::vector<std::string> keys;
  for (const Tag& tag : call.tags()) {
    // A policy that wants one value must not be shown it beside the one that stays.
    std::string key = to_lower(tag.key());
    if (std::find(keys.begin(), keys.end(), key) != keys.end()) {
      return ApiError(kInvalidInput, "Duplicate tag keys found. Please note that Tag keys are case insensitive.");
    }
    facts.add("aws:RequestTag/" + key, tag.value());
    facts.add("aws:TagKeys", tag.key());
    keys.push_back(std::move(key));
  }
  return {};
}

policy::Decision decide_about(const TenantView& tenant, const Identity& caller, const policy::Facts& of_request,
                              std::string_view action, const Subject& subject) {
  MoreFacts facts(of_request);
  if (!subject.boundary.empty()) facts.add("iam:PermissionsBoundary", subject.boundary);
  if (subject.tags != nullptr) {
    for (const Tag& tag : *subject.tags) {
      facts.add("aws:ResourceTag/" + tag.key(), tag.value());
      facts.add("iam:ResourceTag/" + tag.key(), tag.value());
    }
  }
  const auto decision = decide_own(caller, facts, action, subject.arn);
  const bool is_free_to_all = equals_ignoring_case(action, "iam:ChangePassword") && subject.arn == caller.principals.front() &&
                              tenant.data().tenant.password_policy().users_may_change();
  return decision == policy::Decision::no_identity_policy && is_free_to_all ? policy::Decision::allowed : decision;
}

Subject subject_at(const TenantView& tenant, const std::string& arn) {
  const TenantData& data = tenant.data();
  const std::string account = "arn:aws:iam::" + tenant.name(), name = arn.substr(arn.rfind('/') + 1);
  if (arn.starts_with(account + ":user/") && data.users.find(name)) return find_subject(tenant, data.users, "user", name);
  if (arn.starts_with(account + ":group/") && data.groups.find(name)) return find_subject(tenant, data.groups, "group", name);
  if (arn.starts_with(account + ":role/") && data.roles.find(name)) return find_subject(tenant, data.roles, "role", name);
  if (const MfaDevice* const device = find_device(data, arn)) return tagged(arn, device);
  if (const OpenIdProvider* const provider = find_provider(data, arn)) return tagged(arn, provider);
  return tagged(arn, find_policy(data, arn));
}

ApiResult<> ask(const Action& action, const Call& call, const Subject& subject) {
  MoreFacts facts(call.facts);
  if (is_one_of(action, {attach_policy, detach_policy})) facts.add("iam:PolicyARN", call.get("PolicyArn"));
  TRY_OK(add_request_tags(action, call, facts));
  const std::string name = "iam:" + std::string(action.name);
  const auto decision = decide_about(*call.tenant, *call.caller, facts, name, subject);
  if (decision == policy::Decision::allowed) return {};
  return ApiError(kAccessDenied, fmt::format("{} because {}", not_authorized(*call.caller, name, subject.arn).message,
                                             policy::reason(decision)));
}

}  // namespace

policy::Rights rights_of(const Identity& identity) {
  policy::Rights rights;
  rights.root = identity.kind == Identity::Kind::root;
  rights.role = identity.kind == Identity::Kind::role;
  rights.identity = identity.policies;
  rights.boundary = identity.boundary.get();
  rights.session = identity.session;
  return rights;
}

policy::Caller caller_of(const Identity& identity) {
  policy::Caller caller;
  caller.account = identity.tenant;
  caller.names = names_in_policies(identity);
  return caller;
}

policy::Decision decide_own(const Identity& identity, const policy::Facts& facts, std::string_view action,
                            std::string_view resource) {
  const policy::Caller caller = caller_of(identity);
  const policy::Question question{action, resource, caller, facts};
  return policy::decide(question, rights_of(identity), nullptr, policy::Side::own_account);
}

policy::Decision decide_in_tenant(const TenantView& tenant, const Identity& identity, const policy::Facts& facts,
                                  std::string_view action, const std::string& resource) {
  return decide_about(tenant, identity, facts, action, subject_at(tenant, resource));
}

ApiError not_authorized(const Identity& caller, std::string_view action, std::string_view resource) {
  return ApiError(kAccessDenied,
                  fmt::format("User: {} is not authorized to perform: {} on resource: {}", caller.arn, action, resource));
}

ApiResult<> check_session(const Identity& session) {
  if (session.kind == Identity::Kind::role || (session.kind != Identity::Kind::federated && session.mfa_us)) return {};
  return ApiError(kAccessDenied, "This session cannot call IAM: only role sessions and MFA-authenticated user sessions can.");
}

ApiResult<> authorize(const Action& action, const Call& call) {
  Subject subject = subject_of(action, call);
  TRY_OK(ask(action, call, subject));
  // A new name must be allowed as well as the old one.
  const TenantData& data = call.tenant->data();
  if (action.run == update_user) {
    subject.arn = later_arn(call, data.users, "user", call.get("UserName"), call.get("NewUserName"));
  } else if (action.run == update_group) {
    subject.arn = later_arn(call, data.groups, "group", call.get("GroupName"), call.get("NewGroupName"));
  } else {
    return {};
  }
  return ask(action, call, subject);
}

}  // namespace gabion::gateway::iam::api
