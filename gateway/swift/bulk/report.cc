#include "gateway/swift/bulk/report.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "common/characters.h"
#include "common/encoding.h"
#include "common/markup.h"
#include "common/text.h"
#include "gateway/swift/web/responder.h"

namespace gabion::gateway::swift::front {
namespace {

constexpr std::size_t kReportedNameMax = 256 + 1024 + 2;

std::string json_report(const Report& report) {
  boost::json::object out;
  for (const auto& [name, count] : report.counts) out[name] = count;
  for (const auto& [name, text] : report.details) out[name] = text;
  out["Response Body"] = report.message;
  out["Response Status"] = status_line(report.status);
  boost::json::array& errors = out["Errors"].emplace_array();
  for (const auto& [name, problem] : report.failures) errors.push_back(boost::json::array{name, problem});
  return boost::json::serialize(out);
}

std::string xml_report(const Report& report) {
  std::string out = fmt::format("<{}>\n", report.root);
  const auto add = [&](std::string_view name, const auto& value) {
    std::string element = to_lower(name);
    std::ranges::replace(element, ' ', '_');
    out += fmt::format("<{0}>{1}</{0}>\n", element, value);
  };
  for (const auto& [name, count] : report.counts) add(name, count);
  for (const auto& [name, text] : report.details) add(name, escape_markup(xml_characters(text)));
  out += fmt::format("<response_body>{}</response_body>\n<response_status>{}</response_status>\n<errors>\n",
                     escape_markup(xml_characters(report.message)), status_line(report.status));
  for (const auto& [name, problem] : report.failures) {
    out += fmt::format("<object><name>{}</name><status>{}</status></object>\n", name, problem);
  }
  return out + fmt::format("</errors>\n</{}>\n", report.root);
}

}  // namespace

void Report::add_failure(std::string_view name, int item_status) { add_failure(name, item_status, status_line(item_status)); }

void Report::add_failure(std::string_view name, int item_status, std::string problem) {
  failures.emplace_back(percent_encode(name.substr(0, kReportedNameMax), Slash::keep), std::move(problem));
  if (status != 502) status = item_status >= 500 ? 502 : 400;
}

std::size_t Report::memory() const {
  std::size_t bytes = 0;
  for (const auto& failure : failures) bytes += 2 * (sizeof(failure) + failure.first.size() + failure.second.size());
  return bytes;
}

std::string Report::render(std::string_view type) const {
  if (type.ends_with("/json")) return json_report(*this);
  if (type.ends_with("/xml")) return xml_report(*this);
  std::string out;
  for (const auto& [name, count] : counts) out += fmt::format("{}: {}\n", name, count);
  for (const auto& [name, text] : details) out += fmt::format("{}: {}\n", name, text);
  out += fmt::format("Response Body: {}\nResponse Status: {}\nErrors:\n", message, status_line(status));
  for (const auto& [name, problem] : failures) out += fmt::format("{}, {}\n", name, problem);
  return out;
}

}  // namespace gabion::gateway::swift::front
