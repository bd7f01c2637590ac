// clockshift is preloaded into a program to shift its wall clock by CLOCK_SHIFT seconds, the monotonic clock left alone. It
// reads the shift anew each time from the eight bytes of CLOCK_SHIFT_FILE instead, if that is set. It
// asks the kernel directly and allocates nothing, so that it works below any allocator.
// With CLOCK_SHIFT_STEADY the monotonic clock moves too, so that time seems to have passed.
#include <fcntl.h>
#include <pthread.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <unistd.h>

#include <cstdlib>
#include <ctime>

namespace {

const volatile time_t* shared_shift = nullptr;
bool shifts_steady = false;

__attribute__((constructor)) void map_shift() {
  const char* path = std::getenv("CLOCK_SHIFT_FILE");
  if (path == nullptr) return;
  const int file = open(path, O_RDONLY | O_CLOEXEC);
  void* mapped = mmap(nullptr, sizeof(time_t), PROT_READ, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) std::abort();
  close(file);
  shifts_steady = std::getenv("CLOCK_SHIFT_STEADY") != nullptr;
  shared_shift = static_cast<const volatile time_t*>(mapped);
}

time_t shift() {
  if (shared_shift != nullptr) return *shared_shift;
  const char* text = environ == nullptr ? nullptr : std::getenv("CLOCK_SHIFT");
  return text == nullptr ? 0 : std::strtol(text, nullptr, 10);
}

bool is_wall(clockid_t clock) { return clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE; }

}  // namespace

extern "C" int clock_gettime(clockid_t clock, timespec* out) noexcept {
  const long rc = syscall(SYS_clock_gettime, clock, out);
  if (rc == 0 && (is_wall(clock) || (shifts_steady && clock == CLOCK_MONOTONIC))) out->tv_sec += shift();
  return static_cast<int>(rc);
}

extern "C" int gettimeofday(timeval* out, void*) noexcept {
  timespec now{};
  const int rc = clock_gettime(CLOCK_REALTIME, &now);
  *out = {now.tv_sec, now.tv_nsec / 1000};
  return rc;
}

extern "C" time_t time(time_t* out) noexcept {
  timespec now{};
  clock_gettime(CLOCK_REALTIME, &now);
  if (out != nullptr) *out = now.tv_sec;
  return now.tv_sec;
}

// A deadline by the shifted clock is shifted back, or RocksDB's timers would spin or oversleep. A condition variable does not
// tell which clock it uses, but only the wall clock is beyond a billion seconds.
extern "C" int pthread_cond_timedwait(pthread_cond_t* condition, pthread_mutex_t* mutex, const timespec* deadline) {
  if (deadline->tv_sec < 1'000'000'000) return pthread_cond_clockwait(condition, mutex, CLOCK_MONOTONIC, deadline);
  const timespec real{deadline->tv_sec - shift(), deadline->tv_nsec};
  return pthread_cond_clockwait(condition, mutex, CLOCK_REALTIME, &real);
}
