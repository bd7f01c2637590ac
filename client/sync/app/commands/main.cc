// The command line of gabion-sync.
#include <fmt/format.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <exception>
#include <string>
#include <vector>

#include "client/sync/app/commands/commands.h"
#include "client/sync/app/commands/lookup.h"
#include "client/sync/app/terminal.h"
#include "client/sync/platform/system.h"
#include "client/sync/selftest/selftest.h"

namespace gabion::sync::app {
namespace {

constexpr const char* kFooter =
    "Example:\n"
    "  gabion-sync login files.example.com\n"
    "  gabion-sync add ~/Gabion files.example.com/home-alice\n"
    "  gabion-sync run";

constexpr const char* kRunFooter =
    "The exit status of --once is 0 if both sides agree, 1 if files failed or a folder is paused, 3 if the key is refused,\n"
    "5 if deletions wait for approval, and 9 if the server or a folder is unavailable.";

constexpr const char* kConfigFooter =
    "Settings:\n"
    "  upload-limit, download-limit   a speed for all folders together, such as 1.5MB or 20Mbit, or off\n"
    "  proxy                          a URL, or none; by default as https_proxy, http_proxy and no_proxy say\n"
    "  ca-file                        PEM certificates to trust besides the system's; on Windows, instead of them\n"
    "  device                         this computer's name in conflict copies and on the server\n"
    "An empty value (\"\") restores the default.";

#ifdef _WIN32
Result<Exit> run_selftest(const Profile& /*profile*/, const Arguments& arguments) {
  TRY(const std::string directory, real_path(arguments.path));
  TRY(const bool has_passed, selftest::run(directory, [](const std::string& line) { print_line(line); }));
  return has_passed ? Exit::done : Exit::failed;
}
#endif

class CommandLine {
 public:
  CommandLine() {
    app_.set_version_flag("--version", GABION_VERSION);
    app_.require_subcommand(0, 1);
    app_.allow_windows_style_options(false);  // "/Users" is a path
    add_account_commands();
    add_folder_commands();
    add_file_commands();
#ifdef _WIN32
    add("selftest", run_selftest, "Check that the client works on this computer and drive")
        .add_option("DIR", arguments_.path, "A folder that is not synced; its files are not touched")
        ->required();
#endif
    app_.footer(kFooter);  // last, or the commands would inherit it
  }

  Result<Exit> run(std::vector<std::string> words) {
    // CLI11 takes "[a,b]" for a list wherever an argument may be repeated.
    constexpr std::string_view kTakingPaths[] = {"exclude", "include", "pin", "unpin", "free"};
    const bool takes_paths = !words.empty() && std::ranges::count(kTakingPaths, std::string_view(words.front())) != 0;
    for (std::string& word : words) {
      if (takes_paths && word.starts_with('[')) word.insert(0, "./");
    }
    std::ranges::reverse(words);
    try {
      app_.parse(words);
    } catch (const CLI::Success& request) {
      app_.exit(request);
      return Exit::done;
    } catch (const CLI::ParseError& error) {
      const auto chosen = app_.get_subcommands();
      return Error(Errc::invalid, fmt::format("{}. See: gabion-sync {}--help", error.what(),
                                              chosen.empty() ? "" : chosen.front()->get_name() + " "));
    }
    if (command_ == nullptr) {
      fmt::print(stderr, "{}", app_.help());
      return Exit::usage;
    }
    TRY(const Profile profile, Profile::open());
    return command_(profile, arguments_);
  }

 private:
  CLI::App& add(const char* name, Command* command, const char* description) {
    return *app_.add_subcommand(name, description)->callback([this, command] { command_ = command; });
  }

  void add_json_flag(CLI::App& command) { command.add_flag("--json", arguments_.json, "Print JSON"); }

  CLI::App& add_for_path(const char* name, Command* command, const char* description) {
    CLI::App& added = add(name, command, description);
    added.add_option("PATH", arguments_.path, "A file or folder in a synced folder")->required();
    return added;
  }

  void add_for_folders(const char* name, Command* command, const char* description) {
    add(name, command, description).add_option("DIR", arguments_.path, "A synced folder; by default all of them");
  }

  void add_for_paths(const char* name, Command* command, const char* description) {
    add(name, command, description).add_option("PATH", arguments_.paths, "Files or folders in a synced folder")->required();
  }

  void add_account_commands() {
    CLI::App& login = add("login", log_in, "Sign in, and make a revocable key for this device");
    login.add_option("URL", arguments_.url, "The server's S3 address")->required();
    login.add_option("-u,--user", arguments_.user, "USER or TENANT/USER");
    login.add_option("--tenant", arguments_.tenant, "The user's tenant, unless it is the default one");
    login.add_flag("--browser", arguments_.browser, "Sign in at the web application, without typing a password here")
        ->excludes("--user", "--tenant");
    login.footer("From a pipe, it reads a line each: the user (without --user), the password, and the two-factor code.");
    add_json_flag(login);
    add("logout", log_out, "Revoke this device's key").add_option("URL", arguments_.url, "The server, if there are several");
    CLI::App& disks = add("disks", list_disks, "List your disks");
    disks.add_option("URL", arguments_.url, "The server, if there are several");
    add_json_flag(disks);
    CLI::App& trust = add("trust", trust_server, "Show the fingerprint of a server's private CA, or trust it for that server");
    trust.add_option("URL", arguments_.url, "The server's S3 address")->required();
    trust.add_option_function<std::string>(
        "--fingerprint", [this](const std::string& digits) { arguments_.value = digits; },
        "Trust the certificate if it has this SHA-256 fingerprint");
    add_json_flag(trust);
  }

