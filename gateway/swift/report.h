// Report is the response body of an operation with many steps, whose status line may be sent before its outcome is known. A
// value.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace gabion::gateway::swift {

struct Report {
  Report() = default;
  void set_outcome(int status, std::string body);
  // `type` is one of kDocumentTypes. `root` names the XML document's element.
  std::string render(std::string_view type, std::string_view root) const;

  std::map<std::string, std::variant<std::string, std::uint64_t>> fields;  // "Number Deleted"
  std::vector<std::pair<std::string, std::string>> errors;                 // a percent-encoded path and what is wrong with it
};

}  // namespace gabion::gateway::swift
