// How commands show a disk, and find one by its name or title.
#pragma once

#include <string>
#include <vector>

#include "client/sync/app/settings.h"
#include "client/sync/remote/account.h"

namespace gabion::sync::app {

// What follows a disk's name or address: a space and the label in quotes. Empty if the address ends with the label.
std::string quoted_label(std::string_view address, std::string_view label);
// " Your disks are: ...", or nothing if there are none.
std::string your_disks(const std::vector<remote::DiskInfo>& disks);

// "URL/DISK[/SUBFOLDER]" with a name, label or title for DISK, or only DISK if one server is known. A name takes precedence if
// such a disk can be read, or `is_new` says that it may be created.
Result<remote::Address> find_disk(const Settings& settings, const std::string& typed, bool is_new);

}  // namespace gabion::sync::app
