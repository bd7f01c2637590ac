#include "server/cluster/metadata_report.h"

#include <fmt/format.h>

#include <algorithm>

#include "metadata/cluster/copy_checks.h"
#include "metadata/cluster/layout.h"

namespace gabion::serve {
namespace {

constexpr std::size_t kCheckErrorMax = 300;  // it is kept in the cluster's state

}  // namespace

ExpectedDrives expected_drives(const metadata::ClusterState& state, NodeId node) {
  ExpectedDrives out;
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} == node && !info.out()) out.drives.push_back(info);
  }
  out.copies = metadata::cluster::metadata_copies_for(state, node);
  return out;
}

metadata::cluster::CopyCheckReport copy_check_report(NodeId node, const metadata::LocalMetadata& member,
                                                     const ExpectedDrives& expected, const LocalDrives& drives) {
  metadata::cluster::CopyCheckReport report;
  metadata::CopyCheck check = member.last_check();
  report.set_job(member.requested_check());
  report.set_finished(check.id != 0 && check.id == report.job());
  if (!report.finished()) return report;
  // The log remembers replaced drives until the next start.
  std::erase_if(check.copies, [&](const metadata::CopyCheck::Copy& copy) {
    const auto is_same = [&](const metadata::DriveInfo& info) { return info.id() == copy.drive.raw(); };
    return !expected.drives.empty() && std::ranges::none_of(expected.drives, is_same);
  });
  for (const metadata::CopyCheck::Copy& copy : check.copies) {
    if (copy.problem.empty() && !copy.was_damaged) continue;
    const std::string_view finding = copy.problem.empty() ? metadata::cluster::kCopyRepaired : std::string_view(copy.problem);
    report.add_problems(fmt::format("the metadata on {} {}", copy.name, finding));
  }
  const bool has_dedicated = std::ranges::any_of(expected.drives, &metadata::DriveInfo::metadata_only);
  for (const metadata::DriveInfo& info : expected.drives) {
    const DriveId id = DriveId::from_raw(info.id()).value_or(DriveId{});
    if (std::ranges::count(check.copies, id, &metadata::CopyCheck::Copy::drive) != 0) continue;
    // Only a data drive itself records whether it has a copy.
    const bool is_absent = std::ranges::none_of(drives.all(), [&](const auto& drive) { return drive->id() == id; });
    if (info.metadata_only() || (is_absent && !has_dedicated && check.copies.size() < expected.copies)) {
      report.add_problems(
          fmt::format("the metadata on {} was not checked: the drive was not in use", metadata::cluster::drive_name(info)));
    }
  }
  if (!check.error.empty()) {
    report.add_problems(
        fmt::format("the metadata of {} was not fully checked: {:.{}}", to_string(node), check.error, kCheckErrorMax));
  }
  return report;
}

std::vector<std::string> unused_metadata_drives(const Config& config, const ExpectedDrives& expected, const LocalDrives& drives) {
  std::vector<std::string> paths = config.metadata_drives;
  for (const metadata::DriveInfo& info : expected.drives) std::erase(paths, info.path());
  for (const auto& drive : drives.all()) {
    if (drive->up && drive->open.identity.metadata) std::erase(paths, drive->open.path);
  }
  return paths;
}

}  // namespace gabion::serve
