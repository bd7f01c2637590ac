// ClientApis assembles the dialects that share a gateway's S3 port. The router offers a request to each in turn, and gives the
// rest to IAM and S3. What it is given outlives it.
#pragma once

#include "gateway/console/content.h"
#include "gateway/console/files.h"
#include "gateway/disk/disk_handler.h"
#include "gateway/favorites/store.h"
#include "server/front/node_links.h"
#include "server/front/node_objects.h"
#include "server/front/node_swift.h"
#include "server/minio/admin_dialect.h"
#include "server/minio/metrics_route.h"

namespace gabion::serve {

class ClientApis {
 public:
  struct Needs {
    Storage& storage;
    NodeObjects& objects;
    NodeLinks& links;
    gateway::iam::api::Sessions& sessions;
    const gateway::iam::api::Backend& people;
    gateway::http::Handler& iam_and_s3;
    gateway::console::Bundle bundle;
    std::function<bool()> ready;
  };
  explicit ClientApis(Needs needs) : needs_(std::move(needs)) {}
  Result<void> open();
  void add_to(Services& services, const Executor& executor);

  gateway::console::ContentFront& content() { return *content_; }  // in front of the router
  gateway::disk::DiskHandler* disk_api() { return disk_api_ ? &*disk_api_ : nullptr; }

 private:
  void add_disks();

  const Needs needs_;
  Storage& storage_ = needs_.storage;
  const Config& config_ = storage_.config();
  std::unique_ptr<NodeSwift> swift_;
  gateway::usage::Books approvals_{storage_.metadata(), storage_.data(), "$approvals"};
  gateway::favorites::Store favorites_{storage_.metadata(), storage_.data(), storage_.clock(), storage_.rng()};
  std::optional<gateway::disk::DiskHandler> disk_api_;
  std::optional<mc::AdminDialect> mc_admin_;
  std::optional<mc::MetricsRoute> mc_metrics_;
  std::optional<NodeWebDav> webdav_;
  std::optional<gateway::console::LinkAssets> link_assets_;
  gateway::http::Router router_{needs_.iam_and_s3};
  std::optional<gateway::console::ContentFront> content_;
};

}  // namespace gabion::serve
