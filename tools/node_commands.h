// The commands that print a node's secrets. They run on its machine, and read its drives.
#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace gabion::tools {

// Adds `credentials` and `recovery-code`. When one is chosen, `run` becomes its call.
void add_node_commands(CLI::App& app, std::function<int()>& run);

}  // namespace gabion::tools
