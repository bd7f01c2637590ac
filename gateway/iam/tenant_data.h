// TenantData is all that a tenant has, as it is stored: what changes are made to, and what a TenantView is made from. A plain
// value; copies share the entities.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <type_traits>

#include "common/text.h"
#include "gateway/iam/accounts.pb.h"

namespace gabion::gateway::iam {

// Entities of one kind, by name. As in AWS, two names that differ in the case of letters are the same. Not so for
// buckets, as Swift tells such containers apart.
template <class T>
class Named {
 public:
  using Map = std::map<std::string, std::shared_ptr<const T>, std::less<>>;  // by names in lower case

  const T* find(std::string_view name) const {
    const auto it = all_.find(key_of(name));
    return it == all_.end() ? nullptr : it->second.get();
  }
  // To be changed; nullptr: there is none.
  T* edit(std::string_view name) {
    const auto it = all_.find(key_of(name));
    if (it == all_.end()) return nullptr;
    auto copy = std::make_shared<T>(*it->second);
    T* const entity = copy.get();
    it->second = std::move(copy);
    return entity;
  }
  void put(T entity) {
    std::string name = key_of(entity.name());
    all_[std::move(name)] = std::make_shared<const T>(std::move(entity));
  }
  void put(std::string lower_name, std::shared_ptr<const T> entity) { all_[std::move(lower_name)] = std::move(entity); }
  void erase(std::string_view name) {
    if (const auto it = all_.find(key_of(name)); it != all_.end()) all_.erase(it);
  }
  std::size_t size() const { return all_.size(); }
  const Map& all() const { return all_; }

 private:
  static std::string key_of(std::string_view name) {
    return std::is_same_v<T, BucketLimits> ? std::string(name) : to_lower(name);
  }

  Map all_;
};

struct TenantData {
  TenantData() = default;
  Tenant tenant;
  std::uint64_t revision = 0;  // of the tenant's record, which every change of anything here writes anew; 0: there is none yet
  Named<User> users;
  Named<Group> groups;
  Named<Role> roles;
  Named<ManagedPolicy> policies;
  Named<MfaDevice> devices;
  Named<OpenIdProvider> providers;
  Named<BucketLimits> buckets;  // those that have limits
  Named<User> former;           // deleted users, by id: see departures.h
  Named<Role> former_roles;     // the last deleted role of each name
};

}  // namespace gabion::gateway::iam
