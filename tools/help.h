// The layout of --help for the commands that have too much for one list: groups by task, and examples.
#pragma once

namespace CLI {
class App;
}

namespace gabion::tools {

// For a command with a flag for each setting. --help shows the common ones, and --help-all all of them.
void group_setting_flags(CLI::App& command);
// Once all its commands exist.
void group_admin_commands(CLI::App& admin);

}  // namespace gabion::tools