  void add_folder_commands() {
    CLI::App& folder = add("add", add_folder, "Sync a folder with a disk");
    folder.add_option("DIR", arguments_.path, "The folder; it is created if it is missing")->required();
    folder.add_option("URL/DISK", arguments_.url, "The disk's name or title, or DISK/SUBFOLDER")->required();
    folder.add_option("--exclude", arguments_.paths, "A path in the folder to leave on the server; may be repeated")
        ->allow_extra_args(false);
    folder.add_flag("--create", arguments_.create,
                    "Create the disk or subfolder if it is missing; a device's key cannot create a disk");
    const auto add_flow = [&](const char* name, Flow flow, const char* description) {
      return folder.add_flag_callback(name, [this, flow] { arguments_.flow = flow; }, description);
    };
    auto* down = add_flow("--download-only", Flow::download, "Never change the disk; local changes are set aside");
    auto* up = add_flow("--upload-only", Flow::upload, "Leave changes on the server there")->excludes(down);
    auto* adding = add_flow("--add-only", Flow::add, "Upload new files; never replace, move or delete")->excludes(down, up);
    add_flow("--two-way", Flow::both, "Sync in both directions; the default for a new folder")->excludes(down, up, adding);
    folder.add_flag("--on-demand", arguments_.on_demand, "Mount the disk, and fetch files when they are read (Linux)");
    folder.add_flag("--plain", arguments_.plain, "Keep all files on this computer; the default for a new folder")
        ->excludes("--on-demand");
    folder.add_option_function<std::string>(
        "--cache", [this](const std::string& size) { arguments_.cache = size; },
        "How much an on-demand folder keeps besides pinned files; the default is 20GB");
    auto* dry_run = folder.add_flag("--dry-run", arguments_.dry_run, "Only say whether the disk fits on the folder's drive");
    dry_run->excludes("--create");
    folder.add_flag("--json", arguments_.json, "Print JSON")->needs(dry_run);
    folder.footer("Without a login, it uses and stores AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.");
    add("remove", remove_folder, "Stop syncing a folder; no file is deleted").add_option("DIR", arguments_.path)->required();
    add("run", run_sync, "Sync all folders until stopped")
        .footer(kRunFooter)
        ->add_flag("--once", arguments_.once, "End when everything that can be synced is synced");
    add_json_flag(add("status", show_status, "Show the state of each folder"));
    add_for_folders("pause", pause_folders, "Stop syncing until `resume`");
    add_for_folders("resume", resume_folders, "Continue after `pause`");
    add("retry", retry_now, "Try again now what has failed or waits for the server");
    add_json_flag(add("conflicts", show_conflicts, "List conflict copies"));
    add_for_folders("approve-deletes", approve_deletes, "Carry out a mass deletion that is held");
    add_for_folders("reject-deletes", reject_deletes, "Get the files of a held mass deletion back");
    CLI::App& config = add("config", configure, "Show or set bandwidth limits, the proxy, the CA and the device name");
    config.add_option("NAME", arguments_.name);
    config.add_option_function<std::string>("VALUE", [this](const std::string& value) { arguments_.value = value; });
    config.footer(kConfigFooter);
  }

  void add_file_commands() {
    add_for_path("why", explain_path, "Explain the state of a file");
    add_for_paths("exclude", exclude_paths, "Keep paths only on the server");
    add_for_paths("include", include_paths, "Sync excluded or withheld paths again");
    CLI::App& subfolders = add("subfolders", list_subfolders, "List subfolders with their sizes");
    subfolders.add_option("DIR", arguments_.path, "A synced folder, or URL/DISK")->required();
    add_json_flag(subfolders);
    CLI::App& select = add("select", select_paths, "Include some paths of a folder and exclude others, in one step");
    select.add_option("DIR", arguments_.path, "A synced folder")->required();
    select.add_option("--include", arguments_.included, "An excluded path in it; may be repeated")->allow_extra_args(false);
    select.add_option("--exclude", arguments_.paths, "A path in it to leave on the server; may be repeated")
        ->allow_extra_args(false);
    add_for_paths("pin", pin_paths, "Keep paths of an on-demand folder on this computer");
    add_for_paths("unpin", unpin_paths, "Let pinned paths be evicted when the cache is full");
    add_for_paths("free", free_paths, "Unpin paths, and evict them now");
    CLI::App& share = add_for_path("share", share_path, "Create a public link");
    share.add_option("--access", arguments_.access, "view, download (the default) or upload");
    share.add_option("--expires", arguments_.expires, "Such as 12h, 30d or never; the default is 7d");
    share.add_option("--code", arguments_.code, "An access code that visitors must enter");
    add_json_flag(add_for_path("history", show_history, "List the versions of a file, or what was deleted in a folder"));
    add_for_path("restore", restore_path, "Bring back a deleted file or folder, or an earlier version")
        .add_option("--version", arguments_.version, "A number from `history`; by default the version before the current one");
  }

  CLI::App app_{"Keeps folders on this computer the same as disks on a Gabion server.", "gabion-sync"};
  Arguments arguments_;
  Command* command_ = nullptr;
};

Exit exit_of_error(Errc code) {
  switch (code) {
    case Errc::invalid: return Exit::usage;
    case Errc::denied: return Exit::denied;
    case Errc::not_found: return Exit::not_found;
    case Errc::unavailable: return Exit::unavailable;
    default: return Exit::failed;
  }
}

}  // namespace
}  // namespace gabion::sync::app

int main(int argc, char** argv) {
  namespace app = gabion::sync::app;
  try {
    const auto exit = app::CommandLine().run(gabion::sync::start_process(argc, argv));
    if (!exit) app::print_error(exit.error().message);
    return static_cast<int>(exit ? *exit : app::exit_of_error(exit.error().code));
  } catch (const std::exception& error) {
    app::print_error(error.what());
    return static_cast<int>(app::Exit::failed);
  }
}
