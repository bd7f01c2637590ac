#include "common/disk/shortage.h"

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <mutex>
#include <set>
#include <thread>

#include "common/log.h"

namespace gabion {
namespace {

constexpr Duration kShortagePause = std::chrono::milliseconds(20);
constexpr Duration kShortageLogInterval = std::chrono::seconds(10);

// This code runs below the Disk interface, on the real file system only, so it uses real time.
struct ShortageState {
  RealClock clock;
  std::mutex mutex;
  std::multiset<TimePoint> waiting_since;
  std::uint64_t retries = 0;
  TimePoint next_log = TimePoint::min();
};

// Never destroyed, because a waiting thread may outlive main().
ShortageState& shortage_state() {
  static auto& state = *new ShortageState();
  return state;
}

}  // namespace

bool is_shortage(int error_number) { return std::ranges::count(kShortageErrors, error_number) != 0; }

ShortageWait::~ShortageWait() {
  if (!since_) return;
  const int error_number = errno;  // the result of the last attempt, which the caller still reads
  ShortageState& state = shortage_state();
  const std::lock_guard lock(state.mutex);
  state.waiting_since.erase(state.waiting_since.find(*since_));
  errno = error_number;
}

bool ShortageWait::should_retry(int error_number) {
  if (!is_shortage(error_number)) return false;
  ShortageState& state = shortage_state();
  const TimePoint now = state.clock.now();
  bool log_due = false;
  {
    const std::lock_guard lock(state.mutex);
    if (!since_) since_ = *state.waiting_since.insert(now);
    ++state.retries;
    log_due = now >= state.next_log;
    if (log_due) state.next_log = now + kShortageLogInterval;
  }
  if (log_due) {
    LOG(warn, "disk", "out of file descriptors or kernel memory; disk operations wait and retry",
        field("error", std::strerror(error_number)));
  }
  std::this_thread::sleep_for(kShortagePause);
  return true;
}

void remove_tree(const std::string& path, std::error_code& error) {
  ShortageWait wait;
  do {
    std::filesystem::remove_all(path, error);
  } while (wait.should_retry(error.value()));
}

std::uint64_t shortage_retries() {
  ShortageState& state = shortage_state();
  const std::lock_guard lock(state.mutex);
  return state.retries;
}

Duration shortage_duration() {
  ShortageState& state = shortage_state();
  const std::lock_guard lock(state.mutex);
  return state.waiting_since.empty() ? Duration::zero() : state.clock.now() - *state.waiting_since.begin();
}

}  // namespace gabion
