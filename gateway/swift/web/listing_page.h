// The HTML listing of a folder on a static web site. Its ids and classes are Swift's, so existing style sheets apply. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace gabion::gateway::swift::front {

struct ListingEntry {
  std::string name;  // in full
  bool is_folder = false;
  std::string content_type, last_modified;
  std::uint64_t bytes = 0;
};

// From a container listing in JSON.
Result<std::vector<ListingEntry>> parse_listing(std::string_view json);

struct ListingPage {
  std::string render() const;

  std::string title;
  std::string_view prefix;       // of all entries: empty, or ending with a slash
  std::string_view style_sheet;  // a URL, an absolute path or an object in the container; empty: the built-in style
  std::string_view link_query;   // appended to every link
  bool has_parent = false;
  bool has_more = false;
  std::vector<ListingEntry> entries;
};

}  // namespace gabion::gateway::swift::front
