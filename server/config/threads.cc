#include "server/config/threads.h"

#include <pthread.h>
#include <sched.h>
#include <sys/resource.h>

#include <algorithm>
#include <ctime>

namespace gabion::serve {

unsigned usable_processors() {
  cpu_set_t usable;
  if (::sched_getaffinity(0, sizeof usable, &usable) == 0) return static_cast<unsigned>(CPU_COUNT(&usable));
  return std::max(1u, std::thread::hardware_concurrency());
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
