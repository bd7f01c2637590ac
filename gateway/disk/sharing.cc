#include "gateway/disk/sharing.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/object.hpp>
#include <unordered_map>

#include "common/text.h"
#include "gateway/links/tenure.h"

namespace gabion::gateway::disk {

using objects::Failure;
using objects::Outcome;

namespace {

constexpr std::string_view kGroupIdPrefix = "AGPA";

boost::json::array members_json(const objects::Members& members, const iam::TenantData& tenant) {
  std::unordered_map<std::string_view, std::string_view> names;
  for (const auto& [key, user] : tenant.users.all()) names.emplace(user->id(), user->name());
  for (const auto& [key, group] : tenant.groups.all()) names.emplace(group->id(), group->name());
  boost::json::array out;
  for (const objects::Member& member : members.members()) {
    boost::json::object item;
    item["id"] = member.id();
    item["kind"] = member.id().starts_with(kGroupIdPrefix) ? "group" : "user";
    if (const auto found = names.find(member.id()); found != names.end()) item["name"] = found->second;
    item["role"] = role_name(member.role());
    out.push_back(std::move(item));
  }
  return out;
}

template <class T>
Outcome<std::string> member_id_among(const iam::Named<T>& entities, std::string_view kind, std::string_view name) {
  if (const T* const entity = entities.find(trim(name))) return entity->id();
  return Failure(kNoSuchMember, fmt::format("The disk's tenant has no {} named '{}'.", kind, trim(name)));
}

Outcome<std::string> member_id(const MemberRef& member, const iam::TenantData& tenant) {
  if (!member.user.empty()) return member_id_among(tenant.users, "user", member.user);
  if (!member.group.empty()) return member_id_among(tenant.groups, "group", member.group);
  return std::string(trim(member.id));
}

// `tenant`: nullptr if the history of roles cannot be stored yet.
Outcome<> set_member_role(objects::Members& all, const std::string& id, objects::Role role, const iam::Tenant* tenant) {
  auto& members = *all.mutable_members();
  if (std::ranges::count(members, id, &objects::Member::id) == 0) {
    if (role == objects::ROLE_NONE) return Failure(kNoSuchMember);
    members.Add()->set_id(id);
  }
  if (tenant != nullptr) links::record_role_change(all, id, role, *tenant);
  const auto found = std::ranges::find(members, id, &objects::Member::id);
  found->set_role(role);
  if (role == objects::ROLE_NONE) members.erase(found);
  return {};
}

}  // namespace

std::string_view role_name(objects::Role role) {
  switch (role) {
    case objects::ROLE_READER: return "reader";
    case objects::ROLE_EDITOR: return "editor";
    case objects::ROLE_MANAGER: return "manager";
    default: return "none";
  }
}

Outcome<objects::Role> parse_role(std::string_view text) {
  for (const objects::Role role : {objects::ROLE_READER, objects::ROLE_EDITOR, objects::ROLE_MANAGER}) {
    if (equals_ignoring_case(trim(text), role_name(role))) return role;
  }
  return Failure(s3::kInvalidArgument, "The role must be reader, editor or manager.");
}

// With the users and groups that were created at another node a moment ago.
task<Outcome<iam::TenantPtr>> Sharing::tenant_of(const objects::Call& call) const {
  const auto current = co_await links_.layer.credentials().catch_up(call.context);
  if (!current) co_return objects::failure(call, current.error());
  iam::TenantPtr tenant = links_.directory.tenant(call.bucket.record.owner());
  if (!tenant) co_return Failure(objects::kNoSuchDisk);
  co_return tenant;
}

task<Outcome<boost::json::array>> Sharing::list(const objects::Call& call) const {
  CO_TRY(const objects::Members members, co_await links_.layer.disks.members(call));
  CO_TRY(const iam::TenantPtr tenant, co_await tenant_of(call));
  co_return members_json(members, tenant->data());
}

task<Outcome<boost::json::array>> Sharing::set(const objects::Call& call, MemberRef member, objects::Role role) const {
  const int named = int{!member.user.empty()} + int{!member.group.empty()} + int{!member.id.empty()};
  if (named != 1) co_return Failure(s3::kInvalidArgument, "Name exactly one user or group.");
  if (!member.id.empty() && role != objects::ROLE_NONE) {
    co_return Failure(s3::kInvalidArgument, "An id can only remove a member. Name the user or group.");
  }
  CO_TRY(const iam::TenantPtr tenant, co_await tenant_of(call));
  objects::Members changed;
  // Names are resolved after the authorization, so that only managers learn which exist.
  const std::function<Outcome<>(objects::Members&)> edit = [&](objects::Members& members) -> Outcome<> {
    TRY(const std::string id, member_id(member, tenant->data()));
    if (!id.empty() && id == call.bucket.record.home_of()) {
      return Failure(s3::kInvalidArgument, "The disk is this user's home, so the user always manages it.");
    }
    TRY_OK(set_member_role(members, id, role, links_.settings.rights_level_reached() ? &tenant->data().tenant : nullptr));
    changed = members;
    return {};
  };
  CO_CHECK(co_await links_.layer.disks.change_members(call, edit));
  co_return members_json(changed, tenant->data());
}

}  // namespace gabion::gateway::disk
