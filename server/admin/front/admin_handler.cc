#include "server/admin/front/admin_handler.h"

#include <string_view>

#include "gateway/http/forwarded.h"
#include "server/admin/front/admin_front.h"

namespace gabion::serve {

task<void> AdminHandler::handle(gateway::http::Exchange& exchange) {
  const auto& head = exchange.head();
  const std::string_view path = head.path();
  if (AdminFront::serves(path)) co_return co_await api_.handle(exchange);
  if (path == "/metrics/tenants" && head.method == "GET" && tenant_metrics_ != nullptr) {
    co_return co_await tenant_metrics_->handle(exchange);
  }
  if (const auto probe = gateway::http::find_probe(head)) {
    co_return co_await gateway::http::answer_probe(exchange, *probe, health_, true);
  }
  int status = 200;
  std::string body;
  if (head.method != "GET" && head.method != "HEAD") {
    status = 405;
    exchange.set_header("Allow", "GET, HEAD");
  } else if (path == "/metrics" && local_metrics_ && !gateway::http::is_local(head)) {
    status = 403;
    body = "only this machine may read the metrics; see the setting admin.metrics\n";
  } else if (path == "/metrics") {
    body = metrics_.render();
  } else {
    status = 404;
    body = "not found: this port has /console, /metrics, /health/live and /health/ready\n";
  }
  exchange.set_header("Content-Type", path == "/metrics" ? "text/plain; version=0.0.4; charset=utf-8" : "text/plain");
  auto sent = co_await exchange.respond(status, std::move(body));
  (void)sent;  // the peer went away: nothing is left to do
}

}  // namespace gabion::serve
