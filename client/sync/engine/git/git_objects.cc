#include "client/sync/engine/git/git_objects.h"

#include <algorithm>
#include <array>
#include <boost/beast/zlib/inflate_stream.hpp>
#include <span>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::sync {
namespace {

constexpr int kGitDeltaDepthMax = 250;
constexpr std::uint64_t kGitWorkBytesMax = 2048ULL * MiB;

// Takes bytes from the front of a text. Beyond its end they are zero.
struct GitCursor {
  unsigned byte() {
    if (rest.empty()) return 0;
    const auto first = static_cast<unsigned char>(rest.front());
    rest.remove_prefix(1);
    return first;
  }

  std::uint64_t varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0, next = 0x80; next >= 0x80 && shift < 64; shift += 7) {
      next = byte();
      value |= static_cast<std::uint64_t>(next & 0x7F) << shift;
    }
    return value;
  }

  // From a delta back to its base. Each further byte adds one, so that no number has two forms.
  std::uint64_t distance() {
    unsigned next = byte();
    std::uint64_t value = next & 0x7F;
    while (next >= 0x80) {
      next = byte();
      value = (value + 1) << 7 | (next & 0x7F);
    }
    return value;
  }

  // A little-endian number of which only the bytes in the mask are stored.
  std::size_t sparse(unsigned mask) {
    std::size_t value = 0;
    for (unsigned shift = 0; mask != 0; mask >>= 1, shift += 8) {
      if ((mask & 1) != 0) value |= static_cast<std::size_t>(byte()) << shift;
    }
    return value;
  }

  std::string_view rest;
};

std::optional<std::string> apply_git_delta(std::string_view base, GitCursor delta) {
  if (delta.varint() != base.size()) return std::nullopt;
  const std::uint64_t size = delta.varint();
  if (size > kGitObjectBytesMax) return std::nullopt;
  std::string result;
  while (!delta.rest.empty() && result.size() <= size) {
    const unsigned command = delta.byte();
    if (command < 0x80) {
      if (command > delta.rest.size()) return std::nullopt;
      result.append(delta.rest.substr(0, command));
      delta.rest.remove_prefix(command);
      continue;
    }
    const std::size_t offset = delta.sparse(command & 0xF), length = delta.sparse(command >> 4 & 7);
    if (offset > base.size()) return std::nullopt;
    result.append(base.substr(offset, length == 0 ? 0x10000 : length));
  }
  return result.size() == size ? std::optional(std::move(result)) : std::nullopt;
}

std::uint64_t big_endian_at(const GitFile& file, std::uint64_t offset, std::size_t bytes = 4) {
  std::uint64_t value = 0;
  for (const char byte : file.read(offset, bytes)) value = value << 8 | static_cast<unsigned char>(byte);
  return value;
}

// An index has a header, 256 cumulative counts, and then the tables of ids, checksums, offsets and large offsets.
std::optional<std::uint64_t> offset_in_pack(const GitFile& index, const std::string& id) {
  constexpr std::uint64_t kCounts = 8, kIds = kCounts + 1024, kLarge = 0x8000'0000;
  const std::uint64_t first = static_cast<unsigned char>(id[0]);
  std::uint64_t low = first == 0 ? 0 : big_endian_at(index, kCounts + 4 * (first - 1));
  for (std::uint64_t high = big_endian_at(index, kCounts + 4 * first); low < high;) {
    const std::uint64_t middle = (low + high) / 2;
    const int order = index.read(kIds + middle * id.size(), id.size()).compare(id);
    if (order < 0) low = middle + 1;
    if (order > 0) high = middle;
    if (order != 0) continue;
    const std::uint64_t count = big_endian_at(index, kIds - 4), offsets = kIds + count * (id.size() + 4);
    const std::uint64_t offset = big_endian_at(index, offsets + 4 * middle);
    return offset < kLarge ? offset : big_endian_at(index, offsets + 4 * count + 8 * (offset - kLarge), 8);
  }
  return std::nullopt;
}

}  // namespace

std::string GitFile::read(std::uint64_t offset, std::uint64_t length) const {
  if (offset >= size) return {};
  std::string bytes(std::min(length, size - offset), '\0');
  if (!reader->read(offset, std::as_writable_bytes(std::span(bytes)))) bytes.clear();
  return bytes;
}

GitObjects::GitObjects(Opener open, const std::vector<std::string>& packs) : open_(std::move(open)) {
  constexpr std::uint64_t kIndexVersion2 = 0xFF744F63'00000002;
  for (const std::string& path : packs) {
    Pack pack{open_(path + ".idx"), open_(path + ".pack")};
    if (big_endian_at(pack.index, 0, 8) == kIndexVersion2) packs_.push_back(std::move(pack));
  }
}

