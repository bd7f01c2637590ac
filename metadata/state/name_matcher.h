// NameMatcher matches names as people expect of a search: whatever the case, the accents and the Unicode normalization. For one
// thread.
//
// A name matches if it contains the whole query, or matches each of its words. A word is a list of patterns, separated by `|`, of
// which one must occur in the name. `*` stands for any text and `?` for one character. A pattern that ends like `*.pdf` must end
// the name, and one that ends with `/` matches only folders.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace gabion::metadata {

class NameMatcher {
 public:
  // A query that is not UTF-8, or has nothing but accents, matches no name.
  explicit NameMatcher(std::string_view query);

  // The name of a folder ends with a slash.
  bool matches(std::string_view name);
  // After matches() has failed: whether the name matched some of the words.
  bool matched_partly() const { return missing_.size() < words_.size(); }
  // Whether the folders of a path match the other words. A pattern for an extension or for folders applies only to the name.
  bool matches_rest(std::string_view folder_path);

 private:
  struct Pattern {
    explicit Pattern(std::string_view text);
    bool matches(std::string_view name, bool is_folder) const;

    std::vector<std::string> pieces;  // between the stars
    std::string extension;            // the last piece, if it must end the name
    bool only_folders;
  };

  std::string query_, name_;  // folded
  std::vector<std::vector<Pattern>> words_;
  std::vector<std::size_t> missing_;  // the words that the last name did not match
};

}  // namespace gabion::metadata
