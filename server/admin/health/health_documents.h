// The documents of `gabion admin doctor`, `clock` and `health acknowledge`. Plain values; described.h writes them.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

// What only the node itself knows.
struct NodeSetup {
  bool master_key_on_drives = false;
  std::optional<std::string> master_key_machine, master_key_device;  // of GABION_MASTER_KEY_FILE, as in DriveView
  bool tls = false, trusts_proxies = false;
  std::uint64_t open_file_limit = 0, open_files_needed = 0;
  std::uint64_t time_micros = 0;  // the time that the node uses
  std::optional<std::string> web_url;
  std::optional<std::string> previews_problem;  // why it makes no thumbnails, although disk.previews is on
  std::optional<bool> could_create_cluster;     // if it started with empty mount points
  std::optional<std::vector<std::string>> temporary_backup_directories;
  std::optional<std::uint64_t> memory_bytes;         // that the node sizes itself for
  std::optional<std::uint64_t> memory_needed_bytes;  // only if that is too little for its caches
  std::optional<std::string> node;
  std::optional<bool> master_key_from_drives;
  std::optional<std::string> master_key_file;  // from which the node gets the key
  std::optional<std::uint64_t> level_max;      // the newest feature level of its program
};
BOOST_DESCRIBE_STRUCT(NodeSetup, (),
                      (master_key_on_drives, master_key_machine, master_key_device, tls, trusts_proxies, open_file_limit,
                       open_files_needed, time_micros, web_url, previews_problem, could_create_cluster,
                       temporary_backup_directories, memory_bytes, memory_needed_bytes, node, master_key_from_drives,
                       master_key_file, level_max))

// From best to worst.
enum class CheckState { ok, warn, unchecked };
BOOST_DESCRIBE_ENUM(CheckState, ok, warn, unchecked)

struct CheckFinding {
  CheckState state = CheckState::warn;
  std::string code, message, action;
  std::optional<bool> is_error = {};  // health counts it as an error; the state is still `warn`
};
BOOST_DESCRIBE_STRUCT(CheckFinding, (), (state, code, message, action, is_error))

struct Check {
  std::string name;
  CheckState state = CheckState::ok;   // the worst of its findings
  std::optional<std::string> summary;  // what was verified; only without findings
  std::vector<CheckFinding> findings;
};
BOOST_DESCRIBE_STRUCT(Check, (), (name, state, summary, findings))

struct Checklist {
  std::uint64_t time_micros = 0;  // of the leader
  std::vector<Check> items;
};
BOOST_DESCRIBE_STRUCT(Checklist, (), (time_micros, items))

struct ClockStatus {
  Time wall, believed;
  bool jumped = false;
  std::uint64_t behind_seconds = 0;
};
BOOST_DESCRIBE_STRUCT(ClockStatus, (), (wall, believed, jumped, behind_seconds))

// The problems that stay until they are acknowledged.
inline constexpr std::array<std::string_view, 5> kLastingCodes = {"AUDIT_LOST", "EVENTS_LOST", "METADATA_MISMATCH",
                                                                  "RESTORE_INCOMPLETE", "ROLLED_BACK"};

struct AcknowledgeRequest {
  std::string code;
};
BOOST_DESCRIBE_STRUCT(AcknowledgeRequest, (), (code))

struct Acknowledged {
  bool ended = false;  // false: health did not report it
};
BOOST_DESCRIBE_STRUCT(Acknowledged, (), (ended))

inline constexpr Operation<ClockStatus> kGetClock{"GET", "clock", "GetClock",
                                                  "The wall clock, and the time by which things expire."};
inline constexpr Operation<ClockStatus> kAcceptClock{"POST", "clock/accept", "AcceptClock",
                                                     "Believe the wall clock after a jump."};
inline constexpr Operation<Acknowledged, AcknowledgeRequest> kAcknowledgeProblem{
    "POST", "health/acknowledge", "AcknowledgeProblem", "End a health problem that reports a past loss."};
inline constexpr Operation<Checklist> kCheckCluster{"GET", "doctor", "CheckCluster",
                                                    "Evaluate the production checklist on every node."};
inline constexpr Operation<NodeSetup> kGetNodeSetup{"GET", "doctor/node", "GetNodeSetup",
                                                    "What the checklist needs of the node that is asked."};

}  // namespace gabion::serve::doc
