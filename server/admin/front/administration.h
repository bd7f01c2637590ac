// Administration is all that a node has for operators: the admin API over HTTP, for the root user, and over RPC, for the other
// nodes. Thread-safe; everything in the options outlives it.
#pragma once

#include <optional>

#include "server/admin/accounts/accounts_api.h"
#include "server/admin/front/admin_front.h"
#include "server/admin/admin_rpc.h"
#include "server/admin/cluster/cluster_control.h"
#include "server/admin/disks/disks_api.h"
#include "server/admin/keys/keys_api.h"
#include "server/admin/traffic/traffic_api.h"
#include "server/admin/cluster/upgrade_api.h"
#include "server/admin/accounts/usage_api.h"

namespace gabion::serve {

class Administration final : public rpc::Handler {
 public:
  struct Options {
    ClusterControlOptions control;  // but for `ask`; `parts` is required
    rpc::Peers* peers = nullptr;
    gateway::iam::Directory* directory = nullptr;
    gateway::iam::Accounts* accounts = nullptr;
    gateway::limits::Limiter* limiter = nullptr;
    KeysApiOptions keys;
    std::string region;
    gateway::audit::Trail* audit = nullptr;  // nullptr: there is none
    UsageApi::FindBooks books;
    std::optional<gateway::billing::Prices> prices;
    Executor reports;  // for usage reports, bills and long lists
  };
  explicit Administration(Options options);

  // Adds the routes of disks, before the first request. All must outlive the requests.
  void serve_disks(const gateway::objects::Layer& layer, const gateway::links::Links& links,
                   const gateway::iam::api::Backend& people);

  // Sends a request to another node, which answers it itself.
  const AskNode& ask_node() const { return ask_; }
  ClusterControl& control() { return control_; }
  const UsageApi& usage() const { return usage_; }
  TrafficApi& traffic() { return traffic_; }
  AdminAnswers& api() { return api_; }
  gateway::http::Handler& http() { return front_; }
  // Method::admin.
  task<Result<rpc::Reply>> handle(Context ctx, rpc::Peer peer, rpc::Method method, std::string header, Bytes payload) override;

 private:
  static ClusterControlOptions with_ask(ClusterControlOptions options, AskNode ask);
  static AskNode ask_through(rpc::Peers* peers, Clock* clock);

  const AskNode ask_;
  NodeClusterControl control_;
  AccountsApi accounts_;
  UsageApi usage_;
  KeysApi keys_;
  UpgradeApi upgrade_;
  TrafficApi traffic_;
  DisksApi::Parts disk_parts_;
  std::optional<DisksApi> disks_;
  AdminParts& parts_;
  AdminApi api_;
  AdminFront front_;
};

}  // namespace gabion::serve
