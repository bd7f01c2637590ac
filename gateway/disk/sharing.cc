#include "gateway/disk/sharing.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/object.hpp>

#include "common/text.h"
#include "gateway/disk/person.h"
#include "gateway/files/files.h"
#include "gateway/iam/notices.h"
#include "gateway/iam/people.h"
#include "gateway/iam/user_lookup.h"
#include "gateway/links/tenure.h"
#include "metadata/state/name_matcher.h"

namespace gabion::gateway::disk {

using objects::Failure;
using objects::Outcome;

namespace {

// Of a disk or a share.
template <class Shared>
boost::json::array members_json(const Shared& members, const iam::TenantView& tenant) {
  boost::json::array out;
  for (const objects::Member& member : members.members()) out.push_back(member_json(tenant, member.id(), member.role()));
  return out;
}

template <class T>
Outcome<std::string> member_id_among(const iam::Named<T>& entities, std::string_view kind, std::string_view name,
                                     objects::Role role) {
  const T* const entity = entities.find(trim(name));
  if (entity == nullptr) return Failure(kNoSuchMember, fmt::format("The disk's tenant has no {} named '{}'.", kind, trim(name)));
  if (!entity->disabled() || role == objects::ROLE_NONE) return entity->id();
  return Failure(kMemberDeparted,
                 fmt::format("The {} '{}' has left or is disabled, and cannot be given access.", kind, entity->name()));
}

// Those whose name or display name is the whole text come first.
template <class T>
void add_matching_people(const iam::Named<T>& entities, std::string_view kind, std::string_view text, boost::json::array& out) {
  constexpr std::size_t kPeopleMax = 10;
  metadata::NameMatcher matcher(text);
  std::vector<const T*> found;
  for (const auto& [key, entity] : entities.all()) {
    if (!entity->disabled() && matcher.matches(entity->display_name() + " " + entity->name())) found.push_back(entity.get());
  }
  std::ranges::stable_sort(found, {}, [text](const T* entity) {
    return std::pair(!equals_ignoring_case(entity->name(), text), !equals_ignoring_case(entity->display_name(), text));
  });
  found.resize(std::min(found.size(), kPeopleMax));
  for (const T* entity : found) {
    boost::json::object item{{"kind", kind}, {"name", entity->name()}};
    if (kind == "user") item["id"] = entity->id();
    if (!entity->display_name().empty()) item["display_name"] = entity->display_name();
    out.push_back(std::move(item));
  }
}

Outcome<std::string> member_id(const MemberRef& member, const iam::TenantView& tenant, objects::Role role) {
  if (!member.user.empty()) {
    const auto user = iam::find_user(tenant, trim(member.user), iam::Among::enabled);
    if (!user && user.error().code == Errc::conflict) return Failure(s3::kInvalidArgument, user.error().message);
    return member_id_among(tenant.data().users, "user", user ? (*user)->name() : member.user, role);
  }
  if (!member.group.empty()) return member_id_among(tenant.data().groups, "group", member.group, role);
  return std::string(trim(member.id));
}

// A new member is made from `planned`.
Outcome<> set_member_role(objects::Members& all, const objects::Member& planned, const std::string& id, objects::Role role,
                          const iam::Tenant& tenant) {
  auto& members = *all.mutable_members();
  if (std::ranges::count(members, id, &objects::Member::id) == 0) {
    if (role == objects::ROLE_NONE) return Failure(kNoSuchMember);
    (*members.Add() = planned).set_id(id);
  }
  links::record_role_change(all, id, role, tenant);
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

// The name under which the member opens the share, or without one the disk. Empty if it is no member of that.
std::string name_for_member(const metadata::Bucket& disk, const objects::Members& all, const std::optional<objects::Share>& of,
                            const std::string& id) {
  const auto has_member = [&id](const auto& shared) {
    return std::ranges::count(shared.members(), id, &objects::Member::id) != 0;
  };
  if (!of) return has_member(all) ? std::string(objects::name_in_tenant(disk.name())) : "";
  const auto share = std::ranges::find(all.shares(), of->node(), &objects::Share::node);
  return share != all.shares().end() && has_member(*share) ? objects::share_name(disk, *share) : "";
}

// The share of a deleted folder has no path, and returns with the folder.
Failure with_other_shares(Failure failure, const objects::Members& all, const std::string& id) {
  const auto has_member = [&id](const objects::Share& share) {
    return std::ranges::count(share.members(), id, &objects::Member::id) != 0;
  };
  const auto share = std::ranges::find_if(all.shares(), has_member);
  if (share == all.shares().end()) return failure;
  return Failure(kNoSuchMember, fmt::format("The user or group is not a member here, but of another folder or file, which may be "
                                            "in the trash. To end that, name its node: {}.",
                                            objects::node_text(share->node())));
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
                                                     const iam::TenantView& tenant) const {
  boost::json::object out;
  out["members"] = members_json(members, tenant);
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
    item["members"] = members_json(share, tenant);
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
  if (links_.layer.disks.role(call) != objects::ROLE_MANAGER || !objects::is_own(call, call.bucket.record))
    co_return Failure(s3::kAccessDenied);
  CO_TRY(const iam::TenantPtr tenant, co_await tenant_of(call));
  const std::string_view wanted = trim(text);
  boost::json::array out;
  if (wanted.empty() || wanted.size() > iam::kDisplayNameMax) co_return out;
  add_matching_people(tenant->data().users, "user", wanted, out);
  add_matching_people(tenant->data().groups, "group", wanted, out);
  co_return out;
}

task<Outcome<boost::json::object>> Sharing::list(const objects::Call& call) const {
  CO_TRY(const objects::Members members, co_await links_.layer.disks.members(call));
  CO_TRY(const iam::TenantPtr tenant, co_await tenant_of(call));
  co_return co_await describe(call, members, *tenant);
}

task<Outcome<objects::Members>> Sharing::preview(const objects::Call& call, MemberRef member, objects::Role role) const {
  objects::Members members;
  if (member.user.empty() && member.group.empty() && member.id.empty()) {
    member.id = call.identity->id;
    if (call.bucket.members) members = *call.bucket.members;
  } else {
    CO_TRY(members, co_await links_.layer.disks.members(call));
  }
  CO_TRY(const iam::TenantPtr tenant, co_await tenant_of(call));
  CO_TRY(const std::string id, member_id(member, *tenant, role));
  if (std::ranges::count(members.members(), id, &objects::Member::id) == 0) co_return members;
  CO_CHECK(set_member_role(members, objects::Member(), id, role, tenant->data().tenant));
  co_return members;
}

task<Outcome<>> Sharing::leave(const objects::Call& call) const {
  CO_TRY(const iam::TenantPtr tenant, co_await tenant_of(call));
  const iam::IdentityPtr who = call.identity;
  objects::Share left;
  if (call.bucket.share) left.set_node(call.bucket.share->node);
  const auto includes_caller = [&](const objects::Member& member) { return objects::applies_to(member, *who); };
  const auto can_manage = [&](const objects::Member& member) {
    return member.role() == objects::ROLE_MANAGER && std::ranges::any_of(tenant->data().users.all(), [&](const auto& named) {
             const iam::IdentityPtr user = tenant->identity(named.second->id());
             return user && objects::applies_to(member, *user);
           });
  };
  const std::function<Outcome<>(objects::Members&)> edit = [&](objects::Members& all) -> Outcome<> {
    const bool had_manager = !tenant->identity(call.bucket.record.home_of()) && std::ranges::any_of(all.members(), can_manage);
    Outcome<> removed = left.node().empty()
                            ? set_member_role(all, objects::Member(), who->id, objects::ROLE_NONE, tenant->data().tenant)
                            : set_share_role(all, left, who->id, objects::ROLE_NONE);
    const auto share = std::ranges::find(all.shares(), left.node(), &objects::Share::node);
    const bool remains = left.node().empty()
                             ? std::ranges::any_of(all.members(), includes_caller)
                             : share != all.shares().end() && std::ranges::any_of(share->members(), includes_caller);
    if (remains) return Failure(kMemberByGroup);
    if (had_manager && std::ranges::none_of(all.members(), can_manage)) return Failure(kLastManager);
    return removed;
  };
  co_return co_await links_.layer.disks.leave(call, edit);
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
  objects::Member planned;
  if (role != objects::ROLE_NONE) {
    planned.set_joined(links_.layer.clock().wall());
    (share ? *share->mutable_members(0) : planned).set_added_by(call.identity->id);
  }
  objects::Members changed;
  iam::Notice notice{.kind = iam::Notice::Kind::share, .tenant = tenant->name(), .reader = {}, .by = call.identity->id};
  // Names are resolved after the authorization, so that only managers learn which exist.
  const std::function<Outcome<>(objects::Members&)> edit = [&](objects::Members& members) -> Outcome<> {
    TRY(const std::string id, member_id(member, *tenant, role));
    if (!id.empty() && id == call.bucket.record.home_of()) {
      return Failure(s3::kInvalidArgument, "The disk is this user's home, so the user always manages it.");
    }
    const bool is_new = name_for_member(call.bucket.record, members, share, id).empty();
    Outcome<> done =
        share ? set_share_role(members, *share, id, role) : set_member_role(members, planned, id, role, tenant->data().tenant);
    if (!done) return with_other_shares(done.error(), members, id);
    changed = members;
    notice.reader = id;
    notice.disk = is_new ? name_for_member(call.bucket.record, members, share, id) : "";
    return {};
  };
  CO_CHECK(co_await links_.layer.disks.change_members(call, edit));
  if (links_.settings.notices != nullptr && !notice.disk.empty()) links_.settings.notices->post(notice);
  co_return co_await describe(call, changed, *tenant);
}

}  // namespace gabion::gateway::disk
