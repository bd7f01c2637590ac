// `gabion backup`: lists, extracts and verifies a backup repository. It needs no cluster, and never writes to the repository.
#pragma once

#include <functional>

namespace CLI {
class App;
}

namespace gabion::offline {

// Adds the subcommand. When it is chosen, `run` becomes its work, which returns the exit code.
void add_backup_command(CLI::App& app, std::function<int()>& run);

}  // namespace gabion::offline