bool GitObjects::spend(std::uint64_t bytes) {
  spent_bytes_ += bytes;
  return spent_bytes_ <= kGitWorkBytesMax;
}

GitObjects::Position GitObjects::locate(const std::string& id) const {
  if (id.size() != 20 && id.size() != 32) return {};
  for (const Pack& pack : packs_) {
    if (const auto offset = offset_in_pack(pack.index, id); offset && *offset < pack.data.size) return {&pack, *offset};
  }
  return {};
}

// With Boost, as the client for Windows has no zlib.
std::optional<std::string> GitObjects::inflate(const GitFile& file, std::uint64_t offset) {
  namespace zlib = boost::beast::zlib;
  zlib::inflate_stream stream;
  zlib::z_params state{};
  std::string input, output;
  std::array<char, 4 * KiB> buffer{};
  offset += 2;  // zlib's header
  while (output.size() <= kGitObjectBytesMax && spend(buffer.size())) {
    if (state.avail_in == 0) {
      input = file.read(offset, buffer.size());
      offset += input.size();
      state.next_in = input.data();
      state.avail_in = input.size();
    }
    state.next_out = buffer.data();
    state.avail_out = buffer.size();
    boost::beast::error_code error;
    stream.write(state, zlib::Flush::sync, error);
    output.append(buffer.data(), buffer.size() - state.avail_out);
    if (error == zlib::error::end_of_stream) return output;
    if (error) break;
  }
  return std::nullopt;
}

std::optional<std::string> GitObjects::read_object(const std::string& id, int depth) {
  if (id.empty()) return std::nullopt;
  if (const Position position = locate(id); position.pack != nullptr) return read_packed(position, id.size(), depth);
  std::optional<std::string> object = inflate(open_(hex_encode(as_bytes(id)).insert(2, "/")), 0);
  if (object) object->erase(0, object->find('\0') + 1);  // its type and size
  return object;
}

std::optional<std::string> GitObjects::read_packed(Position position, std::size_t id_bytes, int depth) {
  constexpr unsigned kDeltaByOffset = 6, kDeltaById = 7;
  constexpr std::size_t kHeaderBytesMax = 64;
  const GitFile& data = position.pack->data;
  const std::string header = data.read(position.offset, kHeaderBytesMax);
  GitCursor cursor{header};
  const unsigned type = cursor.varint() >> 4 & 7;
  const auto body = [&] { return inflate(data, position.offset + header.size() - cursor.rest.size()); };
  if (type < kDeltaByOffset) return body();
  if (depth == kGitDeltaDepthMax || cursor.rest.size() < id_bytes) return std::nullopt;
  const auto base = type == kDeltaById ? read_object(std::string(cursor.rest.substr(0, id_bytes)), depth + 1)
                                       : read_packed({position.pack, position.offset - cursor.distance()}, id_bytes, depth + 1);
  if (!base || !spend(base->size())) return std::nullopt;
  if (type == kDeltaById) cursor.rest.remove_prefix(id_bytes);
  const auto delta = body();
  return delta ? apply_git_delta(*base, {*delta}) : std::nullopt;
}

// Each entry of a tree is its mode, a space, its name, a zero and its id.
const GitObjects::Listing& GitObjects::listing_of(const std::string& tree) {
  if (const auto known = listings_.find(tree); known != listings_.end()) return known->second;
  if (listed_bytes_ > kGitObjectBytesMax) {
    listings_.clear();
    listed_bytes_ = 0;
  }
  Listing& listing = listings_[tree];
  const std::string bytes = read(tree).value_or("");
  listed_bytes_ += bytes.size();
  for (std::string_view rest = bytes;;) {
    const std::size_t space = rest.find(' '), end = rest.find('\0');
    if (end == std::string_view::npos || space > end || rest.size() - end <= tree.size()) return listing;
    const Kind kind = rest.starts_with("40000 ") ? Kind::folder : Kind::file;
    listing[{std::string(rest.substr(space + 1, end - space - 1)), kind}] = rest.substr(end + 1, tree.size());
    rest.remove_prefix(end + 1 + tree.size());
  }
}

std::string GitObjects::find(const std::string& commit, std::string_view path, Kind kind) {
  constexpr std::string_view kTree = "tree ";
  const auto [root, is_new] = roots_.try_emplace(commit);
  if (const auto text = is_new ? read(commit) : std::nullopt; text && text->starts_with(kTree)) {
    root->second = hex_decode(text->substr(kTree.size(), 2 * commit.size())).value_or("");
  }
  std::string id = root->second;
  const std::vector<std::string_view> names = split(path, '/');
  for (const std::string_view& name : names) {
    const Listing& listing = listing_of(id);
    const auto entry = listing.find({std::string(name), &name == &names.back() ? kind : Kind::folder});
    if (entry == listing.end()) return {};
    id = entry->second;
  }
  return id;
}

}  // namespace gabion::sync
