// The system calls that some kernels and file systems lack, or whose timing matters. Tests override them. Each returns -1 and
// sets errno on failure. Thread-safe.
#pragma once

#include <cstdint>

namespace gabion::sync {

class SystemCalls {
 public:
  virtual ~SystemCalls() = default;
  // openat2() that follows no symbolic link, and stays below `folder` and on its mount.
  virtual int open_beneath(int folder, const char* path, int flags);
  virtual int rename(int from_folder, const char* from, int to_folder, const char* to, unsigned flags);
  virtual int link(int from_folder, const char* from, int to_folder, const char* to);
  virtual int take_read_lease(int file);
  virtual int add_watch(int inotify, const char* path, std::uint32_t mask);
  virtual int sync_file(int file);
  virtual int sync_file_system(int file);
  // Fails if the kernel could not write some of the file's data. Unlike sync_file(), it does not flush the drive's cache.
  virtual int check_written(int file);
};

SystemCalls& real_system_calls();

}  // namespace gabion::sync
