#include "gateway/previews/scratch.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>

namespace gabion::gateway::previews {
namespace {

constexpr std::string_view kScratchPrefix = "gabion-preview-";

std::string temporary_folder() {
  const char* const named = std::getenv("TMPDIR");
  return named != nullptr && named[0] == '/' ? named : "/tmp";
}

}  // namespace

Result<Scratch> Scratch::lock(const std::string& path) {
  TRY(Descriptor folder, Descriptor::adopt(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC), path));
  struct stat status = {};
  if (::fstat(folder.number(), &status) != 0 || status.st_uid != ::geteuid()) return errno_error(EPERM, "fstat", path);
  if (::flock(folder.number(), LOCK_EX | LOCK_NB) != 0) return errno_error(errno, "flock", path);
  return Scratch(path, std::move(folder));
}

Result<Scratch> Scratch::create() {
  std::string path = temporary_folder().append("/").append(kScratchPrefix).append("XXXXXX");
  if (::mkdtemp(path.data()) != nullptr) return lock(path);
  return errno_error(errno, "mkdtemp", path).followed_by("; set TMPDIR to a writable folder").as(Errc::denied);
}

void Scratch::remove_abandoned() {
  std::error_code failed, ignored;
  for (std::filesystem::directory_iterator at(temporary_folder(), failed), end; !failed && at != end; at.increment(failed)) {
    // An empty one may be about to be locked by its creator.
    if (!at->path().filename().string().starts_with(kScratchPrefix) || std::filesystem::is_empty(*at, ignored)) continue;
    lock(at->path());  // destroying the result removes the folder
  }
}

Scratch::~Scratch() {
  std::error_code ignored;
  if (folder_.number() >= 0) std::filesystem::remove_all(path_, ignored);
}

Result<Descriptor> Scratch::open(const std::string& name, int flags) const {
  return Descriptor::adopt(::openat(folder_.number(), name.c_str(), flags | O_NOFOLLOW | O_CLOEXEC, 0600), name);
}

}  // namespace gabion::gateway::previews
