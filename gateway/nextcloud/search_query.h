// The bodies of SEARCH (RFC 5323) and of REPORT, as far as the apps use them. What it cannot answer exactly is an error. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/nextcloud/address.h"
#include "gateway/webdav/bodies.h"

namespace gabion::gateway::nextcloud {

inline constexpr std::size_t kSearchConditionsMax = 32;
inline constexpr std::string_view kFolderType = "httpd/unix-directory";

struct SearchFacts {
  std::string_view type;      // kFolderType for a folder
  std::uint64_t seconds = 0;  // of the modification
  std::uint64_t size = 0;     // a folder meets no condition on it
};

struct SearchCondition {
  enum class Kind { all, any, none, type_is, type_begins, seconds, size };

  bool holds(const SearchFacts& facts) const;

  Kind kind = Kind::all;
  std::vector<SearchCondition> parts;
  std::string type;
  std::uint64_t from = 0, below = UINT64_MAX;
};

// Its results are always in one order: the newest first.
struct SearchQuery {
  enum class Source { names, favorites, file_id };

  webdav::PropertyQuery properties;
  std::string user, scope;  // `scope` is as from tree_path()
  Source source = Source::names;
  std::string text = "*";  // for Trees::search(), or the oc:fileid
  SearchCondition condition;
  std::uint64_t offset = 0, limit = UINT64_MAX;
};

Outcome<SearchQuery> parse_search(std::string_view body);
// The URL has the user and the scope.
Outcome<SearchQuery> parse_filter_report(std::string_view body);

}  // namespace gabion::gateway::nextcloud
