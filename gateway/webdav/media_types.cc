#include "gateway/webdav/media_types.h"

#include <algorithm>

#include "common/text.h"
#include "gateway/http/content_types.h"

namespace gabion::gateway::webdav {
namespace {

// These say nothing about any file.
constexpr std::string_view kEmptyLabels[] = {
    "application/octet-stream", "binary/octet-stream",    "application/binary",
    "application/unknown",      "application/x-download", "application/force-download",
    "multipart/form-data",      "content/unknown",        "application/x-www-form-urlencoded"};
// These are true of some files, but are also the defaults of HTTP libraries, or name only a format's container.
constexpr std::string_view kWeakLabels[] = {"text/plain", "text/xml", "application/xml", "application/json", "application/zip"};

}  // namespace

std::string choose_media_type(std::string_view path, std::string_view label, std::string_view former) {
  const std::string essence = to_lower(trim(label.substr(0, label.find(';'))));
  const std::string_view by_name = http::guess_content_type(path);
  const bool name_tells = by_name != http::kUnknownContentType;
  const bool is_type = essence.find('/') != std::string::npos && essence.find('*') == std::string::npos;
  if (!is_type || std::ranges::count(kEmptyLabels, essence) != 0) {
    return std::string(name_tells || former.empty() ? by_name : former);
  }
  const bool agrees = essence == by_name || (essence == "text/xml" && by_name == "application/xml");
  return std::string(name_tells && !agrees && std::ranges::count(kWeakLabels, essence) != 0 ? by_name : label);
}

}  // namespace gabion::gateway::webdav
