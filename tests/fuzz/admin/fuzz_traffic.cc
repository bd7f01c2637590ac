// Any text as a node's metrics, and as another node's traffic report, gives figures that can be written as JSON.
#include <cmath>
#include <cstdint>
#include <string_view>

#include "common/check.h"
#include "server/admin/traffic/traffic_api.h"

namespace gabion::test {
namespace {

void check_figures(const serve::TrafficFigures& figures) {
  for (const double value : figures.values) GABION_CHECK(std::isfinite(value) && value >= 0, "a figure is a finite count");
  const double median = figures.latency_quantile(0.5).value_or(0);
  GABION_CHECK(std::isfinite(median) && median >= 0, "a latency is finite");
}

}  // namespace
}  // namespace gabion::test

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  gabion::test::check_figures(gabion::serve::traffic_totals(text));
  const gabion::serve::TrafficSteps steps{0, 1, 120};
  for (const auto& [step, figures] : gabion::serve::read_traffic_rates(text, steps).value_or(gabion::serve::TrafficRates())) {
    GABION_CHECK(step < steps.count, "only the steps that were asked for are read");
    gabion::test::check_figures(figures);
  }
  return 0;
}
