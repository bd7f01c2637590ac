// Turns a plain synced folder into an on-demand one and back. The merge base stays, so unsent changes are still sent and stale
// files are still updated. The folder must not be open. Calls block.
//
// This header is portable, but only Linux defines its functions.
#pragma once

#include <functional>
#include <string>

#include "client/sync/remote/server.h"

namespace gabion::sync::mount {

struct Conversion {
  std::string directory;  // of its state
  std::string path;
  std::string id;
  std::string disk;
  Result<remote::Server> server;
  std::function<bool()> is_cancelled = [] { return false; };
};

// Whether the state directory has the files of an on-demand folder.
bool has_volume(const std::string& directory);
// Undoes or finishes a conversion that was interrupted.
Result<> settle_conversion(const Conversion& folder);
// Does nothing if the folder is of that kind. After Errc::conflict it is as it was.
Result<> convert(const Conversion& folder, bool to_on_demand);

}  // namespace gabion::sync::mount
