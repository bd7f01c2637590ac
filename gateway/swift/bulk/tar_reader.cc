#include "gateway/swift/bulk/tar_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::swift::front {
namespace {

constexpr std::size_t kTarBlock = 512;

std::string_view until_nul(std::string_view text) { return text.substr(0, text.find('\0')); }

// Octal, or GNU's base 256.
std::optional<std::uint64_t> tar_number(std::string_view text) {
  if (text.size() == 12 && text.starts_with(std::string_view("\x80\0\0\0", 4))) return load_be64(text.data() + 4);
  text = trim(until_nul(text));
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value, 8);
  if (!text.empty() && (error != std::errc() || end != text.data() + text.size())) return std::nullopt;
  return value;
}

bool has_valid_checksum(std::string_view header) {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < kTarBlock; ++i) sum += i >= 148 && i < 156 ? ' ' : static_cast<unsigned char>(header[i]);
  return tar_number(header.substr(148, 8)) == sum;
}

std::string header_name(std::string_view header) {
  const std::string_view name = until_nul(header.substr(0, 100));
  const bool is_ustar = until_nul(header.substr(257, 6)) == "ustar";  // GNU's format has other fields in place of the prefix
  const std::string_view prefix = is_ustar ? until_nul(header.substr(345, 155)) : "";
  return prefix.empty() ? std::string(name) : fmt::format("{}/{}", prefix, name);
}

std::uint64_t skip_bytes(ByteView& input, std::uint64_t most) {
  const std::uint64_t count = std::min<std::uint64_t>(input.size(), most);
  input = input.subspan(count);
  return count;
}

Error sparse_file() { return {Errc::invalid, "sparse files are not supported"}; }

}  // namespace

ByteView TarReader::read_content(ByteView& input) {
  const ByteView before = input;
  const std::uint64_t count = skip_bytes(input, content_left_);
  content_left_ -= count;
  return before.first(count);
}

Result<bool> TarReader::next_file(ByteView& input) {
  while (!ended_) {
    read_content(input);
    padding_left_ -= skip_bytes(input, padding_left_);
    const ByteView before = input;
    buffer_ += as_text(before.first(skip_bytes(input, wanted_ - buffer_.size())));
    if (buffer_.size() < wanted_) return false;
    bool is_file = false;
    if (extension_ != 0) {
      TRY_OK(read_extension());
    } else {
      TRY(is_file, read_header());
    }
    buffer_.clear();
    if (is_file) return true;
  }
  input = {};
  return false;
}

Result<bool> TarReader::read_header() {
  const std::string_view header = buffer_;
  ended_ = header.find_first_not_of('\0') == std::string_view::npos;
  if (ended_) return false;
  auto size = tar_number(header.substr(124, 12));
  if (!size || !has_valid_checksum(header)) return Error(Errc::invalid, "a header is damaged, or this is not a tar archive");
  const char type = header[156];
  if (type == 'S') return sparse_file();
  if (type == 'L' || type == 'x') {
    extension_bytes_ += std::min<std::uint64_t>(*size, kExtensionMax) + kTarBlock;
    if (extension_bytes_ > kExtensionMax) {
      return Error(Errc::too_large, "the name and attributes of an entry exceed 64 KiB");
    }
    if (*size == 0) return false;
    extension_ = type;
    wanted_ = *size;
    return false;
  }
  if (++entries_ > kEntriesMax) return Error(Errc::too_large, fmt::format("it has more than {} entries", kEntriesMax));
  const bool is_entry = type != 'K' && type != 'g';  // a link's long target and global records describe other entries
  if (is_entry && has_next_size_) size = next_.size;
  if (type >= '1' && type <= '6') size = 0;
  if (*size > kBytesMax - bytes_) return Error(Errc::too_large, "its content exceeds 1 TiB");
  bytes_ += content_left_ = *size;
  padding_left_ = (kTarBlock - *size % kTarBlock) % kTarBlock;
  if (!is_entry) return false;
  file_ = std::exchange(next_, {});
  has_next_size_ = false;
  extension_bytes_ = 0;
  file_.size = *size;
  if (file_.name.empty()) file_.name = header_name(header);
  return type == '0' || type == '7' || (type == '\0' && !file_.name.ends_with('/'));
}

Result<void> TarReader::read_extension() {
  padding_left_ = (kTarBlock - wanted_ % kTarBlock) % kTarBlock;
  wanted_ = kTarBlock;
  if (std::exchange(extension_, 0) == 'L') {
    next_.name = until_nul(buffer_);
    return {};
  }
  // Each record is "LENGTH KEY=VALUE\n", and LENGTH counts all of it.
  for (std::string_view rest = buffer_; !rest.empty() && rest.front() != '\0';) {
    const std::size_t space = rest.find(' '), equals = rest.find('=');
    const std::uint64_t length = parse_u64(rest.substr(0, space)).value_or(0);
    if (length > rest.size() || equals >= length || space >= equals || rest[length - 1] != '\n') {
      return Error(Errc::invalid, "a pax record is damaged");
    }
    TRY_OK(read_pax_record(rest.substr(space + 1, equals - space - 1), rest.substr(equals + 1, length - equals - 2)));
    rest.remove_prefix(length);
  }
  return {};
}

Result<void> TarReader::read_pax_record(std::string_view key, std::string_view value) {
  constexpr std::string_view kGnuAttribute = "SCHILY.xattr.", kBsdAttribute = "LIBARCHIVE.xattr.";
  if (key.starts_with("GNU.sparse.")) return sparse_file();
  if (key == "path") next_.name = value;
  if (key == "size") {
    const auto size = parse_u64(value);
    if (!size) return Error(Errc::invalid, "a pax size is not a number");
    next_.size = *size;
    has_next_size_ = true;
  }
  if (key.starts_with(kGnuAttribute)) next_.attributes[std::string(key.substr(kGnuAttribute.size()))] = value;
  if (key.starts_with(kBsdAttribute)) {  // percent-encoded name, and base64 without padding
    const auto name = percent_decode(key.substr(kBsdAttribute.size()), Plus::literal);
    const auto decoded = base64_decode(std::string(value).append((4 - value.size() % 4) % 4, '='));
    if (name) next_.attributes.emplace(*name, decoded && is_valid_utf8(*decoded) ? *decoded : std::string(value));
  }
  return {};
}

}  // namespace gabion::gateway::swift::front
