#include "server/local/new_drives.h"

#include <algorithm>

#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/cluster/cluster_setup.h"

namespace gabion::serve {
namespace {

task<Result<DriveId>> open_new_drive(NodeBase& node, OpenDrive drive, bool metadata) {
  const std::string path = drive.path;
  auto make = [&node, &drive, metadata, membership = node.membership.record(),
               others = node.drives.metadata_disks()]() -> Result<void> {
    TRY_OK(make_drive(drive, node.cluster, metadata, node.clock, node.rng));
    if (metadata) TRY_OK(copy_secrets(*drive.disk, node.secrets, others));
    TRY_OK(write_membership({drive.disk.get()}, node.key, membership));
    return mark_complete({drive.disk.get()});
  };
  CO_CHECK(co_await offload(node.readers.get_executor(), std::move(make)));
  // The drives of this node know that it is to be opened at the next start.
  const auto& added = node.membership.record().added_drives();
  if (std::find(added.begin(), added.end(), path) == added.end()) node.membership.record().add_added_drives(path);
  CO_CHECK(co_await node.membership.save());
  const LocalDrive* const opened = co_await node.drives.add(std::move(drive));
  if (!opened->up) co_return Error(Errc::unavailable, path + " could not be opened as a drive; see the node's log");
  node.layout->serve_local_drives();
  co_return opened->id();
}

}  // namespace

Result<void> format_dedicated_drives(NodeBase& node, std::vector<OpenDrive> empty, const GetEnv& getenv) {
  const metadata::ClusterState& state = node.state();
  const auto is_dedicated = [](const auto& drive) { return drive->open.metadata_only; };
  const auto is_known = [&node](const auto& info) { return NodeId{info.node()} == node.self && info.metadata_only(); };
  const bool has_any = std::ranges::any_of(node.drives.all(), is_dedicated) || std::ranges::any_of(state.drives(), is_known);
  if (!node.config.metadata_drives.empty() && empty.empty() && !has_any) return Error(Errc::invalid, kTooFewMetadataDrives);
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} != node.self || info.replaced()) continue;
    const LocalDrive* const drive = node.drives.find(DriveId::from_raw(info.id()).value_or(DriveId{}));
    if (drive != nullptr && drive->open.metadata_only && !info.metadata_only()) {
      return Error(Errc::invalid, drive->open.path +
                                      " is a data drive, but is listed in metadata.drives: is the right drive mounted there? "
                                      "To reuse a data drive, start without listing it, then drain and remove it");
    }
    if (drive != nullptr || empty.empty()) continue;
    if (!info.metadata_only() && std::ranges::count(empty, info.path(), &OpenDrive::path) == 0) continue;
    LOG(error, "serve", "directory is empty: is its drive mounted? To replace a lost drive with it, pass it with --replace",
        field("drive", empty.front().path), field("absent", metadata::cluster::drive_name(info)));
    empty.clear();
  }
  for (const metadata::DriveInfo& info : state.drives()) {
    const auto is_there = [&](const OpenDrive& drive) { return drive.path == info.path(); };
    if (NodeId{info.node()} != node.self || std::erase_if(empty, is_there) == 0) continue;
    LOG(error, "serve", "the drive that was here has been replaced or moved: take the path out of metadata.drives",
        field("drive", info.path()));
  }
  if (empty.empty()) return {};
  if (empty.size() == 1 && std::ranges::none_of(node.drives.all(), is_dedicated))
    return Error(Errc::invalid, kTooFewMetadataDrives);
  for (const OpenDrive& drive : empty) TRY_OK(check_as_lasting(drive.path, node.drives.devices()));
  for (OpenDrive& drive : empty) TRY_OK(make_drive(drive, node.cluster, true, node.clock, node.rng));
  node.drives.adopt(std::move(empty));
  TRY_OK(write_membership(node.drives.disks(), node.key, node.membership.record()));
  TRY_OK(load_secrets(node.drives.metadata_disks(), false, node.rng, getenv, node.secrets.place));
  return {};
}

task<Result<LocalDriveView>> local_drive(NodeBase& node, DriveWatch& watch, std::string path, ClusterControl::Drive what) {
  if (!node.started) co_return Error(Errc::unavailable, "this node is still starting");
  for (const auto& known : node.drives.all()) {
    // Whether the cluster counts it as well is for the cluster to say.
    if (known->open.path != path || !known->up) continue;
    co_return LocalDriveView{known->id(), path, describe_drive(known->open, node.self).weight(), known->open.location.device};
  }
  const auto position = static_cast<std::uint32_t>(node.drives.all().size());
  // A mount that hangs holds up nobody else.
  auto find = [&node, path, position, devices = node.drives.devices()]() -> Result<OpenDrive> {
    TRY_OK(check_as_lasting(path, devices));
    return find_new_drive(path, position, node.cluster);
  };
  CO_TRY(OpenDrive drive, co_await offload(node.readers.get_executor(), std::move(find)));
  LocalDriveView view{drive.identity.drive, path, describe_drive(drive, node.self).weight(), drive.location.device};
  if (what == ClusterControl::Drive::look) {
    if (view.id.is_zero()) view.id = DriveId::random(node.rng);
    co_return view;
  }
  bool metadata = false;
  for (std::size_t i = 0; i < node.drives.all().size(); ++i) {
    LocalDrive& lost = *node.drives.all()[i];
    if (lost.open.path != path || lost.up) continue;
    metadata = metadata || lost.open.identity.metadata;
    if (!std::exchange(lost.is_lost, true)) {
      lost.outage = "it was replaced";
      co_await watch.follow_drive(lost);
    }
    co_await node.drives.let_go(lost);
  }
  // A node that grows keeps as many copies of its metadata as one that started with these drives.
  const std::size_t copies = erasure::default_profile(node.drives.all().size() + 1).parity + 1;
  metadata = metadata || (node.membership.record().metadata() && node.config.metadata_drives.empty() &&
                          node.drives.metadata_disks().size() < copies);
  CO_TRY(view.id, co_await open_new_drive(node, std::move(drive), metadata));
  LOG(info, "serve", "a drive was added", field("drive", path), field("id", view.id.to_hex()));
  co_return view;
}

}  // namespace gabion::serve
