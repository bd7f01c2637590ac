// EjectionNotice reports that the user wants to remove the drive of an open file, which Windows refuses while it stays open.
#pragma once

#include <functional>
#include "client/sync/platform/windows/win32.h"

namespace gabion::sync {

class EjectionNotice {
 public:
  // `close` is called from another thread, and must close `file`. Nothing happens for a drive that cannot be ejected.
  EjectionNotice(const FileHandle& file, std::function<void()> close);
  // Waits for a call that is running.
  ~EjectionNotice();
  EjectionNotice(const EjectionNotice&) = delete;
  EjectionNotice& operator=(const EjectionNotice&) = delete;

 private:
  std::function<void()> close_;
  HANDLE registration_ = nullptr;
};

}  // namespace gabion::sync
