// The report of a bulk operation or of one on a large object, in text, JSON or XML. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gabion::gateway::swift::front {

inline constexpr std::string_view kReportTypes[] = {"text/plain", "application/json", "application/xml", "text/xml"};
inline constexpr std::string_view kXmlDeclaration = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";

struct Report {
  // Also sets the status: 502 once a server error is among the failures, otherwise 400.
  void add_failure(std::string_view name, int item_status);
  // `problem` is one line without markup.
  void add_failure(std::string_view name, int item_status, std::string problem);
  // `type` is one of kReportTypes. XML has no declaration, as that must precede any heartbeat.
  std::string render(std::string_view type) const;
  // Of the failures and their text.
  std::size_t memory() const;

  std::string_view root;                                           // the XML element: "delete"
  std::vector<std::pair<std::string_view, std::uint64_t>> counts;  // "Number Deleted"
  std::vector<std::pair<std::string_view, std::string>> details;   // "Etag"
  int status = 200;
  std::string message;
  std::vector<std::pair<std::string, std::string>> failures;  // percent-encoded names with their problems
};

}  // namespace gabion::gateway::swift::front
