// The rules that a disk's managers set for its share links. They hold for every creator, when a link is made and whenever it is
// used. Pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "gateway/objects/members.pb.h"
#include "gateway/objects/outcome.h"

namespace gabion::gateway::links {

class Record;

inline constexpr std::uint32_t kLinkDaysMax = 36'500;
inline constexpr std::uint64_t kLinkDayMicros = 86'400'000'000;

inline constexpr s3::ErrorCode kLinkNotAllowed{"LinkNotAllowed", 403, "The rules of the disk do not allow this link."};

// What is absent stays as it is.
struct RuleChange {
  RuleChange() = default;

  std::optional<objects::Role> least_role;
  std::optional<bool> code_required, uploads;
  std::optional<std::uint32_t> max_days;  // 0: no limit
};

// `members` may be nullptr.
objects::LinkRules rules_of(const objects::Members* members);
void apply_change(const RuleChange& change, objects::Members& members);

// "nobody", "managers", "editors" or "readers", for LinkRules.least_role.
std::string_view creators_name(objects::Role least_role);
// Ignores case and surrounding spaces. InvalidArgument.
objects::Outcome<objects::Role> parse_creators(std::string_view text);

// kLinkNotAllowed, with the rule that is broken.
objects::Outcome<> check_creator_role(const objects::LinkRules& rules, objects::Role role);
objects::Outcome<> check_link_limits(const objects::LinkRules& rules, const Record& link);

}  // namespace gabion::gateway::links
