// NameMatcher finds a text in names as people expect of a search: whatever the case, the accents and the Unicode normalization.
// For one thread.
#pragma once

#include <string>
#include <string_view>

namespace gabion::metadata {

class NameMatcher {
 public:
  // A text that is not UTF-8, or has nothing but accents, matches no name.
  explicit NameMatcher(std::string_view text);

  bool matches(std::string_view name);

 private:
  std::string wanted_, name_;  // folded
};

}  // namespace gabion::metadata
