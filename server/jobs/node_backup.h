// NodeBackup is a node's part in backups: the admin API, and the backups that it runs, on a thread that gives way to clients.
// Everything handed in outlives it.
#pragma once

#include <boost/asio/thread_pool.hpp>
#include <map>
#include <mutex>

#include "maintenance/backup/supervisor.h"
#include "server/admin/backup/backups_api.h"
#include "server/config/config.h"
#include "server/config/threads.h"
#include "server/process/services.h"

namespace gabion::serve {

class Storage;

class NodeBackup {
 public:
  NodeBackup(const Config& config, Storage& storage, remotes::Remotes& remotes, Clock& clock, Rng& rng,
             MetricsRegistry& registry);

  backup::Backups& backups() { return backups_; }
  Executor blocking() { return blocking_.get_executor(); }
  void add_to(Services& services);

 private:
  Executor threads_of(const std::string& directory);

  gateway::data::Pace& pace_;
  asio::thread_pool blocking_;
  std::mutex mutex_;
  std::map<std::string, asio::thread_pool> directories_;  // guarded by mutex_
  backup::Backups backups_;
  Counter versions_, bytes_;
  backup::Supervisor supervisor_;
  BackupsApi api_;
  IoThread thread_;
};

}  // namespace gabion::serve
