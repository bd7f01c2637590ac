#include "server/startup/early_ports.h"

#include "common/async.h"
#include "common/log.h"
#include "gateway/http/parsed_body.h"
#include "server/cluster/joining.h"
#include "server/config/addresses.h"

namespace gabion::serve {

std::optional<gateway::iam::Credential> EarlyPorts::RootAlone::find(std::string_view access_key,
                                                                    std::string_view session_token) const {
  if (access_key != root_.access_key || !session_token.empty()) return std::nullopt;
  return gateway::iam::Credential{root_.access_key, root_.secret_key,
                                  gateway::iam::root_of(std::string(gateway::iam::kDefaultTenant))};
}

task<void> EarlyPorts::UnsignedFront::handle(gateway::http::Exchange& exchange) {
  auto body = co_await gateway::http::read_parsed_body(exchange, gateway::http::kUncountedBodyBytes);
  AdminAnswer answer = body ? AdminAnswer() : admin_error(body.error());
  if (body) {
    AdminRequest request;
    request.method = exchange.head().method;
    request.path = exchange.head().path();
    request.body = *std::move(body);
    answer = co_await api_.answer(exchange.context(), std::move(request));
  }
  exchange.set_header("Content-Type", "application/json");
  (void)co_await exchange.respond(answer.status, std::move(answer.body));  // the peer went away: nothing is left to do
}

EarlyPorts::EarlyPorts(const Options& options, const RootCredentials& root, AdminAnswers& api, gateway::http::Handler* s3)
    : options_(options),
      credentials_(root),
      front_(api, credentials_, options.config.region, options.clock),
      unsigned_front_(api),
      admin_(options.metrics, options.config.admin_metrics == "local", {[] { return false; }},
             root.access_key.empty() ? static_cast<gateway::http::Handler&>(unsigned_front_) : front_),
      opened_(open(s3)) {}

EarlyPorts::~EarlyPorts() {
  for (const auto& server : servers_) block_on(options_.executors.front(), server->stop(std::chrono::seconds(1)));
}

Result<void> EarlyPorts::open(gateway::http::Handler* s3) {
  const Config& config = options_.config;
  if (s3 != nullptr && describe_node(config).gateway()) TRY_OK(listen(HttpPort::s3, config.listen, *s3));
  TRY(const std::uint16_t port, listen(HttpPort::admin, config.admin_listen, admin_));
  note_.emplace(config, port);
  port_note_.emplace(config, port, options_.tls, options_.clock);
  return {};
}

Result<std::uint16_t> EarlyPorts::listen(HttpPort port, const std::string& at, gateway::http::Handler& handler) {
  TRY(const net::ListenAddress address, listen_address(at));
  auto server = std::make_unique<gateway::http::HttpServer>(options_.executors, options_.clock, options_.rng, handler,
                                                            http_options(options_.config, port, address, options_.tls), metrics_);
  TRY(const std::uint16_t number, server->start());
  servers_.push_back(std::move(server));
  return number;
}

void QuorumWait::explain(const RootCredentials& root, std::string reason) {
  {
    const std::lock_guard lock(mutex_);
    reason_ = std::move(reason);
  }
  if (ports_) return;
  const Result<void>& opened = ports_.emplace(options_, root, static_cast<AdminAnswers&>(*this), nullptr).opened();
  if (!opened) LOG(warn, "serve", "cannot open the admin port", field("error", opened.error().message));
}

task<AdminAnswer> QuorumWait::answer(Context, AdminRequest) {
  const std::lock_guard lock(mutex_);
  co_return admin_error(Error(Errc::unavailable, reason_));
}

}  // namespace gabion::serve
