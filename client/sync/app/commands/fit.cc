#include "client/sync/app/commands/fit.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/object.hpp>

#include "client/sync/app/terminal.h"
#include "client/sync/app/typed.h"
#include "client/sync/file_path.h"
#include "client/sync/names.h"
#include "common/text.h"

namespace gabion::sync::app {
namespace {

std::uint64_t present_bytes(const std::string& folder) {
  namespace fs = std::filesystem;
  std::uint64_t bytes = 0;
  std::error_code error, ignored;
  for (fs::recursive_directory_iterator entry(file_path(folder), fs::directory_options::skip_permission_denied, error);
       !error && entry != fs::recursive_directory_iterator(); entry.increment(error)) {
    if (entry->path().filename() == file_path(kPrivateFolder)) entry.disable_recursion_pending();
    if (!fs::is_regular_file(entry->symlink_status(ignored))) continue;
    if (const std::uintmax_t size = entry->file_size(ignored); !ignored) bytes += size;
  }
  return bytes;
}

}  // namespace

Result<Fit> measure_fit(remote::Account account, const FolderSettings& folder, std::vector<std::string> excluded,
                        bool counts_present_files) {
  TRY(const std::uint64_t all, account.size_of(folder.disk, folder.subfolder));
  std::uint64_t unneeded = counts_present_files && all != 0 ? present_bytes(folder.path) : 0;
  std::ranges::sort(excluded);
  for (auto path = excluded.begin(); path != excluded.end(); ++path) {
    if (std::any_of(excluded.begin(), path, [&](const std::string& other) { return path_below(other, *path).has_value(); }))
      continue;
    const Result<std::uint64_t> size = account.size_of(folder.disk, join_path(folder.subfolder, *path));
    if (!size && size.error().code == Errc::unavailable) return size.error();
    if (size) unneeded += *size;
  }
  return Fit{all - std::min(all, unneeded), drive_space(folder.path)};
}

std::optional<std::uint64_t> room_of(const FolderSettings& folder) {
  if (folder.path.empty() || folder.is_on_demand()) return std::nullopt;
  const DriveSpace drive = drive_space(folder.path);
  if (drive.total == 0) return std::nullopt;
  const std::uint64_t all = present_bytes(folder.path) + drive.free;
  return all - std::min(all, drive.reserve());
}

std::string describe_fit(const Fit& fit) {
  if (fit.fits()) return fmt::format("The disk fits. It needs {}.", format_size(fit.needed_bytes));
  return fmt::format(
      "The disk will not fit. It needs {}, and the drive has {} free. Downloads stop when {} are left. To leave subfolders on "
      "the server, run \"add\" with --exclude SUBFOLDER.{}",
      format_size(fit.needed_bytes), format_size(fit.drive.free), format_size(fit.drive.reserve()),
      kIsWindows ? "" : " To fetch files only when you open them, run it with --on-demand.");
}

void print_fit_as_json(const Fit& fit) {
  print_json(boost::json::object{{"fits", fit.fits()},
                                 {"needed_bytes", fit.needed_bytes},
                                 {"free_bytes", fit.drive.free},
                                 {"reserve_bytes", fit.drive.reserve()},
                                 {"can_be_on_demand", !kIsWindows}});
}

}  // namespace gabion::sync::app
