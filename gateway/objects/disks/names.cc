// The names, ids and revisions of trees.h. Pure.
#include <fmt/format.h>

#include "common/bytes.h"
#include "common/encoding.h"
#include "common/text.h"
#include "gateway/objects/trees.h"

namespace gabion::gateway::objects {
namespace {

constexpr std::uint64_t kHiddenBit = std::uint64_t{OpaqueIds::kHidden} << 56;
constexpr std::string_view kRootText = "root";

}  // namespace

Outcome<> check_name(std::string_view name) {
  if (name.empty()) return Failure(kInvalidName, "A name is empty.");
  if (name == "." || name == "..") return Failure(kInvalidName, "A name is '.' or '..'.");
  if (name.size() > kNameBytesMax) {
    return Failure(kInvalidName, fmt::format("A name has {} bytes; the limit is {}.", name.size(), kNameBytesMax));
  }
  if (name.find_first_of(std::string_view("/\0", 2)) != std::string_view::npos) {
    return Failure(kInvalidName, "A name contains a slash or a NUL character.");
  }
  if (!is_valid_utf8(name)) return Failure(kInvalidName, "A name is not valid UTF-8.");
  return {};
}

Outcome<> check_path(std::string_view path) {
  if (path.size() > kKeyBytesMax) {
    return Failure(kPathTooLong, fmt::format("The path has {} bytes; the limit is {}.", path.size(), kKeyBytesMax));
  }
  if (path.ends_with('/')) path.remove_suffix(1);
  for (const std::string_view name : split(path, '/')) TRY_OK(check_name(name));
  return {};
}

std::string_view folder_of(std::string_view path) {
  if (path.ends_with('/')) path.remove_suffix(1);
  return path.substr(0, path.rfind('/') + 1);
}

std::int64_t mtime_of(const metadata::Version& version) {
  constexpr std::uint64_t kNanosPerMicro = 1000;
  const metadata::DiskEntry& entry = version.entry();
  return entry.has_mtime_ns() ? entry.mtime_ns() : static_cast<std::int64_t>(version.modified_us() * kNanosPerMicro);
}

std::string revision_text(const OpaqueIds& ids, std::uint64_t sequence) {
  std::string id;
  append_be64(id, sequence | kHiddenBit);
  return ids.text(id);
}

// An id that is not encrypted would let a caller probe for sequence numbers.
std::optional<std::uint64_t> parse_revision(const OpaqueIds& ids, std::string_view text) {
  const auto id = ids.parse(text);
  if (!id || id->size() != OpaqueIds::kBytes || (load_be64(id->data()) & kHiddenBit) == 0) return std::nullopt;
  return load_be64(id->data()) & ~kHiddenBit;
}

std::string node_text(std::string_view node) { return node.empty() ? std::string(kRootText) : hex_encode(as_bytes(node)); }

std::optional<std::string> parse_node(std::string_view text) {
  if (text == kRootText) return std::string();
  return text.size() == 2 * kNodeIdBytes ? hex_decode(text) : std::nullopt;
}

NodeRef NodeRef::by_id(std::string id) {
  NodeRef ref;
  ref.node = std::move(id);
  return ref;
}

NodeRef NodeRef::by_path(std::string path) {
  NodeRef ref;
  ref.path = std::move(path);
  return ref;
}

}  // namespace gabion::gateway::objects
