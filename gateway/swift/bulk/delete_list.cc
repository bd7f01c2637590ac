#include "gateway/swift/bulk/delete_list.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "gateway/swift/bulk/bulk.h"

namespace gabion::gateway::swift::front {

Result<std::vector<std::string_view>> split_delete_list(std::string_view body) {
  std::vector<std::string_view> lines;
  for (;;) {
    body.remove_prefix(std::min(body.size(), body.find_first_not_of(" \t\r\n")));
    if (body.empty()) return lines;
    const std::string_view line = body.substr(0, body.find('\n'));
    body.remove_prefix(line.size());
    if (line.size() > kDeleteLineMax) return Error(Errc::invalid, "Invalid File Name: a line is longer than any valid path");
    if (lines.size() == kDeletesMax)
      return Error(Errc::too_large, fmt::format("Maximum Bulk Deletes: {} per request", kDeletesMax));
    lines.push_back(line.substr(0, line.find_last_not_of(" \t\r") + 1));
  }
}

Deletion parse_deletion(std::string_view line) {
  Deletion deletion;
  deletion.name = decode_leniently(line);
  std::string_view rest = deletion.name;
  rest.remove_prefix(std::min(rest.size(), rest.find_first_not_of('/')));
  deletion.container = rest.substr(0, rest.find('/'));
  deletion.object = rest.substr(std::min(rest.size(), deletion.container.size() + 1));
  return deletion;
}

}  // namespace gabion::gateway::swift::front
