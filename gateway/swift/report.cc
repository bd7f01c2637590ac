#include "gateway/swift/report.h"

#include <algorithm>

#include "common/text.h"
#include "gateway/swift/formats.h"

namespace gabion::gateway::swift {
namespace {

std::string field_text(const std::variant<std::string, std::uint64_t>& value) {
  const auto* text = std::get_if<std::string>(&value);
  return text ? *text : std::to_string(std::get<std::uint64_t>(value));
}

std::string report_as_text(const Report& report) {
  std::string out;
  for (const auto& [name, value] : report.fields) out.append(name).append(": ").append(field_text(value)).append("\n");
  out.append("Errors:\n");
  for (const auto& [path, problem] : report.errors) out.append(path).append(", ").append(problem).append("\n");
  return out;
}

std::string report_as_json(const Report& report) {
  std::string out = "{";
  for (const auto& [name, value] : report.fields) {
    append_json_string(out, name);
    out.append(": ");
    if (const auto* text = std::get_if<std::string>(&value)) {
      append_json_string(out, *text);
    } else {
      out.append(field_text(value));
    }
    out.append(", ");
  }
  out.append("\"Errors\": [");
  for (const auto& [path, problem] : report.errors) {
    out.append(out.back() == '[' ? "[" : ", [");
    append_json_string(out, path);
    out.append(", ");
    append_json_string(out, problem);
    out.append("]");
  }
  return out.append("]}");
}

std::string report_as_xml(const Report& report, std::string_view root) {
  std::string out = std::string("<").append(root).append(">\n");
  for (const auto& [name, value] : report.fields) {
    std::string tag = to_lower(name);
    std::replace(tag.begin(), tag.end(), ' ', '_');
    out.append("<").append(tag).append(">");
    append_xml_string(out, field_text(value));
    out.append("</").append(tag).append(">\n");
  }
  out.append("<errors>\n");
  for (const auto& [path, problem] : report.errors) {
    out.append("<object><name>");
    append_xml_string(out, path);
    out.append("</name><status>");
    append_xml_string(out, problem);
    out.append("</status></object>\n");
  }
  return out.append("</errors>\n</").append(root).append(">\n");
}

}  // namespace

void Report::set_outcome(int status, std::string body) {
  fields["Response Status"] = status_line(status);
  fields["Response Body"] = std::move(body);
}

std::string Report::render(std::string_view type, std::string_view root) const {
  if (type == kPlainType) return report_as_text(*this);
  return type == kJsonType ? report_as_json(*this) : report_as_xml(*this, root);
}

}  // namespace gabion::gateway::swift
