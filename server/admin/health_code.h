// The codes of health problems. A HealthCode is made from a literal, and one that is not in the table does not compile.
// tests/lint/health_codes.py requires a row in the manual and a title in the console for each. Plain values.
#pragma once

#include <algorithm>
#include <cstdlib>
#include <string_view>

namespace gabion::serve {

struct HealthCodeRow {
  std::string_view name;              // in JSON, metrics and the keys of stored alarms
  std::string_view first_stage = {};  // it continues the alarm of that code
  bool is_worse = false;              // than its first stage, so it is reported again
};

// clang-format off
inline constexpr HealthCodeRow kHealthCodes[] = {
    {"AUDIT_FAILING"}, {"AUDIT_LOST"}, {"AUTHORITY_EXPIRES"}, {"BACKUP_CHECK_FAILED"}, {"BACKUP_DRILL_FAILED"}, {"BACKUP_GAP"},
    {"BACKUP_INCOMPLETE"}, {"BACKUP_LAGGING"}, {"BACKUP_UNTESTED"}, {"BLOCK_INDEX_STOPPED"}, {"CLASS_MISSING"},
    {"CERTIFICATE_EXPIRES"}, {"CERTIFICATE_NOT_RENEWED"},
    {"CLOCK_JUMPED"}, {"CLOCK_WRONG"}, {"DATA_POORLY_SPREAD"}, {"DATA_UNAVAILABLE"}, {"DATA_UNDERPROTECTED"}, {"DOMAIN_DOWN"},
    {"DOMAIN_NEARLY_FULL"},
    {"DRIVE_DOWN"}, {"DRIVE_FULL"}, {"DRIVE_INCOMPLETE"}, {"DRIVE_NEARLY_FULL"}, {"DRIVE_SLOW"}, {"EVENTS_FAILING"},
    {"EVENTS_LOST"}, {"GROUP_WITHOUT_LEADER"}, {"HEARTBEAT_FAILING"}, {"IMPORT_WAITING"}, {"JOB_FAILED_BLOCKS"}, {"JOB_SLOW"},
    {"LDAP_NOT_SYNCED"}, {"LINK_BROKEN"}, {"MAIL_FAILING"}, {"MAIL_REFUSED"}, {"MASTER_KEY_MISSING"}, {"METADATA_COPYING"},
    {"METADATA_COPY_FAILED"}, {"METADATA_COPY_SUSPENDED"}, {"METADATA_DEGRADED"}, {"METADATA_DRIVE_FULL"},
    {"METADATA_MISMATCH"}, {"METADATA_ONE_COPY"}, {"METADATA_TOO_FEW_VOTERS"}, {"METADATA_TWO_MEMBERS"}, {"NODE_DOWN"},
    {"NODE_SLOW"}, {"NO_LEADER"}, {"OBJECTS_LOST"}, {"OPENID_NOT_CHECKED"}, {"PLACE_HELD"}, {"PLACE_UNSAFE"}, {"PRICE_MISSING"},
    {"PROTECTION_BELOW_RULE"},
    {"REBALANCE_STOPPED"}, {"REBUILD_WAITING"}, {"REDUNDANCY_UNKNOWN"}, {"REPAIR_PAUSED"}, {"REPAIR_WAITING"},
    {"REPLICATION_DIVERGED"}, {"REPLICATION_FAILED"}, {"REPLICATION_LAG"}, {"REPLICATION_WAITING"}, {"RESTORE_INCOMPLETE"},
    {"RESTORE_RULES_OFF"}, {"RESTORE_WAITING"}, {"ROLLED_BACK"}, {"SETTINGS_DIFFER"}, {"STATUS_INCOMPLETE"},
    {"TENANT_KEY_ENDING"}, {"TIER_FAILING"}, {"TIER_MISMATCH"}, {"VAULT_FAILING"}, {"WEBHOOK_FAILING"},

    {"BACKUP_FAILING", "BACKUP_LAGGING", true},
    {"CERTIFICATE_EXPIRED", "CERTIFICATE_EXPIRES", true},
    {"DOMAIN_FULL", "DOMAIN_NEARLY_FULL", true},
    {"DRIVE_OUT", "DRIVE_DOWN", true},
    // A node has one alarm for as long as it does not serve.
    {"NODE_OUT", "NODE_DOWN"},
    {"NODE_UNREACHABLE", "NODE_DOWN"}};
// clang-format on

class HealthCode {
 public:
  consteval HealthCode(const char* name) : row_(std::ranges::find(kHealthCodes, std::string_view(name), &HealthCodeRow::name)) {
    if (row_ == std::end(kHealthCodes)) std::abort();  // add the code to kHealthCodes
  }
  bool operator==(const HealthCode&) const = default;

  std::string_view name() const { return row_->name; }
  std::string_view first_stage() const { return row_->first_stage.empty() ? row_->name : row_->first_stage; }
  bool is_worse() const { return row_->is_worse; }

 private:
  const HealthCodeRow* row_;
};

}  // namespace gabion::serve
