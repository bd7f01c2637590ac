// The title and owner of a synced folder's disk. They are kept with the folder's state, so that they can be shown offline and
// after a share has ended. Thread-safe.
#pragma once

#include "client/sync/app/profile.h"
#include "client/sync/remote/account.h"

namespace gabion::sync::app {

// Only `name`, `title` and `owner` are set. Until the server has been asked, the title is the name.
remote::DiskInfo known_title(const Profile& profile, const FolderSettings& folder);
// Asks the server, and returns known_title(). A failure leaves that as it was.
Result<remote::DiskInfo> renew_title(const Profile& profile, const FolderSettings& folder, remote::Account account);

}  // namespace gabion::sync::app
