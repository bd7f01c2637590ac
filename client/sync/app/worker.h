// Worker is the thread of one synced folder. It opens the folder's ports, steps the engine, and opens them again after a final
// error. When its settings change, it is replaced, unless it has itself followed a rename on the server. Thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <thread>
#include <vector>

#include "client/sync/app/control.h"
#include "client/sync/app/report.h"
#include "client/sync/engine/engine.h"
#include "client/sync/platform/waker.h"
#include "client/sync/remote/traffic.h"
#include "common/rng.h"

namespace gabion::sync::app {

// What all folders share. It must outlive them.
struct Surroundings {
  const Profile& profile;
  const Clock& clock;
  Rng& rng;
  remote::Traffic& traffic;
  Siblings& siblings;
  bool is_daemon = false;        // otherwise requests are answered, but nothing is synced
  std::function<void()> wake{};  // called from any thread when a report has changed
  bool mounts = false;           // on-demand folders
};

class Worker {
 public:
  using Action = std::function<Response(Engine&, mount::OnDemand*)>;  // null for a plain folder

  // The folder's thread opens an on-demand folder into `on_demand`, and leaves it there for the next worker.
  Worker(const Surroundings& surroundings, const Settings& settings, FolderSettings folder,
         std::unique_ptr<mount::OnDemand>& on_demand);
  // Interrupts requests and transfers, and waits for the thread.
  ~Worker();

  FolderSettings folder() const;
  bool fits(const Settings& settings, const FolderSettings& folder) const;
  // Begins what the destructor does.
  void stop();

  // Runs `action` on the folder's thread. When `reply` is called, report() shows the effect.
  void post(Action action, Reply reply);
  // At most a second old. The remaining bytes do not include the part of a file that is already transferred.
  Report report() const;

 private:
  struct OpenFolder;
  struct Task {
    Action action;
    Reply reply;
  };

  void run();
  void keep_open();
  Result<> open();
  Result<> open_on_demand();
  void close();
  Phase phase() const;
  std::uint64_t generation() const;
  // Returns without an error when the worker is stopped.
  Result<> serve();
  Result<> load_rules();
  Result<> follow_renames();
  void do_chores_if_due();
  std::string withheld_path() const;
  Result<> load_withheld();
  void save_withheld();
  void run_tasks(const Result<>& readiness);
  // Returns how soon it must be called again.
  Duration publish_if_due(const Result<>& readiness);
  void publish(const Result<>& readiness);
  void wait_after(const Error& error, Duration delay);
  std::vector<Task> take_tasks();
  bool is_stopping() const;
  std::string database_path() const;

  const Surroundings& surroundings_;
  FolderSettings folder_;  // only the folder's thread changes it, under the mutex
  const Result<remote::Server> server_;
  const std::string device_;
  const bool is_active_;
  const Waker waker_;
  Siblings::Member member_;
  std::unique_ptr<mount::OnDemand>& on_demand_;

  // What the report was made from. These belong to the folder's thread.
  TimePoint published_at_;
  std::uint64_t published_generation_ = 0;
  bool awaits_first_rest_ = true;

  TimePoint chores_at_ = TimePoint::min();  // for the folder's thread

  mutable std::mutex mutex_;
  std::unique_ptr<OpenFolder> open_;  // only the folder's thread changes it
  std::vector<Task> tasks_;
  Report report_;
  remote::DiskInfo disk_;
  bool is_stopping_ = false;
  std::thread thread_;
};

}  // namespace gabion::sync::app
