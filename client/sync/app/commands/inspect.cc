// The commands that ask the engine: status, conflicts, why, approve-deletes and reject-deletes.
#include <fmt/format.h>

#include <algorithm>

#include "client/sync/app/commands/commands.h"
#include "client/sync/app/commands/disk_names.h"
#include "client/sync/app/commands/lookup.h"
#include "client/sync/app/commands/shown_deletions.h"
#include "client/sync/app/display.h"
#include "client/sync/app/folders.h"
#include "client/sync/app/terminal.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

namespace json = boost::json;

constexpr std::size_t kPathsInStatus = 10;

// If one of the chosen folders holds more deletions than the user has seen, prints all and returns true.
Result<bool> show_unseen_deletions(const Profile& profile, const Settings& settings, const std::vector<std::size_t>& chosen) {
  TRY(const json::object status, ask(profile, {Request::Command::status}));
  const json::array& folders = status.at("folders").as_array();
  const auto has_unseen = [&](const json::value& folder) {
    const auto is_it = [&](std::size_t index) { return settings.folders[index].path == text_of(folder, "path"); };
    return std::ranges::any_of(chosen, is_it) && has_unseen_deletions(profile, folder);
  };
  if (std::ranges::none_of(folders, has_unseen)) return false;
  print_error("Nothing is approved, as more deletions are waiting than you were shown. Check them, and approve again.");
  for (const json::value& folder : folders) {
    print_line(fmt::format("{}: {}", text_of(folder, "path"), text_of(folder, "message")));
    for (const std::string& line : detail_lines(folder, kPathsInStatus)) print_line(line);
  }
  note_shown_deletions(profile, status);
  return true;
}

Result<Exit> decide(const Profile& profile, const Arguments& arguments, Request::Command decision) {
  TRY(const Settings settings, profile.load());
  TRY(const auto chosen, find_folders(settings, arguments.path));
  if (decision == Request::Command::approve) {
    TRY(const bool has_unseen, show_unseen_deletions(profile, settings, chosen));
    if (has_unseen) return Exit::held;
  }
  if (chosen.size() == settings.folders.size()) forget_shown_deletions(profile);
  std::uint64_t total = 0;
  Exit exit = Exit::done;
  for (const std::size_t index : chosen) {
    const FolderSettings& folder = settings.folders[index];
    const Response response = ask(profile, {decision, folder.id});
    if (!response) {
      print_error(fmt::format("{}: {}", folder.path, response.error().message));
      exit = Exit::failed;
    } else if (const std::uint64_t count = number_of(*response, "count"); count > 0) {
      total += count;
      print_line(fmt::format("{}: {} {}.", folder.path, decision == Request::Command::approve ? "Approved" : "Rejected",
                             counted(count, response->contains("has_older_versions") ? "change" : "deletion")));
      if (decision == Request::Command::reject && folder.flow == Flow::upload) {
        print_line("The files stay on the server. To download them, run \"gabion-sync add\" again with --two-way.");
      }
    }
  }
  if (total > 0) mention_next_run(profile);
  if (total == 0 && exit == Exit::done) print_line("No deletions are waiting.");
  return exit;
}

void print_usage(const json::value& usage) {
  const auto size = [&](const char* member) { return format_size(number_of(usage, member)); };
  print_line(fmt::format("  On demand: {} pinned, {} of {} cached, {} only on this computer.", size("pinned_bytes"),
                         size("cached_bytes"), size("cache_limit"), size("unsynced_bytes")));
  for (const json::value& program : usage.at("programs").as_array()) {
    print_line(fmt::format("    {} fetched by {}", format_size(number_of(program, "bytes")), text_of(program, "name")));
  }
  if (usage.at("has_trash") == true) {
    print_line("  .gabion/trash has files that the server may lack. They stay until you delete that folder.");
  }
}

// Says who has files open at or below a path of the folder. Fails if the server cannot tell.
Result<> print_open_files(const Settings& settings, const FolderSettings& folder, const std::string& path) {
  if (folder.paused) return {};
  TRY(remote::Server server, settings.server(folder));
  remote::Account account = account_at(std::move(server));
  TRY(const auto files, account.open_files(folder.disk));
  if (files.empty()) return {};
  TRY(std::string top, disk_path(account, folder, {}));
  if (!top.empty()) top.push_back('/');
  const std::string wanted = path.empty() ? top : top + path + '/';
  std::size_t count = 0;
  for (const remote::OpenFile& file : files) {
    if (!file.path.starts_with(top) || !(file.path + '/').starts_with(wanted) || ++count > kPathsInStatus) continue;
    print_line(fmt::format("  {} has {} open.", file.holder, file.path == top ? "this folder" : file.path.substr(top.size())));
  }
  if (count > kPathsInStatus) print_line(fmt::format("  {} more are open.", count - kPathsInStatus));
  return {};
}

}  // namespace

