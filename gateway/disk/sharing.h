// The members of a disk as people name them, for the disk API and the admin API. `call` was admitted by Disks::open().
// References must outlive the tasks.
#pragma once

#include <boost/json/array.hpp>
#include <cstdint>
#include <string>
#include <string_view>

#include "gateway/iam/directory.h"
#include "gateway/links/service.h"

namespace gabion::gateway::disk {

inline constexpr std::uint32_t kHistoryDaysMin = 1, kHistoryDaysMax = 36'500;

inline constexpr s3::ErrorCode kNoSuchMember{"NoSuchMember", 404, "The user or group is not a member of the disk."};

std::string_view role_name(objects::Role role);
// Ignores case and surrounding spaces. InvalidArgument.
objects::Outcome<objects::Role> parse_role(std::string_view text);

// Exactly one is set. A name is looked up in the disk's tenant; `id` also names a member that has been deleted since.
struct MemberRef {
  MemberRef() = default;

  std::string user, group, id;
};

// Each returns all members as {id, kind, name, role}, where a deleted user or group has no name.
class Sharing {
 public:
  explicit Sharing(const links::Service& links) : links_(links) {}

  task<objects::Outcome<boost::json::array>> list(const objects::Call& call) const;
  // Adds a member or changes its role. ROLE_NONE removes it.
  task<objects::Outcome<boost::json::array>> set(const objects::Call& call, MemberRef member, objects::Role role) const;

 private:
  task<objects::Outcome<iam::TenantPtr>> tenant_of(const objects::Call& call) const;

  const links::Service& links_;
};

}  // namespace gabion::gateway::disk
