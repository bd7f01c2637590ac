#include "gateway/iam/account_edits.h"
#include "gateway/iam/accounts.h"

namespace gabion::gateway::iam {
namespace {

using Keys = google::protobuf::RepeatedPtrField<AccessKey>;

// nullptr: there is no such owner. `user` "": root.
Keys* keys_of(TenantData& data, const std::string& user) {
  if (user.empty()) return data.tenant.mutable_keys();
  User* const owner = data.users.edit(user);
  return owner == nullptr ? nullptr : owner->mutable_keys();
}

struct Place {
  std::string owner;  // "": root
  int index = 0;
};

int index_of(const Keys& keys, const std::string& id) {
  const auto found = std::find_if(keys.begin(), keys.end(), [&](const AccessKey& key) { return key.id() == id; });
  return found == keys.end() ? -1 : static_cast<int>(found - keys.begin());
}

Result<Place> find_key(const TenantData& data, const std::string& id) {
  if (const int index = index_of(data.tenant.keys(), id); index >= 0) return Place{"", index};
  for (const auto& [name, user] : data.users.all()) {
    if (const int index = index_of(user->keys(), id); index >= 0) return Place{user->name(), index};
  }
  return Error(Errc::not_found, fmt::format("there is no access key '{}'", id));
}

}  // namespace

Result<void> add_key(TenantData& data, const std::string& owner, const AccessKey& key) {
  if (!owner.empty()) TRY_OK(find(data.users, "user", owner));
  Keys& keys = *keys_of(data, owner);
  if (keys.size() >= static_cast<int>(kKeysMax)) return over_limit("access keys of a user", kKeysMax);
  *keys.Add() = key;
  return {};
}

task<Result<NewKey>> Accounts::create_key(Context ctx, Actor actor, std::string user, std::string policy,
                                          std::string description) {
  if (!policy.empty()) CO_CHECK(check_document(policy, kUserPoliciesMax));
  const std::string secret = make_secret(*options_.rng);
  AccessKey key = make_key(secret);
  key.set_policy(std::move(policy));
  key.set_description(std::move(description));
  CO_CHECK(co_await change(ctx, actor, [&](TenantData& data) { return add_key(data, user, key); }));
  co_return NewKey{key.id(), secret, user, key.created_us()};
}

task<Result<NewKey>> Accounts::renew_key(Context ctx, Actor actor, std::string id) {
  const std::string secret = make_secret(*options_.rng);
  AccessKey key = make_key(secret);
  std::string owner;
  CO_CHECK(co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(const Place place, find_key(data, id));
    owner = place.owner;
    const AccessKey& old = owner.empty() ? data.tenant.keys(place.index) : data.users.find(owner)->keys(place.index);
    key.set_policy(old.policy());
    key.set_description(old.description());
    key.set_name(old.name());
    key.set_minio_policy(old.minio_policy());
    key.set_root_key(old.root_key());
    key.set_device(old.device());
    return add_key(data, owner, key);
  }));
  co_return NewKey{key.id(), secret, owner, key.created_us()};
}

task<Result<void>> Accounts::enable_key(Context ctx, Actor actor, std::string id, bool enabled) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(const Place place, find_key(data, id));
    AccessKey& key = (*keys_of(data, place.owner))[place.index];
    key.set_inactive(!enabled);
    if (!key.root_key().empty()) key.set_root_key(options_.directory->root_key());
    return {};
  });
}

task<Result<void>> Accounts::delete_key(Context ctx, Actor actor, std::string id) {
  co_return co_await change(ctx, actor, [&](TenantData& data) -> Result<void> {
    TRY(const Place place, find_key(data, id));
    keys_of(data, place.owner)->DeleteSubrange(place.index, 1);
    return {};
  });
}

}  // namespace gabion::gateway::iam
