#include "client/sync/platform/marker.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>

#include "client/sync/node.h"
#include "client/sync/platform/linux/descriptor.h"

namespace gabion::sync {
namespace {

constexpr const char* kMarkerName = "folder-id";
constexpr const char* kMarkerDraft = "folder-id.new";
constexpr std::size_t kMarkerBytesMax = 4 * KiB;

FileHandle open_private_folder(int folder, int access) {
  return FileHandle(::openat(folder, std::string(kPrivateFolder).c_str(), access | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
}

}  // namespace

Result<> create_marker(const std::string& folder, const std::string& id) {
  const FileHandle root(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!root && (errno == ENOENT || errno == ENOTDIR)) return Error(Errc::not_found, "The folder does not exist.");
  if (!root) return file_error(errno, "open the folder");
  // Only for the user, as the trash holds files from folders that others may not enter.
  if (::mkdirat(root.get(), std::string(kPrivateFolder).c_str(), 0700) != 0 && errno != EEXIST) {
    return file_error(errno, "create .gabion in the folder");
  }
  const FileHandle home = open_private_folder(root.get(), O_RDONLY);
  if (!home && errno == ENOTDIR) return Error(Errc::invalid, "The folder has an entry .gabion that is not a folder.");
  if (!home) return file_error(errno, "open .gabion in the folder");
  TRY(const FileHandle draft, write_small_file(home.get(), kMarkerDraft, id + "\n"));
  if (::fsync(draft.get()) != 0 || ::renameat(home.get(), kMarkerDraft, home.get(), kMarkerName) != 0) {
    return file_error(errno, "write .gabion/folder-id");
  }
  for (const int parent : {home.get(), root.get()}) {
    if (::fsync(parent) != 0 && errno != EINVAL) return file_error(errno, "write .gabion/folder-id");
  }
  return {};
}

Result<std::string> read_marker(int folder) {
  const auto missing = [] {
    return Error(Errc::not_found, "The folder lacks its marker, .gabion/folder-id. Its drive may not be mounted.");
  };
  const FileHandle home = open_private_folder(folder, O_PATH);
  if (!home) return errno == ENOENT || errno == ENOTDIR ? missing() : file_error(errno, "open the folder");
  Result<std::string> id = read_small_file(home.get(), kMarkerName, kMarkerBytesMax, ".gabion/folder-id");
  if (!id) return id.error().code == Errc::not_found ? missing() : id.error();
  if (id->ends_with('\n')) id->pop_back();
  return id;
}

Result<std::string> read_marker(const std::string& folder) {
  const FileHandle root(::open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!root && (errno == ENOENT || errno == ENOTDIR)) return Error(Errc::not_found, "The folder does not exist.");
  if (!root) return file_error(errno, "open the folder");
  return read_marker(root.get());
}

}  // namespace gabion::sync
