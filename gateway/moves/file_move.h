// Moves one file with its history: copies the versions, deletes the original if it is unchanged, and erases it. Every step can
// be repeated, also by two gateways at once. References must outlive the tasks.
#pragma once

#include "gateway/moves/job.h"

namespace gabion::gateway::moves {

// `folder` is a node of the target. kNodeMoved: the file is no longer where it was listed. kParentMoved: the folder is gone.
task<Outcome<>> move_file(const Job& job, Entry listed, const Item& item, const std::string& folder);
// If an earlier file from the source has this name in the folder, and nobody has edited it there, makes it a conflict copy.
// Returns whether it has.
task<Outcome<bool>> rename_earlier_arrival(const Job& job, const Item& item, const std::string& folder);
// Erases those versions of a deleted file that the node `copy` of the target has.
task<Outcome<>> erase_original(const Job& job, const Entry& deleted, std::string copy);
// Moves a file or an empty folder to the trash, unless it has changed.
task<Outcome<>> delete_entry(const Job& job, const objects::Call& disk, const Entry& entry);
// Erases versions and markers of what is deleted in the source.
task<Outcome<>> erase_deleted(const Job& job, std::vector<Entry> versions);

}  // namespace gabion::gateway::moves