Result<Exit> show_status(const Profile& profile, const Arguments& arguments) {
  TRY(const json::object status, ask(profile, {Request::Command::status}));
  if (arguments.json) {
    print_json(status);
    return Exit::done;
  }
  note_shown_deletions(profile, status);
  const auto settings = profile.load();
  bool asks_server = settings.has_value();  // until it has failed once
  if (status.at("folders").as_array().empty()) print_line(no_folders().message);
  for (const json::value& folder : status.at("folders").as_array()) {
    const std::string direction = text_of(folder, "direction");
    const std::string_view arrow = direction == "download-only" ? "<-" : direction.ends_with("-only") ? "->" : "<->";
    const std::string url = text_of(folder, "url");
    const std::string label = quoted_label(url, text_of(folder, "label"));
    print_line(fmt::format("{} {} {}{}", text_of(folder, "path"), arrow, url, label));
    print_line("  " + text_of(folder, "message"));
    if (text_of(folder, "state") == "stopped")
      print_line("  Changes made here while it is stopped are not on the server. They exist only on this computer.");
    if (const json::value* last = folder.as_object().if_contains("last_run");
        last != nullptr && !status.at("running").as_bool()) {
      print_line(fmt::format("  Last run, {}: {}", time_of(*last), text_of(*last, "message")));
    }
    if (const json::value* usage = folder.as_object().if_contains("on_demand")) print_usage(*usage);
    for (const std::string& line : detail_lines(folder, kPathsInStatus)) print_line(line);
    for (std::size_t i = 0; asks_server && i < settings->folders.size(); ++i) {
      const FolderSettings& known = settings->folders[i];
      if (known.path == text_of(folder, "path")) asks_server = print_open_files(*settings, known, {}).has_value();
    }
    const json::array& excluded = folder.at("excluded").as_array();
    if (!excluded.empty()) print_line(fmt::format("  Excluded ({}):", excluded.size()));
    for (const json::value& path : excluded) print_line("    " + std::string(path.as_string()));
  }
  if (is_busy(status) && number_of(status.at("progress"), "remaining_items") > 0)
    print_line(progress_text(status.at("progress")));
  return Exit::done;
}

Result<Exit> show_conflicts(const Profile& profile, const Arguments& arguments) {
  TRY_OK(ask(profile, {Request::Command::report}));
  TRY(const json::object status, ask(profile, {Request::Command::status}));
  json::array paths;
  std::uint64_t count = 0;
  for (const json::value& folder : status.at("folders").as_array()) {
    count += number_of(folder.at("conflicts"), "count");
    for (const json::value& copy : folder.at("conflicts").at("first").as_array()) {
      paths.emplace_back(fmt::format("{}/{}", text_of(folder, "path"), local_spelling(text_of(copy, "path"))));
    }
  }
  if (arguments.json) {
    print_json(json::object{{"count", count}, {"paths", paths}});
    return Exit::done;
  }
  for (const json::value& path : paths) print_line(path.as_string());
  if (count > paths.size()) print_line(fmt::format("and {} more", fmt::group_digits(count - paths.size())), stderr);
  if (count == 0) print_line("There are no conflict copies.", stderr);
  return Exit::done;
}

Result<Exit> explain_path(const Profile& profile, const Arguments& arguments) {
  TRY(const Settings settings, profile.load());
  TRY(const FolderPath found, find_path(settings, arguments.path));
  const FolderSettings& folder = settings.folders[found.folder];
  TRY(const json::object explanation, ask(profile, {Request::Command::why, folder.id, found.path}));
  print_line(fmt::format("{}{}{}: {}", folder.path, found.path.empty() ? "" : "/", found.path, text_of(explanation, "state")));
  for (const json::value& event : explanation.at("events").as_array()) print_line("  " + event_text(event));
  (void)print_open_files(settings, folder, found.path);
  if (folder.paused) print_line("The folder is paused, so later changes are not known.");
  if (!folder.paused && !is_daemon_running(profile)) print_line("gabion-sync is not running, so later changes are not known.");
  return Exit::done;
}

Result<Exit> approve_deletes(const Profile& profile, const Arguments& arguments) {
  return decide(profile, arguments, Request::Command::approve);
}

Result<Exit> reject_deletes(const Profile& profile, const Arguments& arguments) {
  return decide(profile, arguments, Request::Command::reject);
}

}  // namespace gabion::sync::app
