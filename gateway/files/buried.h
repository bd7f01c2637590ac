// A buried file is a deleted one whose name was used again. Its versions stay at their key, below those of the later file, and it
// is an item of the trash of its own. `call` was admitted by Disks::open(). References must outlive the tasks.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "gateway/files/files.h"

namespace gabion::gateway::files {

struct BuriedFile {
  Entry entry;                        // as the trash lists it
  std::vector<std::string> versions;  // their stored ids, the newest first, beginning with the marker
};

// The latest deletion first. None if the path is not that of a file.
task<Outcome<std::vector<BuriedFile>>> find_buried(const Layer& layer, const Call& call, const std::string& path);

// To its path if that is free, or else beside it as "NAME (restored).EXT".
task<Outcome<Entry>> restore_buried(const Layer& layer, const Call& call, const Entry& file);

// Tells which versions of a listing belong to buried files. It must see all of them, in the listing's order.
class BuriedVersions {
 public:
  BuriedVersions(const Layer& layer, const Call& call) : layer_(layer), call_(call) {}

  task<Outcome<bool>> contains(const metadata::ListedVersion& version);

 private:
  const Layer& layer_;
  const Call& call_;
  std::string key_;
  std::set<std::string> ids_;  // at key_
};

}  // namespace gabion::gateway::files
