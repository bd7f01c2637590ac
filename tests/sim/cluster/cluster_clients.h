// The clients of a simulated cluster: they write, delete and read at any node, as slowly and unreliably as real ones, and keep
// the ledger. One thread. What they are given outlives them and their tasks.
#pragma once

#include <fmt/format.h>

#include "tests/sim/cluster/cluster_ledger.h"
#include "tests/sim/cluster/cluster_node.h"

namespace gabion::test {

class ClusterClients {
 public:
  // `violation` gets the first broken promise.
  ClusterClients(sim::SimWorld& world, metadata::BucketId bucket, std::optional<std::string>& violation)
      : world_(world), bucket_(bucket), violation_(violation) {}

  task<void> put_once(ClusterNode& at, std::string key);
  task<void> delete_once(ClusterNode& at, std::string key);
  // Reads as slowly as the client is. The etag that was read; nothing when it could not be.
  task<std::optional<std::string>> get_once(ClusterNode& at, std::string key, Duration slowness, bool must_succeed);
  const ClusterLedger& ledger() const { return ledger_; }

 private:
  Rng& rng() { return world_.rng(); }
  task<void> pause(Duration most);
  std::size_t random_size();
  task<Result<std::unique_ptr<gateway::data::Writer>>> open_writer(ClusterNode& at, std::string key, std::string& content);
  template <class... Args>
  void violate(fmt::format_string<Args...> format, Args&&... args) {
    if (!violation_) violation_ = fmt::format(format, std::forward<Args>(args)...);
  }

  sim::SimWorld& world_;
  const metadata::BucketId bucket_;
  std::optional<std::string>& violation_;
  ClusterLedger ledger_;
};

}  // namespace gabion::test
