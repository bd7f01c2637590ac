#include "gateway/http/probes.h"

#include <algorithm>
#include <string>

#include "common/text.h"

namespace gabion::gateway::http {
namespace {

// Empty if the probe passes.
task<std::string> probe_problem(Probe probe, const Health& health, bool gives_reason) {
  if (probe == Probe::live) {
    const char* const failure = health.failure ? health.failure() : nullptr;
    if (failure == nullptr) co_return std::string();
    co_return gives_reason ? std::string("restart needed: ") + failure : "restart needed";
  }
  if (health.ready && !health.ready()) co_return "not ready";
  if (!health.cluster || co_await health.cluster(probe)) co_return std::string();
  if (probe == Probe::ready || probe == Probe::settled) co_return "no other node may stop yet; see: gabion admin status";
  co_return probe == Probe::maintenance ? "not safe to stop; see: gabion admin node ok-to-stop" : "too few drives or nodes";
}

}  // namespace

std::optional<Probe> find_probe(const RequestHead& head) {
  constexpr std::string_view kMinio = "/minio";
  std::string_view path = head.path();
  if (path.starts_with(kMinio)) path.remove_prefix(kMinio.size());
  if (!path.starts_with("/health/") || (head.method != "GET" && head.method != "HEAD")) return std::nullopt;
  if (path == "/health/live") return Probe::live;
  if (path == "/health/ready") return head.query() == "settled=true" ? Probe::settled : Probe::ready;
  if (path != "/health/cluster" && path != "/health/cluster/read") return std::nullopt;
  if (std::ranges::count(split(to_lower(head.query()), '&'), "maintenance=true") != 0) return Probe::maintenance;
  return path.ends_with("/read") ? Probe::reads : Probe::writes;
}

task<void> answer_probe(Exchange& exchange, Probe probe, const Health& health, bool gives_reason) {
  const std::string problem = co_await probe_problem(probe, health, gives_reason);
  const int failed = probe == Probe::maintenance ? 412 : 503;
  std::string body = problem.empty() ? "ok\n" : problem + "\n";
  exchange.set_header("Content-Type", "text/plain");
  exchange.set_header("Cache-Control", "no-store");
  co_await exchange.respond(problem.empty() ? 200 : failed, std::move(body));
}

}  // namespace gabion::gateway::http
