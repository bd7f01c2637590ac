// Finds the folder, file or server that an argument names.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "client/sync/app/profile.h"
#include "client/sync/remote/account.h"

namespace gabion::sync::app {

struct FolderPath {
  std::size_t folder = 0;  // an index into Settings::folders
  std::string path;        // in it
};

Error no_folders();

// Absolute and without symbolic links. It need not exist.
Result<std::string> real_path(const std::string& typed);
// A relative path that leads to nothing, and into no folder, is also tried in the only folder.
Result<FolderPath> find_path(const Settings& settings, const std::string& typed);
// The one that contains the path, or all if it is empty. At least one.
Result<std::vector<std::size_t>> find_folders(const Settings& settings, const std::string& typed);

// Without a scheme, the address is that of a known server, or else https. Only on this computer is http tried as well.
// An empty text names the only known server.
Result<remote::Address> find_server(const Settings& settings, const std::string& typed);
// The keys to try for a server: that of the login, that of the environment, and those of its folders. At least one.
Result<std::vector<AccessKey>> keys_for(const Settings& settings, const std::string& origin);
remote::Account account_at(remote::Server server);
// The path in the disk of one in the folder. It asks the server where a subfolder is now.
Result<std::string> disk_path(remote::Account& account, const FolderSettings& folder, const std::string& path);
const Clock& real_clock();

// Saves the change, and returns when a running daemon has applied it.
Result<> change_settings(const Profile& profile, const std::function<Result<>(Settings&)>& change);
bool is_daemon_running(const Profile& profile);
// Says that nothing is synced before the next run, unless the daemon runs.
void mention_next_run(const Profile& profile);

}  // namespace gabion::sync::app
