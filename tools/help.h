// The layout of --help for the commands that have too much for one list: groups by task, and examples.
#pragma once

#include <vector>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace gabion::tools {

// Those of the command and of its option groups, without the hidden ones.
std::vector<const CLI::Option*> shown_options(const CLI::App& command);
// Before any command is added.
void use_plain_help(CLI::App& program);
// For a command with a flag for each setting. --help shows the common ones, and --help-all all of them.
void group_setting_flags(CLI::App& command);
// Once all its commands exist.
void group_admin_commands(CLI::App& admin);

}  // namespace gabion::tools
