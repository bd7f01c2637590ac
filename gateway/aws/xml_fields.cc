#include "gateway/aws/xml_fields.h"

#include <algorithm>
#include <array>

#include "common/encoding.h"

namespace gabion::gateway::s3 {
namespace {

bool contains(XmlNames names, std::string_view name) { return std::find(names.begin(), names.end(), name) != names.end(); }

}  // namespace

S3Error malformed_xml(std::string_view why) {
  return {kMalformedXML, std::string(kMalformedXML.message).append(": ").append(why)};
}

S3Error unexpected_element(const XmlElement& element, const XmlElement& parent) {
  constexpr std::size_t kShownMax = 100;
  return malformed_xml(std::string(element.name().substr(0, kShownMax)).append(" is not supported in ").append(parent.name()));
}

S3Result<XmlFields> fields_of(const XmlElement& element, XmlNames once, XmlNames repeated) {
  XmlFields out;
  for (const XmlElement& child : element.children()) {
    const std::string_view name = child.name();
    if (!contains(repeated, name) && !contains(once, name)) return unexpected_element(child, element);
    if (!contains(repeated, name) && out.contains(name)) return malformed_xml(std::string(name).append(" may appear only once"));
    out.emplace(name, child);
  }
  return out;
}

const XmlElement* find_field(const XmlFields& fields, std::string_view name) {
  const auto found = fields.find(name);
  return found == fields.end() ? nullptr : &found->second;
}

std::string trimmed_text(const XmlElement& element) {
  const std::string text = element.text();
  const auto first = text.find_first_not_of(" \t\r\n");
  if (first == std::string::npos) return {};
  return text.substr(first, text.find_last_not_of(" \t\r\n") - first + 1);
}

std::string new_id(Rng& rng) {
  std::array<std::byte, 16> bytes;
  rng.fill(bytes);
  return hex_encode(bytes);
}

}  // namespace gabion::gateway::s3
