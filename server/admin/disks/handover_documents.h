// The documents of a handover: see described.h.
#pragma once

#include "server/admin/described.h"

namespace gabion::serve::doc {

struct HandoverRequest {
  std::string to;
  std::optional<bool> dry_run;
  std::optional<std::string> plan_id;  // nothing is changed unless the plan still has it
};
BOOST_DESCRIBE_STRUCT(HandoverRequest, (), (to, dry_run, plan_id))

// share: a folder or file that others use on a disk that passes. access: a role that the leaver was given.
BOOST_DEFINE_ENUM_CLASS(HandoverKind, account, home, disk, share, link, access, group)
// skipped: it is not meant to pass. blocked: it should pass, and cannot.
BOOST_DEFINE_ENUM_CLASS(HandoverState, planned, done, skipped, blocked)
BOOST_DEFINE_ENUM_CLASS(HandoverObstacle, ended, leaver_limited, policy_changed, successor_denied, disk_rules, no_manager, failed)

struct HandoverItem {
  HandoverKind type{};
  HandoverState state{};
  std::string name;  // of the user, disk or group
  std::optional<std::string> path, link;
  std::optional<std::string> holder;  // an earlier successor who has the link
  std::optional<HandoverObstacle> obstacle;
  std::string detail;
  std::optional<std::vector<std::string>> other_managers;  // of a home, such as an earlier successor
};
BOOST_DESCRIBE_STRUCT(HandoverItem, (), (type, state, name, path, link, holder, obstacle, detail, other_managers))

struct Handover {
  std::string leaver, leaver_id, successor, plan_id;
  std::optional<std::string> leaver_display_name, successor_display_name;
  std::vector<HandoverItem> items;
};
BOOST_DESCRIBE_STRUCT(Handover, (), (leaver, leaver_id, successor, plan_id, leaver_display_name, successor_display_name, items))

inline constexpr Operation<Handover, HandoverRequest> kHandOver{
    "POST", "tenants/{tenant}/users/{user}/handover", "HandOver",
    "Disable a user, and pass the user's disks and links to another."};

}  // namespace gabion::serve::doc
