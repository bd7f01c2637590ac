#include "server/jobs/node_reports.h"

#include <fmt/format.h>

#include "common/async.h"
#include "common/log.h"

namespace gabion::serve {
namespace {

constexpr int kReportsNiceness = 10;
constexpr WallMicros kReportsSecond = 1'000'000;

gateway::reports::LogCarrier::CarrierOptions carrier_options(const Config& config, NodeId self) {
  gateway::reports::LogCarrier::CarrierOptions out;
  out.node = static_cast<std::uint32_t>(self);
  out.region = config.region;
  out.period = config.access_logs_interval_seconds * kReportsSecond;
  return out;
}

gateway::reports::Inventories::InventoriesOptions inventories_options(const NodeReports::ReportsNeeds& needs) {
  gateway::reports::Inventories::InventoriesOptions out;
  out.node = static_cast<std::uint32_t>(needs.self);
  out.day = needs.config.lifecycle_day_seconds * kReportsSecond;
  out.version_ids = needs.version_ids;
  return out;
}

}  // namespace

NodeReports::NodeReports(const ReportsNeeds& needs, gateway::reports::Deliver deliver)
    : access_log_(needs.config.access_logs_interval_seconds * kReportsSecond),
      books_(needs.metadata, needs.data, "$reports"),
      keeper_(access_log_, books_, needs.metadata, needs.clock,
              fmt::format("{}-{:016x}", to_string(needs.self), needs.rng.next())),
      carrier_(books_, needs.metadata, needs.clock, deliver, carrier_options(needs.config, needs.self)),
      inventories_(needs.metadata, needs.clock, needs.rng, std::move(deliver), inventories_options(needs)),
      thread_("reports", kReportsNiceness) {
  auto buffer = CrashBuffer::open(fmt::format("gabion-access1-{}-{}", needs.cluster.to_hex(), to_string(needs.self)));
  if (!buffer) LOG(warn, "reports", "a crash would lose the last seconds of access logs", field("error", buffer.error().message));
  if (buffer) access_log_.keep_in(*std::move(buffer));
}

void NodeReports::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_access_log_lost_total", "Requests dropped from access logs because the write queue was full.", "",
               access_log_.lost());
  carrier_.add_to(registry);
  inventories_.add_to(registry);
}

void NodeReports::add_to(Services& services) {
  services.add(Phase::front, thread_.executor(), keeper_);
  services.add(Phase::front, thread_.executor(), carrier_);
  services.add(Phase::front, thread_.executor(), inventories_);
}

}  // namespace gabion::serve
