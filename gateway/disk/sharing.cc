#include "gateway/disk/sharing.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/object.hpp>
#include <unordered_map>

#include "common/text.h"
#include "gateway/files/files.h"
#include "gateway/links/tenure.h"

namespace gabion::gateway::disk {

using objects::Failure;
using objects::Outcome;

namespace {

constexpr std::string_view kGroupIdPrefix = "AGPA";

// Of a disk or a share.
template <class Shared>
boost::json::array members_json(const Shared& members, const std::unordered_map<std::string_view, std::string_view>& names) {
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

Outcome<> set_share_role(objects::Members& all, const objects::Share& planned, const std::string& id, objects::Role role) {
  auto& shares = *all.mutable_shares();
  if (std::ranges::count(shares, planned.node(), &objects::Share::node) == 0) (*shares.Add() = planned).clear_members();
  const auto share = std::ranges::find(shares, planned.node(), &objects::Share::node);
  auto& members = *share->mutable_members();
  if (std::ranges::count(members, id, &objects::Member::id) == 0) {
    if (role == objects::ROLE_NONE) return Failure(kNoSuchMember, "The user or group is not a member of this folder or file.");
    (*members.Add() = planned.members(0)).set_id(id);
  }
  const auto member = std::ranges::find(members, id, &objects::Member::id);
  member->set_role(role);
  if (role == objects::ROLE_NONE) members.erase(member);
  if (members.empty()) shares.erase(share);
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

task<Outcome<boost::json::object>> Sharing::describe(const objects::Call& call, const objects::Members& members,
                                                     const iam::TenantData& tenant) const {
  std::unordered_map<std::string_view, std::string_view> names;
  for (const auto& [key, user] : tenant.users.all()) names.emplace(user->id(), user->name());
  for (const auto& [key, group] : tenant.groups.all()) names.emplace(group->id(), group->name());
  boost::json::object out;
  out["members"] = members_json(members, names);
  boost::json::array shares;
  for (const objects::Share& share : members.shares()) {
    const auto ref = objects::NodeRef::by_id(share.node());
    const auto found = co_await links_.layer.trees.find(call, ref);
    if (!found && found.error().code == &s3::kAccessDenied) continue;
    if (!found && found.error().code != &s3::kNoSuchKey) co_return found.error();
    boost::json::object item;
    item["name"] = objects::share_name(call.bucket.record, share);
    item["node"] = objects::node_text(share.node());
    if (found) item["path"] = found->path();
    item["members"] = members_json(share, names);
    shares.push_back(std::move(item));
  }
  if (!shares.empty()) out["shares"] = std::move(shares);
  co_return out;
}

task<Outcome<objects::Share>> Sharing::plan_share(const objects::Call& call, const objects::NodeRef& ref,
                                                  objects::Role role) const {
  if (role == objects::ROLE_MANAGER)
    co_return Failure(s3::kInvalidArgument, "A folder or file is shared with readers and editors only.");
  if (ref.node.value_or(ref.path).empty()) {
    co_return Failure(s3::kInvalidArgument, "The path names no folder or file. Leave it out if you mean the whole disk.");
  }
  objects::Share share;
  if (ref.node && role == objects::ROLE_NONE) {  // it may be deleted
    share.set_node(*ref.node);
    co_return share;
  }
  CO_TRY(const objects::Entry entry, co_await links_.layer.trees.find(call, ref));
  CO_TRY(share, co_await links_.layer.disks.plan_share(call, entry.state()));
  // An implied folder would end with its last file.
  if (entry.state().is_folder() && role != objects::ROLE_NONE)
    CO_CHECK(co_await files::make_explicit(links_.layer, call, entry.path()));
  if (role != objects::ROLE_NONE) CO_CHECK(co_await links_.layer.trees.keep_folder(call, entry));
  co_return share;
}

task<Outcome<boost::json::array>> Sharing::find_people(const objects::Call& call, std::string text) const {
  constexpr std::size_t kPeopleMax = 10;  // of each kind
  if (links_.layer.disks.role(call) != objects::ROLE_MANAGER || !objects::is_own(call, call.bucket.record))
    co_return Failure(s3::kAccessDenied);
  CO_TRY(const iam::TenantPtr tenant, co_await tenant_of(call));
  const std::string wanted = to_lower(trim(text));
  boost::json::array out;
  const auto add = [&](std::string_view kind, const auto& entities) {
    const std::size_t end = out.size() + kPeopleMax;
    const auto* const exact = entities.find(trim(text));
    if (exact != nullptr) out.push_back(boost::json::object{{"kind", kind}, {"name", exact->name()}});
    for (const auto& [key, entity] : entities.all()) {
      if (out.size() == end || wanted.empty()) break;
      if (entity.get() == exact || to_lower(entity->name()).find(wanted) == std::string::npos) continue;
      out.push_back(boost::json::object{{"kind", kind}, {"name", entity->name()}});
    }
  };
  add("user", tenant->data().users);
  add("group", tenant->data().groups);
  co_return out;
}

task<Outcome<boost::json::object>> Sharing::list(const objects::Call& call) const {
  CO_TRY(const objects::Members members, co_await links_.layer.disks.members(call));
  CO_TRY(const iam::TenantPtr tenant, co_await tenant_of(call));
  co_return co_await describe(call, members, tenant->data());
}

task<Outcome<boost::json::object>> Sharing::set(const objects::Call& call, MemberRef member, objects::Role role) const {
  const int named = int{!member.user.empty()} + int{!member.group.empty()} + int{!member.id.empty()};
  if (named != 1) co_return Failure(s3::kInvalidArgument, "Name exactly one user or group.");
  if (!member.id.empty() && role != objects::ROLE_NONE) {
    co_return Failure(s3::kInvalidArgument, "An id can only remove a member. Name the user or group.");
  }
  CO_TRY(const iam::TenantPtr tenant, co_await tenant_of(call));
  std::optional<objects::Share> share;
  if (member.of) {
    CO_TRY(share, co_await plan_share(call, *member.of, role));
  }
  objects::Members changed;
  // Names are resolved after the authorization, so that only managers learn which exist.
  const std::function<Outcome<>(objects::Members&)> edit = [&](objects::Members& members) -> Outcome<> {
    TRY(const std::string id, member_id(member, tenant->data()));
    if (!id.empty() && id == call.bucket.record.home_of()) {
      return Failure(s3::kInvalidArgument, "The disk is this user's home, so the user always manages it.");
    }
    const iam::Tenant* const history = links_.settings.rights_level_reached() ? &tenant->data().tenant : nullptr;
    TRY_OK(share ? set_share_role(members, *share, id, role) : set_member_role(members, id, role, history));
    changed = members;
    return {};
  };
  CO_CHECK(co_await links_.layer.disks.change_members(call, edit));
  co_return co_await describe(call, changed, tenant->data());
}

}  // namespace gabion::gateway::disk
