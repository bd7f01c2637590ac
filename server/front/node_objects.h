// NodeObjects assembles the object layer, on which every dialect works, with its companions. What it is given outlives it.
#pragma once

#include <boost/asio/thread_pool.hpp>

#include "common/crypto/hash_relay.h"
#include "common/crypto/md5_lanes.h"
#include "gateway/iam_api/call.h"
#include "gateway/moves/mover.h"
#include "gateway/objects/change_watcher.h"
#include "gateway/s3/s3_handler.h"
#include "server/admin/traffic/trace_api.h"
#include "server/front/node_webdav.h"
#include "server/jobs/node_reports.h"
#include "server/storage/storage.h"

namespace gabion::serve {

class NodeObjects {
 public:
  NodeObjects(Storage& storage, IoThreads& threads, gateway::iam::api::Sessions& sessions,
              const gateway::iam::api::Backend& people);
  // For a gateway.
  void add_to(Services& services, const Executor& executor);

  gateway::s3::Options& options() { return options_; }
  gateway::objects::Layer& layer() { return *layer_; }
  gateway::webdav::Locks& locks() { return locks_; }
  gateway::moves::Mover& mover() { return *mover_; }
  // Tells whether a host is that of a bucket or a website.
  std::function<bool(std::string_view host)> names_bucket() const;

 private:
  void start_hashing(IoThreads& threads);

  gateway::s3::Options options_;
  std::optional<asio::thread_pool> hashing_;
  std::optional<gateway::s3::HashThreads> hash_threads_;
  std::vector<std::unique_ptr<gateway::s3::Md5Lanes>> lanes_;
  NodeReports reports_;
  gateway::objects::ChangeWatcher watcher_;
  TraceApi trace_api_;
  const std::unique_ptr<gateway::webdav::LockPages> lock_pages_;
  gateway::webdav::Locks locks_;
  std::optional<gateway::objects::Layer> layer_;
  std::optional<gateway::moves::Mover> mover_;
};

}  // namespace gabion::serve
