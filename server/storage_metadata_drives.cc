// How a node moves its metadata off drives that are leaving or absent, when it starts.
#include <algorithm>

#include "chunkserver/identity.h"
#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/storage.h"

namespace gabion::serve {

// After the checks for a drive that was put back, which a data drive's newer mark would hide. Before the metadata is opened,
// which copies it to every drive that is to hold it.
Result<void> Storage::choose_metadata_drives(const GetEnv& getenv) {
  const metadata::ClusterState& state = membership_.state();
  std::vector<LocalDrive*> staying;
  std::size_t absent = 0;
  for (const metadata::DriveInfo& info : state.drives()) {
    if (NodeId{info.node()} != self() || info.draining() || info.out()) continue;
    const auto& all = drives_.all();
    const auto drive = std::ranges::find_if(all, [&](const auto& each) { return each->id().raw() == info.id(); });
    if (drive == all.end()) {
      ++absent;
    } else {
      staying.push_back(drive->get());
    }
  }
  const auto has_copy = [](const LocalDrive* drive) { return drive->open.identity.metadata; };
  std::size_t wanted = metadata::cluster::metadata_copies_for(state, staying.size() + absent);
  if (absent != 0) {
    // An absent drive may come back with a copy, so it is not replaced. But a last copy gets a second one: what is acknowledged
    // meanwhile must survive the loss of one more drive.
    if (drives_.metadata_disks().size() != 1) return {};
    wanted = std::min<std::size_t>(wanted, 2);
  }
  bool has_chosen = false;
  for (LocalDrive* const drive : staying) {
    if (has_copy(drive) || static_cast<std::size_t>(std::ranges::count_if(staying, has_copy)) >= wanted) continue;
    if (const auto taken = drive->take_metadata(); !taken) {
      LOG(error, "serve", "a drive cannot take a copy of the metadata", field("drive", drive->open.path),
          field("error", taken.error().message));
      continue;
    }
    LOG(info, "serve", "a drive gets a copy of the metadata", field("drive", drive->open.path));
    has_chosen = true;
  }
  if (has_chosen) TRY_OK(load_secrets(drives_.metadata_disks(), false, rng_, getenv, secrets_.place));
  return {};
}

}  // namespace gabion::serve
