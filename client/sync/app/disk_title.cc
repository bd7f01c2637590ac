#include "client/sync/app/disk_title.h"

#include <tuple>

namespace gabion::sync::app {
namespace {

// It has the title, a line feed and the owner.
std::string title_path(const Profile& profile, const FolderSettings& folder) { return profile.directory_of(folder) + "/title"; }
// It exists if the disk is the user's own home disk.
std::string home_marker_path(const Profile& profile, const FolderSettings& folder) {
  return profile.directory_of(folder) + "/home";
}

}  // namespace

remote::DiskInfo known_title(const Profile& profile, const FolderSettings& folder) {
  remote::DiskInfo disk{folder.disk, {}, false, folder.disk};
  disk.is_home = read_whole_file(home_marker_path(profile, folder), KiB, "the marker").has_value();
  const auto text = read_whole_file(title_path(profile, folder), 16 * KiB, "the title");
  const std::size_t end = text ? text->find('\n') : std::string::npos;
  if (end == 0 || end == std::string::npos) return disk;
  disk.title = text->substr(0, end);
  disk.owner = text->substr(end + 1);
  return disk;
}

Result<remote::DiskInfo> renew_title(const Profile& profile, const FolderSettings& folder, remote::Account account) {
  remote::DiskInfo known = known_title(profile, folder);
  const Result<remote::DiskInfo> disk = account.describe_disk(folder.disk);
  if (!disk) return disk.error();
  if (disk->is_home && !known.is_home && make_private_directory(profile.directory_of(folder))) {
    known.is_home = replace_whole_file(home_marker_path(profile, folder), "").has_value();
  }
  if (disk->title == known.title && disk->owner == known.owner) return known;
  known.title = disk->title;
  known.owner = disk->owner;
  if (make_private_directory(profile.directory_of(folder)))
    std::ignore = replace_whole_file(title_path(profile, folder), known.title + "\n" + known.owner);
  return known;
}

}  // namespace gabion::sync::app
