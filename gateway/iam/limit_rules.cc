#include "gateway/iam/limit_rules.h"

#include <fmt/format.h>

#include <array>

#include "gateway/iam/changed_entities.h"

namespace gabion::gateway::iam {
namespace {

struct LimitField {
  std::string_view name;
  std::uint64_t (Limits::*get)() const;
  bool (Limits::*has)() const = nullptr;  // nullptr: 0 is no limit
  bool is_set(const Limits& in) const { return has != nullptr ? (in.*has)() : (in.*get)() != 0; }
};

constexpr std::array kLimitFields = {
    LimitField{"quota of bytes", &Limits::bytes, &Limits::has_bytes},
    LimitField{"quota of objects", &Limits::objects, &Limits::has_objects},
    LimitField{"quota of buckets", &Limits::buckets, &Limits::has_buckets},
    LimitField{"soft quota of bytes", &Limits::soft_bytes, &Limits::has_soft_bytes},
    LimitField{"soft quota of objects", &Limits::soft_objects, &Limits::has_soft_objects},
    LimitField{"soft quota of buckets", &Limits::soft_buckets, &Limits::has_soft_buckets},
    LimitField{"limit of requests per second", &Limits::requests_per_second},
    LimitField{"limit of uploaded bytes per second", &Limits::bytes_in_per_second},
    LimitField{"limit of downloaded bytes per second", &Limits::bytes_out_per_second},
};

}  // namespace

Result<void> check_below_ceiling(const Limits& limits) {
  for (const LimitField& field : kLimitFields) {
    const std::uint64_t highest = (limits.ceiling().*field.get)();
    if (!field.is_set(limits.ceiling()) || (field.is_set(limits) && (limits.*field.get)() <= highest)) continue;
    return Error(Errc::denied, fmt::format("the operator has set this {} to {}: you can lower it, but not raise or remove it",
                                           field.name, highest));
  }
  return {};
}

void give_default_limits(const TenantView& before, TenantData& after) {
  if (!after.tenant.has_new_users()) return;
  std::vector<std::string> names;
  for (const auto& [name, old, user] : changed_entities(before.data().users, after.users)) {
    if (user != nullptr && !user->has_limits() && before.user(user->id()) == nullptr) names.emplace_back(name);
  }
  for (const std::string& name : names) *after.users.edit(name)->mutable_limits() = after.tenant.new_users();
}

}  // namespace gabion::gateway::iam
