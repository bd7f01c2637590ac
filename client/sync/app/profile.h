// Profile is the user's two directories of gabion-sync, with the files and locks in them. Immutable.
#pragma once

#include <functional>
#include <string>

#include "client/sync/app/settings.h"
#include "client/sync/filter.h"
#include "client/sync/platform/system.h"

namespace gabion::sync::app {

class Profile {
 public:
  // Creates the directories if they are missing.
  static Result<Profile> open();

  const std::string& state_directory() const { return state_; }
  // For the folder's database and transfers.
  std::string directory_of(const FolderSettings& folder) const { return state_ + "/" + folder.id; }

  Result<Settings> load() const;
  // Loads, changes and saves the settings, while no other process does. An error of `change` saves nothing.
  Result<> update(const std::function<Result<>(Settings&)>& change) const;

  // Sets a few megabytes aside if the drive has room. update() gives them up on a full drive, so that the settings and the
  // databases can record a change that frees space.
  void keep_spare_room() const;

  // Beside the settings. Returns the path of the file.
  Result<std::string> save_certificate(std::string_view name, std::string pem) const;

  // A lock is held until its descriptor is closed. Errc::would_block if another process has it.
  Result<FileHandle> try_lock_daemon() const;
  // Whichever process has this lock may open the databases: the daemon, or a command while there is no daemon.
  Result<FileHandle> try_lock_state() const;

  // Fails if syncing `folder` with this filter would upload the keys or the databases.
  Result<> check_left_out(const std::string& folder, const Filter& filter) const;

 private:
  std::string config_;
  std::string state_;
};

// The setting, or else the host name.
std::string device_name(const Settings& settings);

}  // namespace gabion::sync::app
