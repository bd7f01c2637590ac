// How a node moves its metadata off drives that are leaving or absent, when it starts.
#include <algorithm>
#include <functional>
#include <map>

#include "chunkserver/identity.h"
#include "common/log.h"
#include "metadata/cluster/layout.h"
#include "server/storage.h"

namespace gabion::serve {
namespace {

void sort_by_free_space(std::vector<LocalDrive*>& drives) {
  std::map<const LocalDrive*, std::uint64_t> available;
  for (const LocalDrive* const drive : drives) {
    if (const auto space = drive->open.disk->space()) available[drive] = space->available_bytes;
  }
  std::ranges::sort(drives, std::greater(), [&](const LocalDrive* drive) { return available[drive]; });
}

// A node's metadata begins on its first parity+1 drives. A copy that another drive got later must not let a second set of drives
// start by itself: the absent ones may have served without them.
Result<void> check_later_copy(const LocalDrive& last, std::size_t absent, std::size_t all, unsigned parity,
                              const Config& config) {
  if (last.open.identity.position <= parity || absent <= parity || 2 * absent < all) return {};
  const std::string code = last.id().to_hex().substr(0, 8);
  if (config.accept_older_metadata == code) return {};
  return Error(Errc::denied,
               fmt::format("{} of {} drives are absent, and may have newer metadata than {}. Bring them back. If they "
                           "are lost, start with --accept-older-metadata {}",
                           absent, all, last.open.path, code));
}

}  // namespace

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
    if (const auto last = std::ranges::find_if(staying, has_copy); last != staying.end() && state.nodes_size() == 1) {
      TRY_OK(check_later_copy(**last, absent, absent + staying.size(), state.parity_shards(), config_));
    }
    sort_by_free_space(staying);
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
