#include "gateway/swift/bulk/report.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/swift/web/markup.h"
#include "gateway/swift/web/responder.h"

namespace gabion::gateway::swift::front {
namespace {

constexpr std::size_t kReportedNameMax = 256 + 1024 + 2;

std::string json_report(const Report& report) {
  boost::json::object out;
  for (const auto& [name, count] : report.counts) out[name] = count;
  out["Response Body"] = report.message;
  out["Response Status"] = status_line(report.status);
  boost::json::array& errors = out["Errors"].emplace_array();
  for (const auto& [name, status] : report.failures) errors.push_back(boost::json::array{name, status_line(status)});
  return boost::json::serialize(out);
}

std::string xml_report(const Report& report) {
  std::string out = fmt::format("<{}>\n", report.root);
  for (const auto& [name, count] : report.counts) {
    std::string element = to_lower(name);
    std::ranges::replace(element, ' ', '_');
    out += fmt::format("<{0}>{1}</{0}>\n", element, count);
  }
  out += fmt::format("<response_body>{}</response_body>\n<response_status>{}</response_status>\n<errors>\n",
                     escape_markup(report.message), status_line(report.status));
  for (const auto& [name, status] : report.failures) {
    out += fmt::format("<object><name>{}</name><status>{}</status></object>\n", name, status_line(status));
  }
  return out + fmt::format("</errors>\n</{}>\n", report.root);
}

}  // namespace

void Report::add_failure(std::string_view name, int item_status) {
  failures.emplace_back(percent_encode(name.substr(0, kReportedNameMax), Slash::keep), item_status);
  if (status != 502) status = item_status >= 500 ? 502 : 400;
}

std::string Report::render(std::string_view type) const {
  if (type.ends_with("/json")) return json_report(*this);
  if (type.ends_with("/xml")) return xml_report(*this);
  std::string out;
  for (const auto& [name, count] : counts) out += fmt::format("{}: {}\n", name, count);
  out += fmt::format("Response Body: {}\nResponse Status: {}\nErrors:\n", message, status_line(status));
  for (const auto& [name, item_status] : failures) out += fmt::format("{}, {}\n", name, status_line(item_status));
  return out;
}

}  // namespace gabion::gateway::swift::front
