// The members of a disk as people name them, for the disk API and the admin API. `call` was admitted by Disks::open().
// References must outlive the tasks.
#pragma once

#include <boost/json/array.hpp>
#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "gateway/iam/directory.h"
#include "gateway/links/rules.h"
#include "gateway/links/service.h"

namespace gabion::gateway::disk {

inline constexpr std::uint32_t kHistoryDaysMin = 1, kHistoryDaysMax = 36'500;

inline constexpr s3::ErrorCode kMemberDeparted{"MemberDeparted", 409, "The user or group has left or is disabled."};
inline constexpr s3::ErrorCode kNoSuchMember{"NoSuchMember", 404, "The user or group is not a member of the disk."};
inline constexpr s3::ErrorCode kMemberByGroup{
    "MemberByGroup", 409, "This is shared with a group of the caller. Ask a manager of the disk to change that."};
inline constexpr s3::ErrorCode kLastManager{"LastManager", 409, "The last manager cannot leave a disk. Add another one first."};

std::string_view role_name(objects::Role role);
// Ignores case and surrounding spaces. InvalidArgument.
objects::Outcome<objects::Role> parse_role(std::string_view text);
// The body of PUT link-rules. InvalidArgument.
objects::Outcome<links::RuleChange> parse_rule_change(const boost::json::object& body);

// Exactly one of the three names is set. A name is looked up in the disk's tenant; `id` also names a member that has been deleted
// since.
struct MemberRef {
  MemberRef() = default;

  std::string user, group, id;
  std::optional<objects::NodeRef> of;  // a folder or file; absent: the whole disk
};

// list() and set() return the document Members of openapi.json.
class Sharing {
 public:
  explicit Sharing(const links::Service& links) : links_(links) {}

  task<objects::Outcome<boost::json::object>> list(const objects::Call& call) const;
  // Adds a member or changes its role. ROLE_NONE removes it.
  task<objects::Outcome<boost::json::object>> set(const objects::Call& call, MemberRef member, objects::Role role) const;
  // The members of the whole disk as set() would leave them; nothing is stored. An empty `member` is the caller, who needs no
  // manager's rights for that.
  task<objects::Outcome<objects::Members>> preview(const objects::Call& call, MemberRef member, objects::Role role) const;
  // Ends the caller's own membership of the disk or share. kMemberByGroup, kLastManager.
  task<objects::Outcome<>> leave(const objects::Call& call) const;
  // The first enabled users and groups that match the text, as {kind, name, display_name}. For managers.
  task<objects::Outcome<boost::json::array>> find_people(const objects::Call& call, std::string text) const;
  // The accounts of the disk's tenant, with every change that was acknowledged.
  task<objects::Outcome<iam::TenantPtr>> tenant_of(const objects::Call& call) const;

 private:
  task<objects::Outcome<objects::Share>> plan_share(const objects::Call& call, const objects::NodeRef& ref,
                                                    objects::Role role) const;
  task<objects::Outcome<boost::json::object>> describe(const objects::Call& call, const objects::Members& members,
                                                       const iam::TenantView& tenant) const;

  const links::Service& links_;
};

}  // namespace gabion::gateway::disk
