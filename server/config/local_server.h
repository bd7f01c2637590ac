// How `gabion admin` finds the server on its own machine, that server's certificate and its root credentials. It reads only files
// that its user may read anyway. Blocks.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "common/crypto/node_key.h"
#include "server/config/config.h"

namespace gabion::serve {

// The NAME=VALUE lines of a file such as systemd's EnvironmentFile.
std::multimap<std::string, std::string> parse_environment_file(std::string_view text);
// The name of a GABION_ variable to which such a file gives another value than this process has.
std::optional<std::string> unset_variable_in(std::string_view text);

// `config_file` is a server's configuration, beside which may be the file `environment`; empty: that of the installed service.
// The URL of its admin port; empty if the configuration cannot be read.
std::string local_admin_endpoint(const std::string& config_file);
// The pins of the certificates that the server with this admin address shows. Empty if none is known.
std::vector<std::string> local_pins(const std::string& config_file, const std::string& host, std::uint16_t admin_port);
// Access key and secret key of the server with this admin port. not_found if none is known, and conflict if it has never run.
// A sealed node cannot read its own credentials and checks no signature, so it gets a placeholder.
Result<std::pair<std::string, std::string>> local_credentials(const std::string& config_file, std::uint16_t admin_port);

struct LocalNode {
  std::multimap<std::string, std::string> variables;
  std::vector<std::string> drives;
  std::uint16_t admin_port = 0;
};
// The node with these drives, or else that of the configuration, or else the one that `gabion admin` would find.
Result<LocalNode> find_local_node(const std::string& config_file, const std::vector<std::string>& drives);
Result<std::pair<std::string, std::string>> credentials_of(const LocalNode& node);

// While it lives, a private file in /dev/shm tells other programs of the same user which files have the server's root
// credentials. It holds paths, and `key` if that is set. Credentials that came in variables are not announced.
class CredentialsNote {
 public:
  CredentialsNote(const Config& config, std::uint16_t admin_port, const NodeKey& key = {});
  ~CredentialsNote();
  CredentialsNote(const CredentialsNote&) = delete;
  CredentialsNote& operator=(const CredentialsNote&) = delete;

 private:
  std::string path_;  // empty: none was written
};

}  // namespace gabion::serve
