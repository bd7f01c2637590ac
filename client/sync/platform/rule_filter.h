// RuleFilter is the Filter of a real folder: the default rules, then .gabionignore, then .gabion/ignore. The last rule that
// matches a path decides, but an excluded path is excluded whatever the rules say. Not thread-safe.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "client/sync/filter.h"
#include "client/sync/platform/pattern.h"
#include "common/result.h"

namespace gabion::sync {

inline constexpr std::string_view kLocalIgnoreFile = ".gabion/ignore";
inline constexpr std::size_t kIgnoreRulesMax = 10'000;  // in each file

// The bytes of the files; empty for one that does not exist.
struct IgnoreFiles {
  std::string shared;
  std::string local;
  std::vector<std::string> conflicting = {};  // the conflict copies of the shared one, whose rules apply too
  bool operator==(const IgnoreFiles&) const = default;
};

class RuleFilter final : public Filter {
 public:
  // Starts with the default rules.
  RuleFilter();

  // Returns whether the files differ from those loaded last. An error leaves the rules as they were.
  Result<bool> load(const IgnoreFiles& files);
  // Paths as node.h defines them.
  void set_exclusions(std::vector<std::string> paths);

  Verdict judge(std::string_view path, bool is_folder) const override;
  const std::vector<std::string>& exclusions() const override { return exclusions_; }
  Result<std::unique_ptr<Filter>> of_subfolder(const std::vector<std::string>& files) const override;

 private:
  struct Rule {
    Pattern pattern;
    Verdict verdict;
  };

  static std::vector<Rule> default_rules();
  static Result<> append_rules(std::vector<Rule>& rules, std::string_view file, std::string_view bytes);
  void use(std::vector<Rule> rules);

  IgnoreFiles loaded_;
  std::vector<Rule> rules_;
  std::array<std::vector<std::uint16_t>, 256> by_last_byte_;  // the rules that may match such a path, the last one first
  std::vector<std::string> exclusions_;                       // sorted
};

}  // namespace gabion::sync
