// `gabion admin`: operates a cluster through the admin API of any of its nodes.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "common/result.h"

namespace CLI {
class App;
}

namespace gabion::admin {

// What the program knows of the machine that it runs on: see server/config/local_server.h.
struct Machine {
  std::function<std::string(const std::string& config_file)> endpoint;
  std::function<std::vector<std::string>(const std::string& config_file, const std::string& host, std::uint16_t port)> pins;
  std::function<Result<std::pair<std::string, std::string>>(const std::string& config_file, std::uint16_t port)> credentials;
  std::function<std::vector<std::string>()> warnings;  // about its variables
};

// Adds the subcommand. When it is chosen, `run` becomes a call of the command with its options. `checks` are the names
// of the doctor's checks.
void add_admin_command(CLI::App& app, std::function<int()>& run, Machine machine, std::vector<std::string> checks);

}  // namespace gabion::admin
