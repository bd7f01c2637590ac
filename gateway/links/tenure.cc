#include "gateway/links/tenure.h"

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

namespace gabion::gateway::links {
namespace {

using Instant = std::pair<std::uint64_t, std::uint64_t>;
constexpr Instant kOpenEnd{UINT64_MAX, UINT64_MAX};

Instant instant_of(const objects::Moment& moment) { return {moment.groups(), moment.members()}; }

// Includes `since`, but not `until`.
struct Period {
  std::string_view id;  // of a user or group
  Instant since, until;
};

// When the user was, or was in, each member that it could be.
std::vector<Period> periods_of_user(const iam::User& user, std::span<const std::string> groups) {
  std::vector<Period> out{{user.id(), {}, kOpenEnd}};
  for (const std::string& group : groups) out.push_back({group, {}, kOpenEnd});
  for (const iam::GroupStay& stay : user.stays()) {
    if (stay.until() != 0) {
      out.push_back({stay.group(), {stay.since(), 0}, {stay.until(), 0}});
      continue;
    }
    for (Period& period : out) {
      if (period.id == stay.group() && period.until == kOpenEnd) period.since = {stay.since(), 0};
    }
  }
  return out;
}

std::vector<Period> periods_with_role(const objects::Members& members, std::span<const Period> of_user, objects::Role role) {
  std::vector<Period> out;
  const auto add_overlaps = [&](std::string_view id, Instant since, Instant until) {
    for (const Period& period : of_user) {
      if (period.id == id) out.push_back({id, std::max(since, period.since), std::min(until, period.until)});
    }
  };
  for (const objects::Member& member : members.members()) {
    if (member.role() < role || !objects::Role_IsValid(member.role())) continue;
    add_overlaps(member.id(), role <= member.since_size() ? instant_of(member.since(role - 1)) : Instant(), kOpenEnd);
  }
  for (const objects::PastRole& past : members.past()) {
    if (past.role() == role) add_overlaps(past.id(), instant_of(past.since()), instant_of(past.until()));
  }
  return out;
}

bool has_no_gap(std::vector<Period> periods, Instant since) {
  std::ranges::sort(periods, {}, &Period::since);
  for (const Period& period : periods) {
    if (period.since <= since) since = std::max(since, period.until);
  }
  return since == kOpenEnd;
}

}  // namespace

objects::Moment present_moment(const objects::Members& members, const iam::Tenant& tenant) {
  objects::Moment out = members.changed();
  out.set_groups(std::max(out.groups(), tenant.group_changes()));
  return out;
}

void record_role_change(objects::Members& members, const std::string& id, objects::Role role, const iam::Tenant& tenant) {
  const auto member = std::ranges::find(*members.mutable_members(), id, &objects::Member::id);
  if (member == members.mutable_members()->end() || member->role() == role) return;
  objects::Moment now = present_moment(members, tenant);
  now.set_members(now.members() + 1);
  *members.mutable_changed() = now;
  auto& since = *member->mutable_since();
  while (since.size() < std::min(member->role(), objects::Role_MAX)) since.Add();
  while (since.size() < role) *since.Add() = now;
  for (; since.size() > role; since.RemoveLast()) {
    objects::PastRole& past = *members.add_past();
    past.set_id(id);
    past.set_role(static_cast<objects::Role>(since.size()));
    *past.mutable_since() = since.Get(since.size() - 1);
    *past.mutable_until() = now;
  }
  members.mutable_past()->DeleteSubrange(0, std::max(members.past_size() - kPastRolesMax, 0));
}

objects::Role lasting_role(const objects::Members& members, const iam::User& user, std::span<const std::string> groups,
                           const objects::Moment& since) {
  const std::vector<Period> of_user = periods_of_user(user, groups);
  for (const objects::Role role : {objects::ROLE_MANAGER, objects::ROLE_EDITOR, objects::ROLE_READER}) {
    if (has_no_gap(periods_with_role(members, of_user, role), instant_of(since))) return role;
  }
  return objects::ROLE_NONE;
}

}  // namespace gabion::gateway::links
