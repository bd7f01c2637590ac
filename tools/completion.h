// `gabion completion SHELL`: prints a script that completes the program's commands and flags.
#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace gabion::tools {

// When the command is chosen, `run` becomes a call of it, which reads all commands that `program` has by then.
void add_completion_command(CLI::App& program, std::function<int()>& run);

}  // namespace gabion::tools
