#include "server/admin/health/checklist.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <map>

#include "common/bytes.h"
#include "common/disk/devices.h"
#include "common/disk/mounts.h"
#include "common/span_text.h"
#include "common/text.h"
#include "metadata/cluster/clocks.h"
#include "metadata/level.h"
#include "server/admin/health/node_health.h"
#include "server/admin/health/redundancy.h"
#include "server/admin/health/shared_devices.h"
#include "server/admin/health/voters.h"

namespace gabion::serve {
namespace {

// Findings with one code and one remedy become one.
void add_finding(doc::Check& check, doc::CheckFinding finding) {
  check.state = std::max(check.state, finding.state);
  const auto same = std::ranges::find_if(check.findings, [&](const doc::CheckFinding& other) {
    return other.state == finding.state && other.code == finding.code && other.action == finding.action &&
           other.is_error == finding.is_error;
  });
  if (same == check.findings.end())
    check.findings.push_back(std::move(finding));
  else
    same->message += "; " + finding.message;
}

void add_warning(doc::Check& check, std::string code, std::string message, std::string action) {
  add_finding(check, {doc::CheckState::warn, std::move(code), std::move(message), std::move(action)});
}

void add_unchecked(doc::Check& check, std::string code, std::string message, std::string action) {
  add_finding(check, {doc::CheckState::unchecked, std::move(code), std::move(message), std::move(action)});
}

template <class Predicate>
std::string nodes_with_setup(const ClusterSurvey& survey, Predicate matches) {
  std::vector<std::string> names;
  for (const SurveyedNode& node : survey.nodes) {
    if (node.setup && matches(*node.setup)) names.push_back(to_string(node.id));
  }
  return fmt::format("{}", fmt::join(names, ", "));
}

// The names of the nodes, by what `finding_of` returns for their setup. It returns an optional.
template <class Function>
auto nodes_by_finding(const ClusterSurvey& survey, Function finding_of) {
  std::map<typename std::invoke_result_t<Function, const doc::NodeSetup&>::value_type, std::string> out;
  for (const SurveyedNode& node : survey.nodes) {
    const auto finding = node.setup ? finding_of(*node.setup) : std::nullopt;
    if (finding) out[*finding] += (out[*finding].empty() ? "" : ", ") + to_string(node.id);
  }
  return out;
}

void add_nodes_without_setup(const ClusterSurvey& survey, doc::Check& check) {
  std::vector<std::string> silent;
  for (const SurveyedNode& node : survey.nodes) {
    if (!node.setup) silent.push_back(to_string(node.id));
  }
  if (silent.size() == 1) {
    add_unchecked(
        check, "NODE_SILENT", silent[0] + " does not answer",
        fmt::format("start it; if it is permanently lost: gabion admin node give-up {0}, then node remove {0}", silent[0]));
  } else if (!silent.empty()) {
    add_unchecked(check, "NODE_SILENT", fmt::format("{} do not answer", fmt::join(silent, ", ")),
                  "start them; for one that is permanently lost: gabion admin node give-up NODE, then node remove NODE");
  }
}

std::size_t storing_nodes(const ClusterView& view) {
  return static_cast<std::size_t>(
      std::ranges::count_if(view.nodes, [](const NodeView& node) { return node.chunkserver && !node.out && !node.draining; }));
}

std::string check_master_key(const ClusterSurvey& survey, doc::Check& check) {
  const std::string holding = nodes_with_setup(survey, [](const doc::NodeSetup& setup) { return setup.master_key_on_drives; });
  const auto is_exposed = [](const NodeView& node) {
    return node.up && !(node.exposure && node.exposure->cause() >= metadata::cluster::DriveExposure::FREE_BLOCKS);
  };
  if (!holding.empty() && std::ranges::any_of(survey.view.nodes, is_exposed)) {
    add_warning(check, "MASTER_KEY_ON_DRIVES",
                fmt::format("the master key is on the drives of {}, and one of them is enough to decrypt the data", holding),
                "see the line `theft` of gabion admin status. Or, on each node, run gabion admin cluster move-master-key FILE "
                "with a file on another device and follow its steps; "
                "then run gabion admin cluster rotate-master-key, and keep a copy of the new key");
  }
  std::string summary = holding.empty() ? "no node keeps the master key on its drives" : "no single drive reveals the master key";
  for (const SurveyedNode& node : survey.nodes) {
    if (!node.setup || !node.setup->master_key_device) continue;
    const std::string& device = node.setup->master_key_device.value();
    if (device.starts_with("tmpfs") || device.starts_with("ramfs")) {  // where secret managers deliver a copy
      summary += fmt::format("; the key file of {} is only in memory, so keep its source", to_string(node.id));
    } else if (const std::string_view why = why_temporary(device); !why.empty()) {
      add_warning(check, "TEMPORARY_MASTER_KEY", fmt::format("the master key file of {} is {}", to_string(node.id), why),
                  "copy the file to permanent storage or a named volume now, set GABION_MASTER_KEY_FILE, and restart the node");
    }
    const auto drive = std::ranges::find_if(survey.view.drives, [&](const DriveView& each) {
      return !each.out && each.machine == node.setup->master_key_machine && have_common_device(each.device, device);
    });
    if (drive == survey.view.drives.end()) continue;
    add_warning(
        check, "MASTER_KEY_BESIDE_DRIVE",
        fmt::format("the master key file of {} is on the same device ({}) as {}", to_string(node.id), drive->device, drive->name),
        "move the file to a device that holds no drive, set GABION_MASTER_KEY_FILE, and restart the node");
  }
  add_nodes_without_setup(survey, check);
  return summary;
}

std::string check_backup(const ClusterSurvey& survey, doc::Check& check) {
  // The report on the backups may be the part of the status that is missing.
  const bool incomplete =
      std::ranges::any_of(survey.view.reported, [](const Problem& problem) { return problem.code == "STATUS_INCOMPLETE"; });
  if (!survey.backups || incomplete) {
    add_unchecked(check, "BACKUPS_UNKNOWN", "the state of the backups could not be read", "see: gabion admin backup ls");
    return {};
  }
  const SurveyedBackup* best = nullptr;
  for (const SurveyedBackup& backup : *survey.backups) {
    if (backup.whole_cluster && (best == nullptr || backup.first_pass_done)) best = &backup;
  }
  if (best == nullptr) {
    add_warning(check, "NO_BACKUP",
                survey.backups->empty() ? "there is no backup" : "backups cover single tenants or buckets, but not the cluster",
                "add one: gabion admin backup add NAME TARGET --passphrase-file FILE");
    return {};
  }
  if (!best->first_pass_done) {
    add_warning(check, "BACKUP_NOT_READY", fmt::format("backup {} has not completed its first pass", best->name),
                fmt::format("wait for it: gabion admin backup now {} --wait", best->name));
  }
  const auto is_apart = [&](const SurveyedBackup& backup) {
    return backup.whole_cluster && backup.tier_beside != best->tier_beside;
  };
  if (!best->tier_beside.empty() && std::ranges::none_of(*survey.backups, is_apart)) {
    add_warning(
        check, "BACKUP_BESIDE_CLASS",
        fmt::format("backup {} is on the same server as {}, whose objects would be lost with it", best->name, best->tier_beside),
        "add a backup elsewhere: gabion admin backup add NAME TARGET --passphrase-file FILE");
  }
  return fmt::format("backup {} covers the cluster and reports no problem", best->name);
}

std::string check_tls(const ClusterSurvey& survey, doc::Check& check) {
  const std::string plain =
      nodes_with_setup(survey, [](const doc::NodeSetup& setup) { return !setup.tls && !setup.trusts_proxies; });
  const std::string proxied =
      nodes_with_setup(survey, [](const doc::NodeSetup& setup) { return !setup.tls && setup.trusts_proxies; });
  if (!plain.empty()) {
    add_warning(check, "NO_TLS", fmt::format("clients reach {} over plain HTTP", plain),
                "set tls.certificate and tls.key, or the [acme] table, and restart");
  }
  if (!proxied.empty()) {
    add_unchecked(check, "TLS_AT_PROXY", fmt::format("TLS is off on {}, and the trusted proxies cannot be inspected", proxied),
                  "make sure that clients can reach only the proxy, and only over HTTPS; then pass --ignore tls");
  }
  add_nodes_without_setup(survey, check);
  return "every node serves TLS";
}

// A gateway without the setting serves users' pages unsandboxed, also if it is reached at the application's address.
std::string check_web_address(const ClusterSurvey& survey, doc::Check& check) {
  add_nodes_without_setup(survey, check);
  const auto url_of = [](const SurveyedNode& node) { return node.setup ? node.setup->web_url.value_or("") : std::string(); };
  const auto first = std::ranges::find_if(survey.nodes, [&](const SurveyedNode& node) { return !url_of(node).empty(); });
  if (first == survey.nodes.end()) return "web.url is not set, so the S3 port does not serve the web application";
  const std::string url = url_of(*first);
  const std::string others = nodes_with_setup(survey, [&](const doc::NodeSetup& setup) { return setup.web_url != url; });
  if (!others.empty()) {
    add_warning(check, "WEB_URL_DIFFERS",
                fmt::format("web.url is {} on {}, but not on {}: a page that is served there can take over users' sessions", url,
                            to_string(first->id), others),
                "set the same web.url on every node and restart; if that address never leads to them, pass --ignore web-url");
  }
  return "every node has the web.url " + url;
}

// Loop devices, pools whose devices were not found, and file systems without a block device may lie on any disks.
bool names_a_disk(std::string_view device) {
  constexpr std::array<std::string_view, 6> kPrefixes = {"sd", "hd", "vd", "xvd", "nvme", "mmcblk"};
  return std::ranges::any_of(kPrefixes, [device](std::string_view prefix) { return device.starts_with(prefix); });
}

std::string check_devices(const ClusterSurvey& survey, doc::Check& check) {
  for (const SharedDevice& shared : shared_devices(survey.view)) {
    add_warning(check, "SHARED_DEVICE",
                fmt::format("{} are on the same device ({}) and fail together", fmt::join(shared.drives, ", "), shared.device),
                "keep one drive on each device: gabion admin drive add NODE PATH, then drive drain DRIVE and drive remove DRIVE");
  }
  std::vector<std::string> unreported, untraced;
  std::map<std::string, std::vector<const DriveView*>> by_machine;
  for (const DriveView& drive : survey.view.drives) {
    if (drive.out) continue;
    if (drive.up && !drive.machine.empty()) {
      by_machine[drive.machine].push_back(&drive);
    } else {
      unreported.push_back(drive.name);
    }
  }
  for (const auto& [machine, drives] : by_machine) {
    for (const DriveView* drive : drives) {
      if (drives.size() > 1 && !std::ranges::all_of(split_devices(drive->device), names_a_disk)) untraced.push_back(drive->name);
    }
  }
  if (!unreported.empty()) {
    add_unchecked(check, "DEVICE_UNKNOWN", fmt::format("no device is reported for {}", fmt::join(unreported, ", ")),
                  "start or upgrade their nodes, and replace drives that are down");
  }
  if (!untraced.empty()) {
    add_unchecked(check, "DEVICE_UNTRACED", fmt::format("{} cannot be traced to a physical device", fmt::join(untraced, ", ")),
                  "make sure that no two drives share a device (lsblk, zpool status); then pass --ignore devices");
  }
  return "no two drives are on one device";
}

std::string check_redundancy(const ClusterSurvey& survey, doc::Check& check) {
  const Redundancy redundancy = redundancy_of(survey.view);
  if (!redundancy.unknown.empty()) {
    add_unchecked(check, "REDUNDANCY_UNKNOWN", redundancy.unknown, "run this command again later");
    return {};
  }
  const bool by_drive = redundancy.data.drives < 1;
  if (by_drive || (storing_nodes(survey.view) > 1 && redundancy.data.nodes < 1)) {
    add_warning(check, "NO_REDUNDANCY", fmt::format("the loss of one {} can lose data", by_drive ? "drive" : "node"),
                "bring back what is down; otherwise add drives or nodes, and see: gabion admin class ls");
  }
  return redundancy_text(survey.view, redundancy);
}

std::string check_voter_count(const ClusterSurvey& survey, doc::Check& check) {
  const ClusterView& view = survey.view;
  if (view.nodes.size() == 1) return "a single node needs no quorum; the service stops while it is down";
  for (const RaftGroupView& group : view.groups) {
    if (!group.members.empty()) continue;
    add_unchecked(check, "VOTERS_UNKNOWN", fmt::format("metadata group {} does not report its voters", group.group),
                  "start the nodes that are down; see: gabion admin raft status");
  }
  if (count_voters(view).all < kVotersWanted) return "one node stores everything; the service stops while it is down";
  return fmt::format("every metadata group has {} voters", kVotersWanted);
}

std::string check_clocks(const ClusterSurvey& survey, doc::Check& check) {
  // Health names a wrong clock only if a majority agrees on the time. Without one, the nodes keep their own times.
  for (const SurveyedNode& node : survey.nodes) {
    if (std::abs(node.clock_offset) <= metadata::cluster::kUsualDrift) continue;
    const auto seconds = static_cast<std::uint64_t>(std::abs(node.clock_offset) / 1'000'000);
    add_warning(check, "CLOCKS_DIFFER",
                fmt::format("the clock of {} is {} {} that of {}", to_string(node.id), span_text(seconds),
                            node.clock_offset > 0 ? "ahead of" : "behind", to_string(survey.view.leader)),
                "enable time synchronization on both: systemctl enable --now systemd-timesyncd");
  }
  add_nodes_without_setup(survey, check);
  return survey.nodes.size() == 1 ? "there is no other node to compare the clock with" : "the clocks of all nodes agree";
}

std::string check_open_files(const ClusterSurvey& survey, doc::Check& check) {
  const auto too_low = [](const doc::NodeSetup& setup) {
    const std::pair limits(setup.open_file_limit, setup.open_files_needed);
    return limits.first < limits.second ? std::optional(limits) : std::nullopt;
  };
  for (const auto& [limits, nodes] : nodes_by_finding(survey, too_low)) {
    add_warning(
        check, "OPEN_FILE_LIMIT",
        fmt::format("{} may open only {} files, too few for the metadata and limits.connections", nodes, limits.first),
        fmt::format("raise the hard limit to at least {} (LimitNOFILE=, --ulimit nofile=), and restart the node", limits.second));
  }
  add_nodes_without_setup(survey, check);
  return "the open file limit of every node is sufficient";
}

std::string check_memory(const ClusterSurvey& survey, doc::Check& check) {
  for (const SurveyedNode& node : survey.nodes) {
    if (!node.setup || !node.setup->memory_needed_bytes) continue;
    add_warning(check, "MEMORY_TOO_SMALL",
                fmt::format("{} has {} of memory, too little to cache the indexes of what it stores, so its requests are slower",
                            to_string(node.id), format_size(node.setup->memory_bytes.value_or(0))),
                fmt::format("give it at least {}GiB, raise memory.total if that is set, and restart the node; or add nodes",
                            *node.setup->memory_needed_bytes / GiB + 1));
  }
  add_nodes_without_setup(survey, check);
  return "every node has enough memory to cache its indexes";
}

std::string check_mounts(const ClusterSurvey& survey, doc::Check& check) {
  const std::string exposed = nodes_with_setup(survey, [](const auto& setup) { return setup.could_create_cluster == true; });
  if (!exposed.empty()) {
    add_warning(check, "MOUNTS_UNGUARDED", exposed + " would create a new, empty cluster if the drives failed to mount",
                "set cluster.create to no, or XDG_STATE_HOME to a lasting folder outside the drives; then restart");
  }
  for (const TemporaryDrives& temporary : temporary_drives(survey.view)) {
    add_warning(check, "TEMPORARY_DRIVE", temporary.message,
                "move the data to permanent storage: gabion admin drive add NODE PATH, then drive drain DRIVE");
  }
  for (const SurveyedBackup& backup : survey.backups.value_or(std::vector<SurveyedBackup>())) {
    const std::string nodes = nodes_with_setup(survey, [&](const doc::NodeSetup& setup) {
      return setup.temporary_backup_directories && std::ranges::count(*setup.temporary_backup_directories, backup.directory) != 0;
    });
    if (nodes.empty()) continue;
    add_warning(check, "TEMPORARY_BACKUP",
                fmt::format("backup {} is in the memory or the container of {}, and will be lost with it", backup.name, nodes),
                "add a backup on a disk, a volume or a remote, and remove this one");
  }
  add_nodes_without_setup(survey, check);
  return "no node would create a cluster on empty mount points";
}

std::string check_previews(const ClusterSurvey& survey, doc::Check& check) {
  for (const auto& [why, nodes] : nodes_by_finding(survey, [](const doc::NodeSetup& setup) { return setup.previews_problem; })) {
    add_warning(check, "NO_PREVIEWS", fmt::format("{} cannot make previews: {}", nodes, why),
                "correct that, or set disk.previews to off; then restart the node");
  }
  add_nodes_without_setup(survey, check);
  return "every node with disk.previews has libvips and a sandbox for it";
}

std::string check_alarms(const ClusterSurvey& survey, doc::Check& check) {
  if (!survey.view.sends_alarms) {
    add_warning(check, "NO_ALARMS", "nobody is told when a drive or a backup fails, unless Prometheus watches the cluster",
                "gabion admin alarm mail, or alarm webhook; see docs/operate/alarms.md");
  }
  return "problems are reported by email or webhook";
}

// While nodes are still to be upgraded, the operator is at work and nothing has been forgotten.
std::string check_upgrade(const ClusterSurvey& survey, doc::Check& check) {
  if (!survey.view.upgrade_unfinished) return "there is no upgrade to finish";
  const auto holds_back = [&](const SurveyedNode& node) {
    const auto seen = std::ranges::find(survey.view.nodes, node.id, &NodeView::id);
    if (seen != survey.view.nodes.end() && seen->out) return false;
    return !node.setup || node.setup->level_max.value_or(0) < metadata::kNewestLevel;
  };
  if (std::ranges::any_of(survey.nodes, holds_back)) return "an upgrade is in progress; see: gabion admin upgrade status";
  add_warning(check, "UPGRADE_UNFINISHED", "every node runs the new release, but its features and safeguards are still off",
              "once you are sure that you will not go back: gabion admin upgrade finish");
  return {};
}

std::string check_uploads(const ClusterSurvey& survey, doc::Check& check) {
  constexpr std::size_t kBucketsNamedMax = 20;
  const SurveyedUploads& uploads = survey.uploads;
  const std::string span = span_text(uploads.idle_seconds);
  std::vector<IdleUploads> largest = uploads.buckets;
  std::ranges::stable_sort(largest, std::greater<>(), &IdleUploads::bytes);
  largest.resize(std::min(largest.size(), kBucketsNamedMax));
  for (const IdleUploads& idle : largest) {
    add_warning(check, "IDLE_UPLOADS",
                fmt::format("bucket {} has {} unfinished {} of {}, idle for {} or more", idle.bucket, idle.count,
                            idle.count == 1 ? "upload" : "uploads", format_size(idle.bytes), span),
                fmt::format("unless a program will resume them: gabion admin bucket abort-uploads --tenant {} --idle {}",
                            idle.tenant, span));
  }
  if (!uploads.is_complete && largest.empty()) {
    add_unchecked(check, "UPLOADS_UNKNOWN", "not all unfinished uploads could be examined", "run this command again later");
  }
  return fmt::format("no unfinished upload that takes space has been idle for {}", span);
}

std::string check_health(const ClusterSurvey& survey, doc::Check& check) {
  std::vector<std::string> silent;
  for (const NodeView& node : survey.view.nodes) {
    if (node.silent) silent.push_back(to_string(node.id));
  }
  if (!silent.empty()) {
    add_unchecked(check, "NODE_SILENT",
                  fmt::format("{} {} stopped reporting", fmt::join(silent, ", "), silent.size() == 1 ? "has" : "have"),
                  silent.size() == 1 ? "start it" : "start them");
  }
  return "the cluster reports no other problem";
}

std::string_view check_of_problem(HealthCode code) {
  if (code.name().starts_with("BACKUP_")) return "backup";
  if (code.name().starts_with("MAIL_") || code == "WEBHOOK_FAILING" || code == "HEARTBEAT_FAILING") return "alarms";
  if (code.name().starts_with("CERTIFICATE_")) return "tls";
  if (code.name().starts_with("CLOCK_")) return "clocks";
  if (code == "METADATA_TOO_FEW_VOTERS" || code == "METADATA_TWO_MEMBERS" || code == "METADATA_DEGRADED") return "voters";
  if (code == "PROTECTION_BELOW_RULE") return "redundancy";
  if (code == "METADATA_ONE_COPY" || code == "DATA_UNDERPROTECTED" || code == "DATA_POORLY_SPREAD") return "redundancy";
  return "health";
}

struct ChecklistEntry {
  std::string_view name;
  // Adds findings, and returns what holds if there are none.
  std::string (*run)(const ClusterSurvey&, doc::Check&);
};

constexpr std::array kChecklist = {ChecklistEntry{"master-key", check_master_key}, ChecklistEntry{"backup", check_backup},
                                   ChecklistEntry{"alarms", check_alarms},         ChecklistEntry{"tls", check_tls},
                                   ChecklistEntry{"web-url", check_web_address},   ChecklistEntry{"devices", check_devices},
                                   ChecklistEntry{"mounts", check_mounts},         ChecklistEntry{"redundancy", check_redundancy},
                                   ChecklistEntry{"voters", check_voter_count},    ChecklistEntry{"clocks", check_clocks},
                                   ChecklistEntry{"open-files", check_open_files}, ChecklistEntry{"memory", check_memory},
                                   ChecklistEntry{"previews", check_previews},     ChecklistEntry{"upgrade", check_upgrade},
                                   ChecklistEntry{"uploads", check_uploads},       ChecklistEntry{"health", check_health}};

}  // namespace

std::vector<std::string> checklist_names() {
  std::vector<std::string> names;
  names.reserve(kChecklist.size());
  for (const ChecklistEntry& entry : kChecklist) names.emplace_back(entry.name);
  return names;
}

std::vector<doc::Check> evaluate_checklist(const ClusterSurvey& survey) {
  const std::vector<Problem> known = problems(survey.view);
  std::vector<doc::Check> checks;
  for (const ChecklistEntry& entry : kChecklist) {
    doc::Check& check = checks.emplace_back();
    check.name = entry.name;
    std::string summary = entry.run(survey, check);
    for (const Problem& problem : known) {
      if (check_of_problem(problem.code) != entry.name) continue;
      // The remedy for a node names it, which would keep the findings of several apart.
      const bool is_one_of_many =
          problem.code.name().starts_with("NODE_") && std::ranges::count(known, problem.code, &Problem::code) > 1;
      doc::CheckFinding finding{doc::CheckState::warn, std::string(problem.code.name()), problem.message,
                                is_one_of_many           ? "for the remedy of each, see: gabion admin status"
                                : problem.action.empty() ? "wait: it ends by itself"
                                                         : problem.action};
      if (problem.severity == Health::error) finding.is_error = true;
      add_finding(check, std::move(finding));
    }
    if (check.findings.empty()) check.summary = std::move(summary);
  }
  return checks;
}

}  // namespace gabion::serve
