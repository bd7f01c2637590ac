#include "tools/node_commands.h"

#include <fmt/format.h>
#include <unistd.h>

#include <CLI/CLI.hpp>
#include <array>
#include <cstdio>
#include <memory>

#include "common/crypto/master_keys.h"
#include "common/text.h"
#include "common/typed.h"
#include "server/config/local_server.h"
#include "server/config/permission_advice.h"
#include "server/keys/kept_text.h"
#include "server/keys/master_key.h"
#include "server/keys/opened_drives.h"
#include "server/keys/recovery_code.h"

namespace gabion::tools {
namespace {

struct NodeFlags {
  std::string config;
  std::vector<std::string> drives;
  bool confirms = false, is_for_peer = false;
};

Result<std::string> root_credentials(const NodeFlags& flags) {
  TRY(const serve::LocalNode node, serve::find_local_node(flags.config, flags.drives));
  TRY(const auto keys, serve::credentials_of(node));
  return fmt::format("{}:{}", keys.first, keys.second);
}

Result<std::string> code_for_peer(const serve::OpenedDrives& drives) {
  const auto text = serve::read_kept(drives.disks(), serve::kMasterKeyFile, drives.key());
  if (!text) return Error(Errc::not_found, "these drives do not hold the master key");
  TRY(const auto keys, serve::parse_master_keys(*text));
  return serve::recovery_code_of(keys.front());
}

Result<std::string> confirm_code(const serve::OpenedDrives& drives) {
  if (isatty(STDIN_FILENO) != 0) fmt::print(stderr, "recovery code, from where you have saved it: ");
  std::array<char, 1024> line{};
  TRY(const SecretKey typed,
      serve::parse_recovery_code(std::fgets(line.data(), line.size(), stdin) != nullptr ? line.data() : ""));
  if (fingerprint(typed) != fingerprint(drives.key().secret()))
    return Error(Errc::denied, "this is not the node's recovery code");
  for (Disk* const drive : drives.disks()) {
    if (drive->open(serve::kNodeKeyFile, OpenMode::read)) TRY_OK(replace_file(*drive, serve::kCodeSavedFile, ""));
  }
  return std::string("the code is right. The line `theft` of `gabion admin status` shows the result");
}

Result<std::string> recovery_code(const NodeFlags& flags) {
  TRY(const serve::LocalNode node, serve::find_local_node(flags.config, flags.drives));
  TRY(const auto drives, serve::OpenedDrives::at(node.drives));
  if (drives.disks().empty())
    return Error(Errc::not_found, "no drives: give the same --config or directories as to `gabion serve`");
  if (!drives.key().is_set())
    return Error(Errc::not_found, "the drives are not encrypted yet: start the node, and finish the upgrade");
  if (flags.is_for_peer) return code_for_peer(drives);
  if (flags.confirms) return confirm_code(drives);
  if (isatty(STDOUT_FILENO) != 0)
    fmt::print(stderr, "save this away from the machine, and then run this command with --confirm\n");
  return serve::recovery_code_of(drives.key().secret());
}

int print_outcome(const Result<std::string>& line) {
  if (!line) {
    fmt::print(stderr, "gabion: {}\n", printable(serve::with_sudo_advice(line.error())));
    return EXIT_FAILURE;
  }
  fmt::print("{}\n", *line);
  return EXIT_SUCCESS;
}

}  // namespace

void add_node_commands(CLI::App& app, std::function<int()>& run) {
  const auto flags = std::make_shared<NodeFlags>();
  const auto add = [&](const char* name, const char* help, Result<std::string> (*command)(const NodeFlags&)) {
    CLI::App* const added = app.add_subcommand(name, help);
    added->add_option("--config", flags->config, "the node's TOML file")->envname("GABION_CONFIG");
    added->add_option("DRIVE", flags->drives, "the node's data directories; default: those of the local server");
    added->callback([&run, flags, command] { run = [flags, command] { return print_outcome(command(*flags)); }; });
    return added;
  };
  add("credentials", "Print the root credentials of this machine's node as ACCESS_KEY:SECRET_KEY", root_credentials);
  CLI::App* const code =
      add("recovery-code", "Print the code that opens this node's drives without its system disk", recovery_code);
  CLI::Option* const confirm = code->add_flag("--confirm", flags->confirms, "type the code to prove that you have saved it");
  code->add_flag("--for-peer", flags->is_for_peer, "print a code that opens another node of this cluster")->excludes(confirm);
}

}  // namespace gabion::tools
