// Front composes all of a node above its Storage: the dialects, the web application, the jobs that use the object layer, and the
// ports. It adds what runs to the node's services. What it is given outlives it.
#pragma once

#include "gateway/console/one_address.h"
#include "gateway/http/response_budget.h"
#include "gateway/iam_api/query_api.h"
#include "gateway/ldap/service.h"
#include "server/admin/front/admin_front.h"
#include "server/admin/front/admin_handler.h"
#include "server/admin/front/tenant_metrics.h"
#include "server/edges/edge_store.h"
#include "server/front/body_memory.h"
#include "server/front/client_apis.h"
#include "server/front/cluster_probes.h"
#include "server/front/node_console.h"
#include "server/front/served_port.h"
#include "server/jobs/jobs.h"
#include "server/jobs/node_notices.h"
#include "server/tls/certificates.h"

namespace gabion::serve {

class Front {
 public:
  Front(Storage& storage, Services& services, IoThreads& threads, gateway::console::Bundle bundle, OutageAlarm& outage);
  Result<void> open(const Certificates& certificates);

  void set_serving(bool serving) { serving_ = serving; }
  std::uint16_t port() const { return s3_port_.number(); }  // 0: this node is no gateway
  std::uint16_t admin_port() const { return admin_port_.number(); }
  std::uint16_t web_port() const { return web_port_.number(); }  // 0: there is none

 private:
  void add_jobs(OutageAlarm& outage);
  void add_admin_parts();
  Result<void> open_console();
  void add_ports(const Certificates& certificates);
  ServedPort::Needs port_needs();
  const char* failure() const;  // why /health/live fails, or nullptr

  Storage& storage_;
  Services& services_;
  IoThreads& threads_;
  const gateway::console::Bundle bundle_;
  const Config& config_ = storage_.config();
  std::atomic<bool> serving_{false};
  BodyMemory body_memory_;
  gateway::http::ResponseBudget responses_;
  std::unique_ptr<gateway::audit::Refusals> refusals_;  // nullptr: there is no audit log

  gateway::iam::api::Sessions sessions_;
  gateway::iam::api::NetworkFetch web_;
  gateway::iam::api::IdentityProviders providers_;
  gateway::ldap::Service ldap_;
  Mailbox mailbox_;
  const gateway::iam::api::Backend people_;
  EdgeStore edges_;
  NodeObjects objects_;

  NodeNotices* notices_ = nullptr;
  backup::Backups* backups_ = nullptr;
  ClusterProbes probes_{storage_, storage_.clock()};
  const gateway::http::Health health_{[this] { return serving_ && storage_.ready(); }, [this] { return failure(); },
                                      std::bind_front(&ClusterProbes::passes, &probes_)};
  std::optional<NodeLinks> links_;
  gateway::s3::S3Metrics s3_metrics_;
  std::optional<gateway::s3::S3Handler> s3_;
  std::optional<gateway::s3::Replays> replays_;
  std::optional<gateway::iam::api::QueryApi> iam_, admin_iam_;
  ClientApis client_apis_;  // empty on a node that is no gateway
  TenantMetrics tenant_metrics_{{storage_.metadata(), storage_.tenancy().directory(), storage_.tenancy().meter(),
                                 storage_.clock(), storage_.reports_executor()}};
  AdminHandler admin_;
  AdminFront console_admin_;  // unlike that of the admin port it knows sessions, and only the console reaches it
  std::unique_ptr<NodeConsole> console_;
  ServedPort s3_port_{port_needs(), HttpPort::s3, config_.listen};
  ServedPort admin_port_{port_needs(), HttpPort::admin, config_.admin_listen};
  ServedPort web_port_{port_needs(), HttpPort::web, config_.web_listen};
  ServedPort redirect_port_{port_needs(), HttpPort::redirect, config_.tls_redirect_listen};
};

}  // namespace gabion::serve
