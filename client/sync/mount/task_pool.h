// TaskPool runs tasks that block, each on a thread of its own up to a limit. Thread-safe.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

namespace gabion::sync::mount {

class TaskPool {
 public:
  explicit TaskPool(std::size_t threads_max) : threads_max_(threads_max) {}
  // Waits for all tasks. None may be added meanwhile.
  ~TaskPool();
  void run(std::function<void()> task);

 private:
  void serve();

  const std::size_t threads_max_;
  std::mutex mutex_;
  std::condition_variable has_task_;
  std::deque<std::function<void()>> tasks_;
  std::vector<std::thread> threads_;
  std::size_t idle_ = 0;
  bool is_ending_ = false;
};

}  // namespace gabion::sync::mount
