// The gabion command line: one binary for the server, the load generator and the tools.
#include <CLI/CLI.hpp>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <functional>
#include <optional>
#include <utility>

#include "common/typed.h"
#include "gateway/console/bundle.h"
#include "server/admin/health/checklist.h"
#include "server/cluster/metadata_recovery.h"
#include "server/cluster/node_marker.h"
#include "server/config/config.h"
#include "server/config/image_variables.h"
#include "server/config/local_server.h"
#include "server/config/permission_advice.h"
#include "server/config/variables.h"
#include "server/startup/guarded_key.h"
#include "server/startup/minio_command.h"
#include "server/config/minio_variables.h"
#include "server/node.h"
#include "tools/admin/admin.h"
#include "tools/backup/backup.h"
#include "tools/bench/bench.h"
#include "tools/command_words.h"
#include "tools/completion.h"
#include "tools/help.h"
#include "tools/node_commands.h"

namespace {

using gabion::serve::with_sudo_advice;

constexpr int kExitUsage = 64;   // EX_USAGE
constexpr int kExitAdminUsage = 2;  // `gabion admin` has exit codes of its own
constexpr int kExitConfig = 78;  // EX_CONFIG

// The flags of a command that takes the server's configuration.
struct ConfigFlags {
  std::string file;
  gabion::serve::Flags texts;
  std::vector<std::string> drives;
  std::vector<gabion::serve::Preset> presets;

  void add_to(CLI::App& command, bool in_help = true) {
    command.add_option("--config", file, "TOML file with settings")->envname("GABION_CONFIG");
    for (const gabion::serve::Option& option : gabion::serve::options()) {
      if (option.flag.empty()) continue;
      const std::string key(option.key);
      const auto keep = [this, key](const std::string& text) { texts.emplace(key, text); };
      const bool is_list = std::holds_alternative<std::vector<std::string> gabion::serve::Config::*>(option.target);
      command.add_option_function<std::string>(std::string(option.flag), keep, std::string(option.help))
          ->trigger_on_parse(is_list)
          ->group(in_help ? command.option_defaults()->get_group() : "");
    }
    command.add_option("DRIVE", drives, "data directories, one per drive; /mnt/drive{1...6} expands");
    if (in_help) gabion::tools::group_setting_flags(command);
  }

  const gabion::serve::Flags& given() {
    for (const std::string& drive : std::exchange(drives, {})) texts.emplace("drives", drive);
    return texts;
  }

  gabion::Result<gabion::serve::Loaded> load() {
    return gabion::serve::load(file, given(), [](const char* name) { return std::getenv(name); }, presets);
  }
};

void print_problem(const std::string& text) { fmt::print(stderr, "gabion: {}\n", gabion::printable(text)); }

// For a command that reads the server's files. Not plain sudo: what root creates on the drives, the server cannot open.
void warn_of_variables() {
  for (const auto& unknown : gabion::serve::unknown_variables(environ)) print_problem("warning: " + unknown.warning());
}

// `gabion admin` runs in shells and scripts with variables of their own, so it names only those that seem meant for it.
std::vector<std::string> admin_variable_warnings() {
  std::vector<std::string> warnings;
  for (const auto& unknown : gabion::serve::unknown_variables(environ)) {
    const bool is_meant = unknown.name.starts_with("GABION_ADMIN") || unknown.name.starts_with("GABION_ROOT");
    if (is_meant || !unknown.nearest.empty()) warnings.push_back(unknown.warning());
  }
  return warnings;
}

// Gives the exit code if the command line is wrong or asks for help.
std::optional<int> parse_words(CLI::App& app, std::vector<std::string> given) {
  // MinIO also takes flags before its command.
  if (const auto server = std::ranges::find(given, "server"); server != given.end() && given.front().starts_with('-')) {
    std::rotate(given.begin(), server, server + 1);
  }
  gabion::tools::CommandWords understood = gabion::tools::understand(app, std::move(given));
  std::ranges::reverse(understood.words);
  try {
    app.parse(understood.words);
    return std::nullopt;
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0 && understood.mistake.empty()) return app.exit(error);
    const bool lacks_command = understood.mistake.empty() && std::string_view(error.what()).starts_with("A subcommand");
    const std::string problem = understood.mistake.empty() ? error.what() : understood.mistake;
    const std::string help = lacks_command ? app.help() : fmt::format("See: {} --help\n", understood.command);
    fmt::print(stderr, "{}: {}\n{}", understood.command, gabion::printable(problem), help);
    return understood.command.starts_with("gabion admin") ? kExitAdminUsage : kExitUsage;
  }
}

