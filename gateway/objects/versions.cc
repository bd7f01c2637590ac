#include "gateway/objects/versions.h"

#include "common/encoding.h"

namespace gabion::gateway::objects {

std::string version_text(const OpaqueIds& ids, std::string_view id) { return id.empty() ? "null" : ids.text(id); }

std::optional<std::string> parse_version_text(const OpaqueIds& ids, std::string_view text) {
  return text == "null" ? std::string() : ids.parse(text);
}

std::string etag_text(std::string_view md5, std::uint32_t parts) {
  std::string out = hex_encode(as_bytes(md5));
  if (parts > 0) out.append("-").append(std::to_string(parts));
  return out;
}

}  // namespace gabion::gateway::objects
