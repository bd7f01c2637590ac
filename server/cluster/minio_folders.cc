#include "server/cluster/minio_folders.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>

#include "common/disk/mounts.h"
#include "gateway/objects/names.h"
#include "server/cluster/drives.h"

namespace gabion::serve {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kClusterCommands = R"(each node lists only its own folders, and joins the first node. Run:
  on the first node:   gabion server FOLDERS
                       gabion admin cluster init --listen FIRST_NODE:9002
  there, for each new: gabion admin node add
  on the new node:     gabion server --join FIRST_NODE:9002 --token TOKEN --cluster-listen NEW_NODE:9002 FOLDERS)";
constexpr std::string_view kImportCommands = R"(holds MinIO's data, which Gabion cannot open and has not changed.
Start Gabion on an empty folder. To copy the data, also start MinIO on this one, put its password into secret.txt, and run:
  gabion admin remote add old MINIO_URL --access-key MINIO_USER --secret-key-file secret.txt
  mc admin cluster iam export ALIAS   # in MinIO's container or with MinIO's own mc; then copy the ZIP file here
  gabion admin import start old --tenant default --iam ALIAS-iam-info.zip --wait
  gabion admin import finish --wait --yes)";

bool has_file(const fs::path& folder, std::string_view name) {
  std::error_code ignored;
  return fs::is_regular_file(folder / name, ignored);
}

// Whether a drive uses the name, with or without an extension.
bool is_name_of_drive(std::string_view name) {
  constexpr std::string_view kStems[] = {"audit", "complete", "credentials", "gabion",   "index", "join",     "left-behind",
                                         "lock",  "master",   "membership",  "metadata", "run",   "segments", "vault"};
  return std::ranges::count(kStems, name.substr(0, name.find('.'))) != 0;
}

bool is_folder_without_files(const fs::path& folder) {
  std::error_code failed;
  for (fs::recursive_directory_iterator it(folder, failed), end; !failed && it != end; it.increment(failed)) {
    if (!fs::is_directory(it->symlink_status(failed)) && !is_placeholder_file(it->path().filename().string())) return false;
  }
  return !failed;
}

Result<void> check_without_volumes(const fs::path& folder) {
  std::error_code failed;
  bool is_mounted = is_mount_point(folder);
  for (fs::recursive_directory_iterator it(folder, failed), end; !failed && it != end; it.increment(failed)) {
    is_mounted = is_mounted || is_mount_point(it->path());
  }
  if (!is_mounted) return {};
  return Error(Errc::invalid, fmt::format("the volume in {} would stay empty, because objects are not stored in their bucket's "
                                          "folder. Mount it at {}, and set MINIO_DEFAULT_BUCKETS={}",
                                          folder.string(), folder.parent_path().string(), folder.filename().string()));
}

Result<void> create_durably(const fs::path& folder) {
  std::error_code failed;
  if (!folder.has_relative_path() || fs::exists(folder, failed)) return {};
  TRY_OK(create_durably(folder.parent_path()));
  fs::create_directory(folder, failed);
  if (failed) {
    return Error(Errc::invalid, fmt::format("cannot create {}: {}", folder.string(), failed.message()),
                 {.error_number = failed.value()});
  }
  TRY(const auto parent, PosixDisk::open_root(folder.parent_path()));
  return parent->sync_dir("");
}

Result<void> find_bucket_folders(const std::string& drive, std::vector<fs::path>& folders) {
  const bool is_begun = has_file(drive, kLockFile);
  std::error_code failed;
  for (fs::directory_iterator it(drive, failed), end; !failed && it != end; it.increment(failed)) {
    const std::string name = it->path().filename();
    if (!gateway::objects::is_valid_bucket_name(name) || (is_begun && is_name_of_drive(name))) continue;
    if (!is_folder_without_files(it->path())) {
      if (is_begun || is_name_of_drive(name)) continue;  // opening the drive decides
      if (has_file(it->path(), kCompleteFile)) {
        return Error(Errc::invalid, fmt::format("{} is a drive already: name it instead of {}", it->path().string(), drive));
      }
      return Error(Errc::invalid,
                   fmt::format("{} is not an empty folder. Files in a drive do not become objects: move them away, "
                               "and upload them after the start",
                               it->path().string()));
    }
    TRY_OK(check_without_volumes(it->path()));
    folders.push_back(it->path());
  }
  if (failed) return Error(Errc::invalid, fmt::format("{}: {}", drive, failed.message()), {.error_number = failed.value()});
  return {};
}

}  // namespace

bool is_placeholder_file(std::string_view name) {
  return name == ".gitkeep" || name == ".keep" || name == ".gitignore" || name == ".DS_Store";
}

Result<void> prepare_minio_folders(Config& config) {
  for (const std::string& drive : config.drives) {
    if (drive.find("://") != std::string::npos) return Error(Errc::invalid, fmt::format("{}: {}", drive, kClusterCommands));
    if (std::error_code ignored; fs::exists(drive + "/.minio.sys", ignored)) {
      return Error(Errc::invalid, fmt::format("{} {}", drive, kImportCommands));
    }
  }
  // Beside drives that are in use, a missing folder is a disk that is not mounted.
  if (std::ranges::any_of(config.drives, [](const std::string& drive) { return has_file(drive, kCompleteFile); })) return {};
  std::error_code failed;
  std::vector<fs::path> folders;
  for (const std::string& drive : config.drives) {
    TRY_OK(create_durably(fs::absolute(drive, failed)));
    TRY_OK(find_bucket_folders(drive, folders));
  }
  // The folders stay where they can, so that a start that fails finds them again.
  for (const fs::path& folder : folders) {
    const std::string& name = config.bucket_folders.emplace_back(folder.filename());
    if (!is_name_of_drive(name) || fs::remove(folder, failed)) continue;
    return Error(Errc::invalid, fmt::format("{}: the drive needs this name. Remove the folder, and set MINIO_DEFAULT_BUCKETS={}",
                                            folder.string(), name));
  }
  return {};
}

}  // namespace gabion::serve