int run_server(gabion::serve::Config config, ConfigFlags& flags) {
  if (config.drives.empty()) {
    warn_of_variables();
    fmt::print(stderr, "gabion: no drives: name at least one directory, as in `gabion serve /srv/gabion/drive{{1...6}}`\n");
    return kExitUsage;
  }
  if (const auto checked = gabion::serve::check_image_variables(config, flags.file, flags.given(), flags.presets); !checked) {
    print_problem(checked.error().message);
    return kExitConfig;
  }
  gabion::serve::adopt_service_marker(config, flags.texts.contains("drives") ? "" : flags.file);
  // SIGHUP reads the file and the environment again for the settings that may change while running.
  return gabion::serve::run_node(config, [&flags] { return flags.load(); }, gabion::gateway::console::embedded_bundle());
}

int serve(ConfigFlags& flags) {
  auto loaded = flags.load();
  if (!loaded) {
    warn_of_variables();
    print_problem(gabion::serve::with_permission_advice(loaded.error()));
    return kExitConfig;
  }
  for (const auto& variable : gabion::serve::minio_variables_in(environ)) {
    loaded->config.warnings.push_back(variable.first + " is ignored: only `gabion server` reads MinIO's variables");
  }
  return run_server(loaded->config, flags);
}

int serve_as_minio(const gabion::serve::MinioFlags& minio, ConfigFlags& flags) {
  auto start = gabion::serve::prepare_minio_start(minio, flags.file, flags.given());
  if (!start) {
    warn_of_variables();
    fmt::print(stderr, "gabion: {}\n", gabion::printable(gabion::serve::with_permission_advice(start.error()), "\n"));
    return kExitConfig;
  }
  flags.texts = std::move(start->flags);
  flags.presets = std::move(start->presets);
  return run_server(start->config, flags);
}

CLI::App* add_server_command(CLI::App& app, gabion::serve::MinioFlags& minio, ConfigFlags& flags) {
  CLI::App* command = app.add_subcommand("server", "Stand in for MinIO, with its command line, variables and defaults");
  command->add_option("--address", minio.address, "[HOST]:PORT of the S3 API; default: :9000, on all addresses");
  command->add_option("--console-address", minio.console_address, "[HOST]:PORT of the console and the admin API");
  command->add_option("-S,--certs-dir", minio.certs_dir, "folder with public.crt and private.key; default: ~/.minio/certs");
  command->add_option("-C,--config-dir", minio.config_dir, "folder that takes the place of ~/.minio");
  command->add_flag("--quiet", minio.quiet, "log only warnings and errors");
  command->add_flag("--json", minio.json, "log as JSON");
  command->add_flag("--compat")->description("no effect: ETags are always compatible with S3");
  flags.add_to(*command, false);
  command->footer(
      "Example:\n"
      "  gabion server /data --console-address :9001\n"
      "Root credentials: MINIO_ROOT_USER and MINIO_ROOT_PASSWORD, or their _FILE forms; generated otherwise.\n"
      "The flags and variables of `gabion serve` work too.");
  return command;
}

int recover(ConfigFlags& flags, const std::vector<std::string>& lost, bool confirmed) {
  const auto loaded = flags.load();
  if (!loaded || loaded->config.drives.empty()) {
    print_problem(loaded ? "no drives: give the same --config or directories as to `gabion serve`"
                         : with_sudo_advice(loaded.error()));
    return kExitConfig;
  }
  const auto report = gabion::serve::recover_metadata(loaded->config, lost, confirmed,
                                                      std::bind_front(gabion::serve::master_keys_for_command, loaded->config));
  if (!report) {
    print_problem(with_sudo_advice(report.error()));
    return EXIT_FAILURE;
  }
  fmt::print("{}", *report);
  return 0;
}

