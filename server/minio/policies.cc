// `mc admin policy`, over the tenant's managed policies.
#include <fmt/format.h>
#include <algorithm>
#include <map>
#include "gateway/iam/builtin_policies.h"
#include "gateway/iam/names.h"
#include "maintenance/import/minio/policy.h"
#include "server/minio/command.h"
#include "server/minio/translation.h"

namespace gabion::serve::mc {
namespace {

constexpr ErrorCode kNoSuchPolicy{"XMinioAdminNoSuchPolicy", 404, "The canned policy does not exist."};
constexpr ErrorCode kPolicyInUse{"XMinioIAMPolicyInUse", 400, "The policy is in use: detach it first."};

// MinIO's built-in policies. Each becomes a policy of the tenant when it is first attached.
constexpr std::pair<std::string_view, std::string_view> kCannedPolicies[] = {
    {"consoleAdmin", R"([{"Effect":"Allow","Action":["admin:*"]},{"Effect":"Allow","Action":["kms:*"]},
                         {"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}])"},
    {"diagnostics", R"([{"Effect":"Allow","Action":["admin:Prometheus","admin:ServerInfo"]}])"},
    {"readonly", R"([{"Effect":"Allow","Action":["s3:GetBucketLocation","s3:GetObject"],"Resource":["arn:aws:s3:::*"]}])"},
    {"readwrite", R"([{"Effect":"Allow","Action":["s3:*"],"Resource":["arn:aws:s3:::*"]}])"},
    {"writeonly", R"([{"Effect":"Allow","Action":["s3:PutObject"],"Resource":["arn:aws:s3:::*"]}])"},
};

struct NamedPolicy {
  std::string name, arn;                       // also of one that does not exist
  json::value document = {};                   // null: it does not exist
  const iam::ManagedPolicy* stored = nullptr;  // in the tenant
  bool is_canned = false;                      // and not stored yet
};

NamedPolicy look_up_policy(const iam::TenantData& data, const std::string& name) {
  NamedPolicy out{name, iam::make_arn(data.tenant.name(), "policy", "/", name)};
  out.stored = find_exact(data.policies, name);
  std::string text;
  const std::string builtin_arn = std::string(iam::kBuiltinPrefix) + name;
  const auto canned = std::ranges::find_if(kCannedPolicies, [&](const auto& one) { return one.first == name; });
  if (out.stored != nullptr) {
    out.arn = iam::make_arn(data.tenant.name(), "policy", out.stored->path(), name);
    for (const iam::PolicyVersion& version : out.stored->versions()) {
      if (version.number() != out.stored->current()) continue;
      text = version.minio_document().empty() ? version.document() : version.minio_document();
    }
  } else if (canned != std::end(kCannedPolicies)) {
    out.is_canned = true;
    text = fmt::format(R"({{"Version":"2012-10-17","Statement":{}}})", canned->second);
  } else if (const iam::BuiltinPolicy* const builtin = iam::find_builtin(builtin_arn)) {
    out.arn = builtin_arn;
    text = builtin->document;
  }
  boost::system::error_code absent;
  out.document = json::parse(text, absent);
  return out;
}

task<ApiResult<>> store_policy(const Command& command, NamedPolicy policy) {
  CO_TRY(const json::array statements, for_minio(translate(policy.document)));
  const iam::NewEntity entity(policy.name, policy.stored != nullptr ? policy.stored->path() : "/");
  co_return for_minio(co_await command.accounts().put_policy(command.ctx, command.actor(), entity, minio::policy_text(statements),
                                                             json::serialize(policy.document)));
}

struct Association {
  enum class Change { attach, detach, replace } change = Change::attach;
  bool of_group = false;
  std::string holder;
  std::vector<std::string> policies;
};

// One commit makes the whole change, so that a Deny is never missing in between.
template <class T>
task<ApiResult<>> associate(const Command& command, iam::Named<T> iam::TenantData::* holders, Association wish) {
  const std::string kind = wish.of_group ? "Group" : "User";
  const auto authorize = [&](std::string_view verb, const std::string& arn) {
    return command.authorize(fmt::format("{}{}Policy", verb, kind), {{kind + "Name", wish.holder}, {"PolicyArn", arn}});
  };
  const bool attaches = wish.change != Association::Change::detach;
  Error too_many(Errc::too_large, fmt::format("at most {} policies can be attached", iam::kMinioListMax));
  if (wish.policies.size() > iam::kMinioListMax) co_return to_minio(too_many);
  if (wish.policies.empty()) CO_CHECK(authorize("Detach", {}));
  std::vector<NamedPolicy> named;
  for (const std::string& name : wish.policies) {
    const NamedPolicy& policy = named.emplace_back(look_up_policy(command.data(), name));
    CO_CHECK(authorize(attaches ? "Attach" : "Detach", policy.arn));
    if (attaches && policy.document.is_null()) co_return ApiError(kNoSuchPolicy);
  }
  const T* const holder = find_exact(command.data().*holders, wish.holder);
  if (holder == nullptr) co_return ApiError(wish.of_group ? kNoSuchGroup : kNoSuchUser);
  std::vector<std::string> removed;
  for (const std::string& arn : holder->attached()) {
    const std::string name = arn.substr(arn.rfind('/') + 1);
    const bool is_named = std::ranges::count(wish.policies, name) != 0;
    if (wish.change == Association::Change::attach || is_named == attaches) continue;
    CO_CHECK(authorize("Detach", arn));
    removed.push_back(arn);
  }
  if (!attaches) named.clear();
  for (const NamedPolicy& policy : named) {
    if (policy.is_canned) CO_CHECK(co_await store_policy(command, policy));
  }
  const auto edit = [&](iam::TenantData& data) -> Result<void> {
    T* const now = (data.*holders).edit(wish.holder);
    if (now == nullptr || now->id() != holder->id()) return Error(Errc::conflict, "the user or group was removed meanwhile");
    auto& attached = *now->mutable_attached();
    for (const std::string& arn : removed) attached.erase(std::remove(attached.begin(), attached.end(), arn), attached.end());
    for (const NamedPolicy& policy : named) {
      if (!iam::find_policy(data, policy.arn) && !iam::find_builtin(policy.arn)) {
        return Error(Errc::conflict, "the policy was removed meanwhile");
      }
      if (std::ranges::count(attached, policy.arn) == 0) now->add_attached(policy.arn);
    }
    return std::cmp_greater(attached.size(), iam::kMinioListMax) ? Result<void>(too_many) : Result<void>();
  };
  co_return for_minio(co_await command.accounts().change(command.ctx, command.actor(), edit));
}

task<ApiResult<>> associate(const Command& command, const Association& wish) {
  return wish.of_group ? associate(command, &iam::TenantData::groups, wish) : associate(command, &iam::TenantData::users, wish);
}

Reply change_association(const Command& command, Association::Change change, std::string_view result) {
  CO_TRY(const std::string user, command.text("user"));
  CO_TRY(const std::string group, command.text("group"));
  CO_TRY(const auto policies, command.texts("policies"));
  if (user.empty() == group.empty() || policies.empty()) {
    co_return ApiError(kInvalidArgument, "name at least one policy, and either a user or a group");
  }
  const Association wish{change, user.empty(), user + group, policies};
  CO_CHECK(co_await associate(command, wish));
  co_return json::value{{result, json::value_from(policies)}, {"updatedAt", iso_date(command.services.iam.clock.wall())}};
}

template <class T>
json::object mapping_of(std::string_view kind, const T& holder) {
  return {{kind, holder.name()}, {"policies", json::value_from(policy_names(holder.attached()))}};
}

void append_to(json::object& object, std::string_view list, json::value item) {
  json::value& value = object[list];
  (value.is_array() ? value.get_array() : value.emplace_array()).push_back(std::move(item));
}

}  // namespace

Reply add_policy(Command& command) {
  NamedPolicy policy = look_up_policy(command.data(), command.parameter("name"));
  // Replacing a built-in policy changes what others attach by that name.
  if (policy.stored == nullptr) CO_CHECK(command.authorize("CreatePolicy", {{"PolicyName", policy.name}}));
  if (!policy.document.is_null()) CO_CHECK(command.authorize("CreatePolicyVersion", {{"PolicyArn", policy.arn}}));
  if (policy.stored != nullptr && std::cmp_greater_equal(policy.stored->versions_size(), iam::kPolicyVersionsMax)) {
    CO_CHECK(command.authorize("DeletePolicyVersion", {{"PolicyArn", policy.arn}}));
  }
  if (policy.name.find(',') != std::string::npos) co_return ApiError(kInvalidArgument, "a policy's name cannot have a comma");
  policy.document = command.body;
  CO_CHECK(co_await store_policy(command, std::move(policy)));
  co_return json::value();
}

Reply remove_policy(Command& command) {
  const NamedPolicy policy = look_up_policy(command.data(), command.parameter("name"));
  CO_CHECK(command.authorize("DeletePolicy", {{"PolicyArn", policy.arn}}));
  if (policy.stored == nullptr && policy.document.is_null()) co_return json::value();
  if (policy.stored == nullptr) co_return ApiError(kInvalidArgument, "a built-in policy cannot be removed");
  const auto removed = co_await command.accounts().delete_policy(command.ctx, command.actor(), policy.arn);
  if (!removed) co_return removed.error().code == Errc::conflict ? ApiError(kPolicyInUse) : to_minio(removed.error());
  co_return json::value();
}

Reply get_policy(Command& command) {
  const NamedPolicy policy = look_up_policy(command.data(), command.parameter("name"));
  for (const char* const action : {"GetPolicy", "GetPolicyVersion"})
    CO_CHECK(command.authorize(action, {{"PolicyArn", policy.arn}}));
  if (policy.document.is_null()) co_return ApiError(kNoSuchPolicy);
  if (command.parameter("v") != "2") co_return policy.document;
  json::object out{{"PolicyName", policy.name}, {"Policy", policy.document}};
  if (policy.stored != nullptr) {
    out.insert({{"CreateDate", iso_date(policy.stored->created_us())}, {"UpdateDate", iso_date(policy.stored->updated_us())}});
  }
  co_return json::value(std::move(out));
}

Reply list_policies(Command& command) {
  CO_CHECK(command.authorize("ListPolicies"));
  json::object out;
  const auto add = [&](const std::string& name) {
    const NamedPolicy policy = look_up_policy(command.data(), name);
    out[name] =
        command.authorize("GetPolicyVersion", {{"PolicyArn", policy.arn}}) ? policy.document : json::value(json::object());
  };
  for (const auto& [name, statements] : kCannedPolicies) add(std::string(name));
  for (const auto& [key, policy] : command.data().policies.all()) add(policy->name());
  co_return json::value(std::move(out));
}

Reply attach_policies(Command& command) { return change_association(command, Association::Change::attach, "policiesAttached"); }

Reply detach_policies(Command& command) { return change_association(command, Association::Change::detach, "policiesDetached"); }

// `mc admin policy set` of older clients.
Reply set_policies(Command& command) {
  Association wish{Association::Change::replace, command.parameter("isGroup") == "true", command.parameter("userOrGroup"), {}};
  if (command.uri.find("policyName") == nullptr) co_return ApiError(kInvalidArgument, "policyName is missing");
  const std::string names = command.parameter("policyName");
  for (const std::string_view name : split(names, ',')) {
    if (!trim(name).empty()) wish.policies.emplace_back(trim(name));
  }
  CO_CHECK(co_await associate(command, wish));
  co_return json::value();
}

Reply list_policy_entities(Command& command) {
  CO_CHECK(command.authorize("GetAccountAuthorizationDetails"));
  const iam::TenantData& data = command.data();
  const auto users = command.parameters("user"), groups = command.parameters("group"), policies = command.parameters("policy");
  json::object out{{"timestamp", iso_date(command.services.iam.clock.wall())}};
  std::map<std::string, json::object> holders;  // by policy
  for (const auto& [key, user] : data.users.all()) {
    for (const std::string& name : policy_names(user->attached())) append_to(holders[name], "users", json::value(user->name()));
    if (std::ranges::count(users, user->name()) == 0) continue;
    json::object mapping = mapping_of("user", *user);
    for (const std::string& name : user->groups()) {
      const iam::Group* const group = data.groups.find(name);
      if (group != nullptr && !group->attached().empty()) append_to(mapping, "memberOfMappings", mapping_of("group", *group));
    }
    append_to(out, "userMappings", std::move(mapping));
  }
  for (const auto& [key, group] : data.groups.all()) {
    for (const std::string& name : policy_names(group->attached()))
      append_to(holders[name], "groups", json::value(group->name()));
    if (std::ranges::count(groups, group->name()) != 0) append_to(out, "groupMappings", mapping_of("group", *group));
  }
  const bool wants_all = users.empty() && groups.empty() && policies.empty();
  for (auto& [name, mapping] : holders) {
    mapping.insert({{"policy", name}, {"users", nullptr}, {"groups", nullptr}});
    if (wants_all || std::ranges::count(policies, name) != 0) append_to(out, "policyMappings", mapping);
  }
  co_return json::value(std::move(out));
}

}  // namespace gabion::serve::mc
