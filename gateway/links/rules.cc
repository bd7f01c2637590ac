#include "gateway/links/rules.h"

#include <fmt/format.h>

#include "common/text.h"
#include "gateway/links/link.pb.h"

namespace gabion::gateway::links {

objects::LinkRules rules_of(const objects::Members* members) {
  if (members != nullptr && members->has_link_rules()) return members->link_rules();
  objects::LinkRules unlimited;
  unlimited.set_least_role(objects::ROLE_READER);
  return unlimited;
}

void apply_change(const RuleChange& change, objects::Members& members) {
  objects::LinkRules rules = rules_of(&members);
  if (change.least_role) rules.set_least_role(*change.least_role);
  if (change.code_required) rules.set_code_required(*change.code_required);
  if (change.uploads) rules.set_no_uploads(!*change.uploads);
  if (change.max_days) rules.set_max_days(*change.max_days);
  *members.mutable_link_rules() = rules;
}

std::string_view creators_name(objects::Role least_role) {
  switch (least_role) {
    case objects::ROLE_READER: return "readers";
    case objects::ROLE_EDITOR: return "editors";
    case objects::ROLE_MANAGER: return "managers";
    default: return "nobody";
  }
}

objects::Outcome<objects::Role> parse_creators(std::string_view text) {
  for (const objects::Role role : {objects::ROLE_NONE, objects::ROLE_READER, objects::ROLE_EDITOR, objects::ROLE_MANAGER}) {
    if (equals_ignoring_case(trim(text), creators_name(role))) return role;
  }
  return objects::Failure(s3::kInvalidArgument, "The creators must be nobody, managers, editors or readers.");
}

objects::Outcome<> check_creator_role(const objects::LinkRules& rules, objects::Role role) {
  const objects::Role least = rules.least_role();
  if (least == objects::ROLE_NONE) return objects::Failure(kLinkNotAllowed, "The link rules of the disk allow no links.");
  // Also users that a policy admits to only a part of the disk, and that therefore have no role.
  if (least == objects::ROLE_READER || role >= least) return {};
  return objects::Failure(kLinkNotAllowed, fmt::format("The link rules of the disk allow links only by {}.",
                                                       least == objects::ROLE_EDITOR ? "editors and managers" : "managers"));
}

objects::Outcome<> check_link_limits(const objects::LinkRules& rules, const Record& link) {
  if (rules.no_uploads() && link.right() == Record::UPLOAD) {
    return objects::Failure(kLinkNotAllowed, "The link rules of the disk allow no upload links.");
  }
  if (rules.code_required() && link.verifier().empty()) {
    return objects::Failure(kLinkNotAllowed, "The link rules of the disk require an access code.");
  }
  const std::uint32_t days = rules.max_days();
  if (days != 0 && (!link.has_expires_us() || link.expires_us() > link.created_us() + days * kLinkDayMicros)) {
    return objects::Failure(kLinkNotAllowed, fmt::format("The link rules of the disk allow a lifetime of at most {} day{}.", days,
                                                         days == 1 ? "" : "s"));
  }
  return {};
}

}  // namespace gabion::gateway::links
