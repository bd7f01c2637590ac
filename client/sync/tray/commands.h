// Runs gabion-sync, which is the tray's only way to the sync. Calls do not block; callbacks run on the main thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

namespace gabion::sync::tray {

struct CommandResult {
  std::string output;
  std::string error;  // a sentence for the user; empty on success
};
using CommandDone = std::function<void(const CommandResult&)>;

// Secrets belong in `input`, as other users can read a process's arguments.
void run_client(std::vector<std::string> arguments, const std::string& input, CommandDone done);

enum class Start { now, also_at_login };
// Through the systemd user unit or, where that fails, as a child process that outlives the tray. On Windows it is always a child
// process, and the user's Run key starts the tray at login.
void start_daemon(Start when, CommandDone done);

// The folder of this program.
std::string program_folder();

}  // namespace gabion::sync::tray
