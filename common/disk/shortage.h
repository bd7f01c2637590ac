// A shortage is EMFILE, ENFILE or ENOMEM from the kernel. It says nothing about the drive that was addressed, so file system
// calls wait and retry until it ends instead of returning an error that would fail the drive. Never retry an fsync this way:
// after any failed fsync the kernel may have dropped the data.
//
// Descriptors and kernel memory belong to the process, so the statistics are process-wide. Thread-safe; waiting blocks the
// thread.
#pragma once

#include <cerrno>
#include <cstdint>
#include <optional>
#include <string>
#include <system_error>

#include "common/clock.h"

namespace gabion {

inline constexpr int kShortageErrors[] = {EMFILE, ENFILE, ENOMEM};

bool is_shortage(int error_number);

// The wait of one call, from its first failure until this object is destroyed.
class ShortageWait {
 public:
  ShortageWait() = default;
  ShortageWait(const ShortageWait&) = delete;
  ShortageWait& operator=(const ShortageWait&) = delete;
  ~ShortageWait();

  // If `error_number` is a shortage, sleeps briefly and returns true: the caller tries again.
  bool should_retry(int error_number);

 private:
  std::optional<TimePoint> since_;
};

// Runs a system call that returns a negative value and sets errno on failure. Retries after EINTR and during a shortage.
template <class Call>
auto retry_syscall(Call call) {
  for (ShortageWait wait;;) {
    const auto result = call();
    if (result >= 0 || (errno != EINTR && !wait.should_retry(errno))) return result;
  }
}

// std::filesystem::remove_all, which needs a descriptor for each directory level, retried during a shortage.
void remove_tree(const std::string& path, std::error_code& error);

// The number of retries since the process started.
std::uint64_t shortage_retries();
// How long the oldest waiting call has waited; zero if no call is waiting.
Duration shortage_duration();

}  // namespace gabion
