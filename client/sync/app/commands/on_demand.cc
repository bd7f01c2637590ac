// The commands of on-demand folders: pin, unpin and free.
#include <fmt/format.h>

#include "client/sync/app/commands/commands.h"
#include "client/sync/app/commands/lookup.h"
#include "client/sync/app/display.h"
#include "client/sync/app/folders.h"
#include "client/sync/app/terminal.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

Result<Exit> change_keeping(const Profile& profile, const Arguments& arguments, Request::Command command, std::string_view done) {
  TRY(const Settings settings, profile.load());
  Exit exit = Exit::done;
  for (const std::string& typed : arguments.paths) {
    TRY(const FolderPath found, find_path(settings, typed));
    const FolderSettings& folder = settings.folders[found.folder];
    TRY(const auto staying, ask(profile, {command, folder.id, found.path}));
    const std::string path = found.path.empty() ? folder.path : fmt::format("{}/{}", folder.path, found.path);
    if (number_of(staying, "items") == 0) {
      print_line(fmt::format("{} {}", done, path));
    } else {
      print_error(fmt::format("{}: Kept {} ({}). Files that are open, or that the server may lack, are not freed.", path,
                              counted(number_of(staying, "items"), "file"), format_size(number_of(staying, "bytes"))));
      exit = Exit::failed;
    }
  }
  return exit;
}

}  // namespace

Result<Exit> pin_paths(const Profile& profile, const Arguments& arguments) {
  TRY_OK(change_keeping(profile, arguments, Request::Command::pin, "Pinned"));
  print_line("To wait for the download, run: gabion-sync run --once");
  return Exit::done;
}

Result<Exit> unpin_paths(const Profile& profile, const Arguments& arguments) {
  return change_keeping(profile, arguments, Request::Command::unpin, "Unpinned");
}

Result<Exit> free_paths(const Profile& profile, const Arguments& arguments) {
  return change_keeping(profile, arguments, Request::Command::free, "Freed");
}

}  // namespace gabion::sync::app
