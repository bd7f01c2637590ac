#include "server/config/threads.h"

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>

#include <algorithm>
#include <ctime>

#include "server/config/cgroup.h"

namespace gabion::serve {

unsigned usable_processors() {
  cpu_set_t usable;
  const bool has_affinity = ::sched_getaffinity(0, sizeof usable, &usable) == 0;
  const unsigned count = has_affinity ? static_cast<unsigned>(CPU_COUNT(&usable)) : std::thread::hardware_concurrency();
  return static_cast<unsigned>(std::clamp<std::uint64_t>(count, 1, cgroup_limits().processors.value_or(UINT64_MAX)));
}

std::chrono::nanoseconds processor_time() {
  timespec used{};
  ::clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &used);
  return std::chrono::seconds(used.tv_sec) + std::chrono::nanoseconds(used.tv_nsec);
}

IoThread::IoThread(std::string name, int niceness)
    : work_(asio::make_work_guard(context_)), thread_([this, name = std::move(name), niceness] {
        ::pthread_setname_np(::pthread_self(), name.substr(0, 15).c_str());
        // Of this thread alone, on Linux. Where it cannot be set, the work merely gives way less.
        if (niceness != 0) ::setpriority(PRIO_PROCESS, 0, niceness);
        context_.run();
      }) {}

IoThread::~IoThread() {
  work_.reset();
  context_.stop();
  thread_.join();
}

}  // namespace gabion::serve