int show_config(ConfigFlags& flags) {
  warn_of_variables();
  const auto loaded = flags.load();
  if (!loaded) {
    print_problem(with_sudo_advice(loaded.error()));
    return kExitConfig;
  }
  fmt::print("{}", gabion::serve::show(*loaded));
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  CLI::App app("Gabion, an S3-compatible distributed object store with erasure coding and encryption", "gabion");
  gabion::tools::use_plain_help(app);
  app.set_version_flag("-v,--version", GABION_VERSION);
  app.require_subcommand(1);
  std::function<int()> run;
  // Defining the flags of the server's settings takes a quarter of the program's start, and scripts call `gabion admin` often.
  const bool needs_settings = argc < 2 || std::string_view(argv[1]) != "admin";

  ConfigFlags serve_flags;
  CLI::App* serve_command = app.add_subcommand("serve", "Run a server on local drives");
  if (needs_settings) serve_flags.add_to(*serve_command);
  serve_command->footer(
      "Examples:\n"
      "  gabion serve /srv/gabion                  one drive\n"
      "  gabion serve /mnt/drive{1...6}            six existing directories, 4+2 erasure coding\n"
      "Root credentials: GABION_ROOT_ACCESS_KEY and GABION_ROOT_SECRET_KEY, or their _FILE forms. Otherwise they are\n"
      "generated, and `gabion credentials` prints them.\n"
      "Every flag has a GABION_ variable and a key in the --config file: see `gabion config show`.");
  serve_command->callback([&] { run = [&] { return serve(serve_flags); }; });

  gabion::serve::MinioFlags minio;
  if (needs_settings) {
    add_server_command(app, minio, serve_flags)->callback([&] { run = [&] { return serve_as_minio(minio, serve_flags); }; });
  }

  ConfigFlags recover_flags;
  std::vector<std::string> lost;
  bool confirmed = false;
  CLI::App* recover_command =
      app.add_subcommand("recover-metadata", "Continue from this stopped node when the other metadata nodes are lost for good");
  recover_command->add_option("--config", recover_flags.file, "the node's TOML file")->envname("GABION_CONFIG");
  recover_command->add_option("--lost", lost, "the other voters, as in n2,n3")->delimiter(',')->allow_extra_args(false);
  recover_command->add_flag("--yes", confirmed, "accept the losses; without it the command only reports them");
  recover_command->add_option("DRIVE", recover_flags.drives, "the node's data directories");
  recover_command->callback([&] { run = [&] { return recover(recover_flags, lost, confirmed); }; });

  gabion::tools::add_node_commands(app, run);

  ConfigFlags config_flags;
  CLI::App* config_command = app.add_subcommand("config", "Inspect the configuration");
  CLI::App* show_command = config_command->add_subcommand("show", "Print the effective settings and where each came from");
  CLI::App* sample_command = config_command->add_subcommand("sample", "Print a commented file with every setting");
  sample_command->callback([&] {
    run = [] {
      fmt::print("{}", gabion::serve::sample());
      return 0;
    };
  });
  config_command->require_subcommand(1);
  if (needs_settings) config_flags.add_to(*show_command);
  show_command->callback([&] { run = [&] { return show_config(config_flags); }; });

  gabion::admin::add_admin_command(
      app, run,
      {gabion::serve::local_admin_endpoint, gabion::serve::local_pins, gabion::serve::local_credentials, admin_variable_warnings},
      gabion::serve::checklist_names());
  gabion::tools::group_admin_commands(*app.get_subcommand("admin"));
  gabion::offline::add_backup_command(app, run);
  gabion::bench::add_bench_command(app, run);
  gabion::tools::add_completion_command(app, run);
  app.add_subcommand("version", "Print the version")->callback([&] {
    run = [] {
      fmt::print("{}\n", GABION_VERSION);
      return 0;
    };
  });
  // Set last, or the commands would inherit it.
  app.footer("To try it, run `mkdir data && gabion serve data`, and open http://127.0.0.1:9001/.");

  if (const auto code = parse_words(app, {argv + std::min(argc, 1), argv + argc})) return *code;
  return run();
}
