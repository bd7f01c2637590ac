#include "gateway/objects/aside_names.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/bytes.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/trees.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::string_view kDeletedMark = " (deleted ";  // see Tree::name_aside() of the metadata
constexpr std::string_view kRewoundMark = " (rewound ";
constexpr std::size_t kMarkDigits = 8;
constexpr std::size_t kAsideSuffixBytes = kDeletedMark.size() + kMarkDigits + 1;
// A longer name is cut, at the start of a character, to make room for the suffix.
constexpr std::size_t kStemBytesMax = kNameBytesMax - kAsideSuffixBytes;
constexpr std::size_t kCutStemBytesMin = kStemBytesMax - 3;
// A stored name may consist of only this mark and a node id.
constexpr std::string_view kNamelessMark = ".rewind-";

bool is_lower_hex(std::string_view text) { return text.find_first_not_of("0123456789abcdef") == std::string_view::npos; }

bool has_aside_suffix(std::string_view name) {
  if (name.size() < kAsideSuffixBytes || !name.ends_with(')')) return false;
  const std::string_view suffix = name.substr(name.size() - kAsideSuffixBytes);
  return (suffix.starts_with(kDeletedMark) || suffix.starts_with(kRewoundMark)) &&
         is_lower_hex(suffix.substr(kDeletedMark.size(), kMarkDigits));
}

bool is_nameless(std::string_view name) {
  return name.size() == kNamelessMark.size() + 2 * kNodeIdBytes && name.starts_with(kNamelessMark) &&
         is_lower_hex(name.substr(kNamelessMark.size()));
}

// The path without the last label that restore_buried() or conflict_name() has put into the file's name, as " (restored 2)".
std::optional<FormerPath> without_file_label(std::string_view path) {
  const std::size_t start = path.rfind('/') + 1;
  const std::string_view name = path.substr(start);
  for (std::size_t at = name.size(); at-- > 0;) {
    for (const std::string_view mark : {" (restored", " (conflict "}) {
      if (!name.substr(at).starts_with(mark)) continue;
      const std::size_t end = name.find_first_not_of("0123456789 -.", at + mark.size());
      if (end == std::string_view::npos || name[end] != ')') continue;
      if (name.size() < kCutStemBytesMin + kAsideSuffixBytes)
        return FormerPath{std::string(path).erase(start + at, end + 1 - at)};
      // The name may have been cut, also through an earlier label.
      return FormerPath{std::string(path.substr(0, start + std::max<std::size_t>(name.find(" ("), 1) - 1)), true};
    }
  }
  return std::nullopt;
}

}  // namespace

std::string rewound_name(std::string_view name, std::string_view node) {
  std::size_t length = std::min(name.size(), kStemBytesMax);
  while (length != 0 && length < name.size() && (static_cast<unsigned char>(name[length]) & 0xc0) == 0x80) --length;
  const std::string mark = hex_encode(as_bytes(sha256(as_bytes(node)))).substr(0, kMarkDigits);
  return fmt::format("{}{}{})", name.substr(0, length), kRewoundMark, mark);
}

std::optional<FormerPath> former_path(std::string_view path) {
  if (path.find(')') == std::string_view::npos && path.find(kNamelessMark) == std::string_view::npos) return std::nullopt;
  FormerPath former;
  for (std::string_view name : split(path, '/')) {
    while (has_aside_suffix(name)) {
      name.remove_suffix(kAsideSuffixBytes);
      if (name.size() < kCutStemBytesMin) continue;
      // The cut may have gone through an earlier suffix.
      return FormerPath{former.path + std::string(name.substr(0, std::min(name.find(" ("), name.size() - 1))), true};
    }
    if (is_nameless(name)) return FormerPath{former.path, true};
    former.path.append(name).push_back('/');
  }
  former.path.pop_back();
  if (former.path == path) return without_file_label(path);
  return former;
}

}  // namespace gabion::gateway::objects
