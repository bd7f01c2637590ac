#include "metadata/state/tree_rows.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "common/text.h"
#include "metadata/state/keys.h"

namespace gabion::metadata::tree {

std::string stored_key(std::uint64_t folder, std::string_view name) { return fmt::format("{:016x}{}", folder, name); }

std::uint64_t folder_in(std::string_view stored_key) {
  std::uint64_t number = 0;
  const std::string_view digits = stored_key.substr(0, kFolderDigits);
  std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
  return number;
}

bool is_valid_path(std::string_view path) {
  return std::ranges::all_of(
             split(without_slash(path), '/'),
             [](std::string_view name) { return !name.empty() && name != "." && name != ".." && name.size() <= kNameMax; }) &&
         !without_slash(path).empty();
}

std::string_view digest_of(const Version& version) {
  return version.checksum().algorithm() == SHA256 ? std::string_view(version.checksum().value()) : std::string_view();
}

WallMicros arrival_below(const Version& row, std::string_view folder) {
  for (const DiskEntry::Arrival& arrival : row.entry().arrivals()) {
    if (arrival.folder() == folder) return arrival.time_us();
  }
  return 0;
}

NodeState state_of(std::string_view stored_key, const std::string& parent, const Version& row) {
  constexpr std::uint64_t kNanosPerMicro = 1000;
  const DiskEntry& entry = row.entry();
  NodeState state;
  state.set_node(entry.node());
  state.set_parent(parent);
  state.set_folder(folder_in(stored_key));
  state.set_name(std::string(without_slash(name_in(stored_key))));
  state.set_is_folder(is_folder(stored_key));
  state.set_deleted(!is_live(row));
  state.set_revision(row.sequence());
  state.set_mtime_ns(entry.has_mtime_ns() ? entry.mtime_ns() : static_cast<std::int64_t>(row.modified_us() * kNanosPerMicro));
  state.set_mode(entry.mode());
  if (state.is_folder()) return state;
  state.set_content(entry.content());
  state.set_size(row.size());
  if (!row.encryption().empty()) state.set_encryption(row.encryption());
  state.set_digest(std::string(digest_of(row)));
  if (!state.digest().empty() && row.checksum().composite()) state.set_digest_parts(row.etag_parts());
  return state;
}

Result<std::optional<Version>> get_version(const GetRow& get, std::string_view row) {
  TRY(const Row value, get(Table::objects, row));
  std::optional<Version> version;
  if (value && !version.emplace().ParseFromString(*value)) return Error(Errc::corrupt, "a row of a disk is damaged");
  return version;
}

const std::string& Walk::node_at(std::size_t depth) const {
  return (depth == 0 ? DiskEntry::default_instance() : folders[depth - 1].row.entry()).node();
}

std::optional<std::size_t> folder_end(std::string_view path, std::size_t from) {
  const std::size_t slash = path.find('/', from);
  if (slash == std::string_view::npos || slash + 1 == path.size()) return std::nullopt;
  return slash + 1;
}

Result<Walk> walk(const GetRow& get, BucketId bucket, std::string_view path) {
  Walk out;
  while (const auto end = folder_end(path, out.last_end())) {
    std::string key = stored_key(out.last_number(), path.substr(out.last_end(), *end - out.last_end()));
    TRY(auto row, get_version(get, keys::object_row(bucket, key)));
    if (!row) return out;
    out.folders.push_back({std::move(key), *end, *std::move(row)});
  }
  out.key = stored_key(out.last_number(), path.substr(out.last_end()));
  return out;
}

}  // namespace gabion::metadata::tree
