// FileHandle owns a file descriptor on Linux, and a HANDLE on Windows.
#pragma once

#include <utility>

namespace gabion::sync {

#ifdef _WIN32
using NativeHandle = void*;
inline constexpr NativeHandle kNoHandle = nullptr;
#else
using NativeHandle = int;
inline constexpr NativeHandle kNoHandle = -1;
#endif

class FileHandle {
 public:
  explicit FileHandle(NativeHandle native = kNoHandle) : native_(native) {}
  FileHandle(FileHandle&& other) noexcept : native_(std::exchange(other.native_, kNoHandle)) {}
  FileHandle& operator=(FileHandle&& other) noexcept {
    std::swap(native_, other.native_);
    return *this;
  }
  // Preserves the thread's last error.
  ~FileHandle();

  NativeHandle get() const { return native_; }
  explicit operator bool() const { return native_ != kNoHandle; }

 private:
  NativeHandle native_;
};

}  // namespace gabion::sync
