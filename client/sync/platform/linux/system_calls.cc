#include "client/sync/platform/linux/system_calls.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/inotify.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>

namespace gabion::sync {

int SystemCalls::open_beneath(int folder, const char* path, int flags) {
  open_how how{};
  how.flags = static_cast<unsigned>(flags);
  how.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS | RESOLVE_NO_XDEV;
  return static_cast<int>(::syscall(SYS_openat2, folder, path, &how, sizeof how));
}

int SystemCalls::rename(int from_folder, const char* from, int to_folder, const char* to, unsigned flags) {
  return ::renameat2(from_folder, from, to_folder, to, flags);
}

int SystemCalls::link(int from_folder, const char* from, int to_folder, const char* to) {
  return ::linkat(from_folder, from, to_folder, to, 0);
}

int SystemCalls::take_read_lease(int file) {
  // The kernel signals the holder when another program opens the file for writing. Its default, SIGIO, would end this process,
  // while SIGURG is ignored.
  if (::fcntl(file, F_SETSIG, SIGURG) != 0) return -1;
  return ::fcntl(file, F_SETLEASE, F_RDLCK);
}

int SystemCalls::add_watch(int inotify, const char* path, std::uint32_t mask) { return ::inotify_add_watch(inotify, path, mask); }

int SystemCalls::sync_file(int file) { return ::fsync(file); }

int SystemCalls::sync_file_system(int file) { return ::syncfs(file); }

int SystemCalls::check_written(int file) {
  return ::sync_file_range(file, 0, 0, SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER);
}

SystemCalls& real_system_calls() {
  static SystemCalls calls;
  return calls;
}

}  // namespace gabion::sync
