// Whether a disk fits on the drive of the folder that is to be synced with it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "client/sync/app/settings.h"
#include "client/sync/platform/drive_space.h"
#include "client/sync/remote/account.h"

namespace gabion::sync::app {

struct Fit {
  std::uint64_t needed_bytes = 0;
  DriveSpace drive;

  bool fits() const { return needed_bytes == 0 || drive.lacking(needed_bytes) == 0; }
};

// An estimate: the files that a plain folder has already are taken to be the disk's. `excluded` are paths in the folder.
Result<Fit> measure_fit(remote::Account account, const FolderSettings& folder, std::vector<std::string> excluded,
                        bool counts_present_files);
// How much a synced folder can hold, with the files that it has. Absent if there is no known limit.
std::optional<std::uint64_t> room_of(const FolderSettings& folder);
// With the ways out if it does not fit.
std::string describe_fit(const Fit& fit);
void print_fit_as_json(const Fit& fit);

}  // namespace gabion::sync::app
