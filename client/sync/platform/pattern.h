// Pattern is one pattern of gitignore(5), without a leading '!'. Like git, it compares bytes. Matching takes at most the length
// of the pattern times the length of the path. Immutable.
#pragma once

#include <bitset>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gabion::sync {

class Pattern {
 public:
  // nullopt for a pattern that matches nothing, such as one with an unclosed '['.
  static std::optional<Pattern> parse(std::string_view text);

  // `name` is the last one of the path.
  bool matches(std::string_view path, std::string_view name, bool is_folder) const;
  bool may_end_with(unsigned char byte) const;

 private:
  // A byte, kStar, or kFirstSet plus an index into sets_.
  using Token = std::uint32_t;
  static constexpr Token kStar = 256;
  static constexpr Token kFirstSet = 257;

  struct Segment {
    std::vector<Token> tokens;
    bool any_folders = false;  // "**"
  };

  bool accepts(Token token, unsigned char byte) const;
  bool matches_name(const Segment& segment, std::string_view name) const;
  bool matches_path(std::string_view path) const;

  std::vector<Segment> segments_;
  std::vector<std::bitset<256>> sets_;
  bool anchored_ = false;
  bool folders_only_ = false;
};

}  // namespace gabion::sync
