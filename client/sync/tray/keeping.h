// The dialog in which the user chooses what to pin, unpin or free. For the main thread.
#pragma once

#include <string>
#include <vector>

#include "client/sync/tray/answers.h"

namespace gabion::sync::tray {

// What is to become of files in an on-demand folder.
enum class Keeping { pin, unpin, free };

std::string title_of(Keeping how);
// The arguments for gabion-sync; empty if the user cancels. The main loop runs meanwhile.
std::vector<std::string> ask_for_keeping(Keeping how, const SyncState& state);

}  // namespace gabion::sync::tray
