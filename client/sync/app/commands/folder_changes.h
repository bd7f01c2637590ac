// What `add` and `remove` check and do for a folder that is already synced. Calls block.
#pragma once

#include <string>

#include "client/sync/app/profile.h"

namespace gabion::sync::app {

// Fails unless `server`, at another address, has the very disk that the folder was synced with.
Result<> check_same_disk(const Profile& profile, const FolderSettings& folder, const remote::Server& server);

// Whether its state is that of an on-demand folder, whatever the settings say.
bool has_on_demand_state(const Profile& profile, const FolderSettings& folder);
// After the settings have given the folder the other kind. If it cannot be converted, they get the kind of `before` back.
Result<> await_conversion(const Profile& profile, const FolderSettings& before);

// Before a folder's state is deleted: leaves a note in the folder for check_nothing_left_out().
void note_last_sync(const Profile& profile, const FolderSettings& folder);
// Fails if the folder overlaps a removed one with files that a restore of its disk has left out, which a merge would upload.
// Otherwise it deletes the notes inside the folder.
Result<> check_nothing_left_out(const FolderSettings& folder, const remote::Server& server);

// The same for a synced folder whose state is about to be dropped, because it has lost its marker.
Result<> check_repair(const Profile& profile, const FolderSettings& folder, const remote::Server& server);

// For a plain folder that is closed: a sentence that says where its files are.
std::string describe_left_files(const Profile& profile, const FolderSettings& folder);

}  // namespace gabion::sync::app
