#include "common/text_file.h"

#include <fmt/format.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>

#include "common/bytes.h"
#include "common/characters.h"
#include "common/text.h"
#include "common/typed.h"

namespace gabion {
namespace {

constexpr std::size_t kSecretFileBytesMax = 64 * KiB;

void append_code_point(std::string& out, char32_t code) {
  static constexpr std::array<unsigned, 4> kLeads = {0, 0xc0, 0xe0, 0xf0};
  unsigned more = code < 0x80 ? 0 : code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out.push_back(static_cast<char>(kLeads[more] | code >> (6 * more)));
  while (more-- > 0) out.push_back(static_cast<char>(0x80 | (code >> (6 * more) & 0x3f)));
}

Result<std::string> from_utf16(std::string_view bytes, bool big_endian) {
  Error broken(Errc::invalid, "looks like UTF-16 but is not valid; save it as UTF-8");
  if (bytes.size() % 2 != 0) return broken;
  const auto unit = [&](std::size_t at) -> char32_t {
    const unsigned first = static_cast<unsigned char>(bytes[at]), second = static_cast<unsigned char>(bytes[at + 1]);
    return big_endian ? first << 8 | second : second << 8 | first;
  };
  std::string out;
  for (std::size_t at = 0; at < bytes.size(); at += 2) {
    char32_t code = unit(at);
    if (code >= 0xd800 && code <= 0xdfff) {
      at += 2;
      if (code >= 0xdc00 || at == bytes.size() || (unit(at) & 0xfc00) != 0xdc00) return broken;
      code = 0x10000 + ((code & 0x3ff) << 10 | (unit(at) & 0x3ff));
    }
    if (code == 0) return broken;
    append_code_point(out, code);
  }
  return out;
}

Error about_file(const std::string& path, const Error& error) {
  return error.with_message(fmt::format("{} {}", path, error.message));
}

}  // namespace

Result<std::string> decode_text(std::string_view bytes) {
  // Without a byte order mark, UTF-16 shows by the zero byte of its first character.
  const bool big_endian = bytes.starts_with("\xfe\xff") || (bytes.size() >= 2 && bytes[0] == '\0');
  const bool little_endian = bytes.starts_with("\xff\xfe") || (bytes.size() >= 2 && bytes[1] == '\0');
  std::string converted;
  if (big_endian || little_endian) {
    TRY(converted, from_utf16(bytes, big_endian));
    bytes = converted;
  }
  constexpr std::string_view kMark = "\ufeff";
  while (bytes.starts_with(kMark)) bytes.remove_prefix(kMark.size());
  if (bytes.ends_with('\x1a')) bytes.remove_suffix(1);  // the end-of-file mark of DOS
  std::string out;
  out.reserve(bytes.size());
  for (std::size_t i = 0; i < bytes.size(); ++i) {
    if (bytes[i] != '\r')
      out.push_back(bytes[i]);
    else if (!bytes.substr(i).starts_with("\r\n"))
      out.push_back('\n');
  }
  return out;
}

Result<std::string> secret_of(std::string_view text) {
  text = strip(text);
  if (text.empty()) return Error(Errc::invalid, "is empty");
  if (text.find('\n') != std::string_view::npos) return Error(Errc::invalid, "has more than one line");
  for (std::string_view rest = text; !rest.empty();) {
    const Character next = first_character(rest);
    if (!next.valid) return Error(Errc::invalid, "is not UTF-8 text; save it as UTF-8");
    if (next.is_control()) return Error(Errc::invalid, "contains a control character");
    rest.remove_prefix(next.bytes);
  }
  return std::string(text);
}

Result<std::string> read_text_file(const std::string& path, std::size_t limit) {
  const auto close = [](std::FILE* file) { std::fclose(file); };
  const std::unique_ptr<std::FILE, decltype(close)> file(std::fopen(path.c_str(), "rbe"), close);
  if (!file) return errno_error(errno, "cannot open", path);
  std::string bytes;
  std::array<char, 16 * KiB> piece{};
  while (std::feof(file.get()) == 0) {
    const std::size_t count = std::fread(piece.data(), 1, piece.size(), file.get());
    if (std::ferror(file.get()) != 0) return errno_error(errno, "cannot read", path);
    bytes.append(piece.data(), count);
    if (bytes.size() > limit) return Error(Errc::too_large, fmt::format("{} is too large: over {}", path, format_size(limit)));
  }
  auto text = decode_text(bytes);
  if (!text) return about_file(path, text.error());
  return text;
}

Result<std::string> read_secret_file(const std::string& path) {
  TRY(const std::string text, read_text_file(path, kSecretFileBytesMax));
  auto secret = secret_of(text);
  if (!secret) return about_file(path, secret.error());
  return secret;
}

}  // namespace gabion
