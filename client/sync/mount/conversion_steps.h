// The steps of a conversion. `prepare` builds the new form beside the old one, with hard links where it can, and changes the
// store without committing it. `finish` removes the old form after that commit, and may be repeated.
#pragma once

#include <map>

#include "client/sync/mount/conversion.h"
#include "client/sync/mount/plain_files.h"
#include "client/sync/platform/linux/tree.h"

namespace gabion::sync::mount {

// Where a plain folder is built.
inline constexpr std::string_view kConvertedPath = ".gabion/converted";

// What has become of a file or folder.
struct Successor {
  Identity former;
  std::optional<Identity> identity;        // absent: it is downloaded again
  std::string stand_in = {}, digest = {};  // the real digest of a stand-in
};
using Successors = std::map<std::uint64_t, Successor>;  // by the former inode

// conversion.cc
// Fails if the volume is one that settle_conversion() will delete.
Result<> check_volume_stays(Store& store);
void hand_over(Store& store, const Successors& successors, Identity former_root, Identity root);
// Parents first. `path` is relative to the tree.
using EntryVisitor = std::function<Result<>(const std::string& path, const Entry& entry)>;
Result<> walk_folder(const FolderTree& tree, const std::string& top, const EntryVisitor& visit);
Result<> copy_to_new_file(const std::string& from, const std::string& to, std::uint64_t size);
Result<> sync_drive(const std::string& folder);
Result<> delete_volume(const std::string& directory);

// conversion_to_plain.cc
Result<> prepare_plain(const Conversion& folder, Store& store, Volume& volume);
Result<> finish_plain(const Conversion& folder);

// conversion_to_on_demand.cc
Result<> prepare_on_demand(const Conversion& folder, Store& store, Volume& volume);
Result<> finish_on_demand(const Conversion& folder, Volume& volume);

}  // namespace gabion::sync::mount
