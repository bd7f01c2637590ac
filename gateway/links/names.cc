#include "gateway/links/names.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::links {
namespace {

constexpr std::size_t kPortableNameMax = 255, kExtensionMax = 32;
constexpr std::string_view kPlainText = "text/plain; charset=utf-8";

struct PreviewType {
  std::string_view extension, type;
};

constexpr PreviewType kPreviewTypes[] = {
    {"avif", "image/avif"}, {"bmp", "image/bmp"},       {"gif", "image/gif"},  {"jpeg", "image/jpeg"}, {"jpg", "image/jpeg"},
    {"png", "image/png"},   {"webp", "image/webp"},     {"m4v", "video/mp4"},  {"mp4", "video/mp4"},   {"webm", "video/webm"},
    {"flac", "audio/flac"}, {"m4a", "audio/mp4"},       {"mp3", "audio/mpeg"}, {"ogg", "audio/ogg"},   {"opus", "audio/ogg"},
    {"wav", "audio/wav"},   {"csv", kPlainText},        {"json", kPlainText},  {"log", kPlainText},    {"md", kPlainText},
    {"txt", kPlainText},    {"pdf", "application/pdf"}, {"tsv", kPlainText},   {"mov", "video/mp4"},
};

// What any release of the sync client treats specially, in lower case. See client/sync/platform/rule_filter.cc.
constexpr std::string_view kSpecialBeginnings[] = {".gabion", "~$", ".~lock.", ".#", ".goutputstream-", ".trash-"};
constexpr std::string_view kSpecialEndings[] = {".git", "-wal", "-shm", "-journal", ".swp", ".part", ".tmp", "~"};
constexpr std::string_view kSpecialNames[] = {
    ".ds_store", "thumbs.db", "desktop.ini", "lost+found", ".trash", "$recycle.bin", "system volume information"};
constexpr std::string_view kConflictMarks[] = {" (conflict 2", "_(conflict_2"};

// The length of the control or directional formatting character that the text begins with, or 0.
std::size_t hidden_character_bytes(std::string_view text) {
  const auto byte = [&](std::size_t i) { return i < text.size() ? static_cast<unsigned char>(text[i]) : 0U; };
  const auto within = [&](std::size_t i, unsigned least, unsigned most) { return byte(i) >= least && byte(i) <= most; };
  if (byte(0) < 0x20 || byte(0) == 0x7f) return 1;
  if (byte(0) == 0xc2 && within(1, 0x80, 0x9f)) return 2;                     // U+0080 to U+009F
  if (byte(0) == 0xe2 && byte(1) == 0x80 && within(2, 0xa8, 0xae)) return 3;  // U+2028 to U+202E
  if (byte(0) == 0xe2 && byte(1) == 0x81 && within(2, 0xa6, 0xa9)) return 3;  // U+2066 to U+2069
  return 0;
}

std::string replace_hidden(std::string_view text, std::string_view replacement) {
  std::string out;
  while (!text.empty()) {
    const std::size_t hidden = hidden_character_bytes(text);
    out += hidden != 0 ? replacement : text.substr(0, 1);
    text.remove_prefix(std::max<std::size_t>(hidden, 1));
  }
  return out;
}

bool is_windows_device(std::string_view name) {
  const std::string stem = to_lower(trim(name.substr(0, name.find('.'))));
  if (stem == "con" || stem == "prn" || stem == "aux" || stem == "nul" || stem == "conin$" || stem == "conout$") return true;
  return stem.size() == 4 && (stem.starts_with("com") || stem.starts_with("lpt")) && stem[3] >= '0' && stem[3] <= '9';
}

// At most `bytes` of whole characters.
std::string_view utf8_prefix(std::string_view text, std::size_t bytes) {
  if (text.size() <= bytes) return text;
  while (bytes > 0 && (static_cast<unsigned char>(text[bytes]) & 0xc0) == 0x80) --bytes;
  return text.substr(0, bytes);
}

}  // namespace

std::string portable_name(std::string_view name) {
  std::string out = replace_hidden(name, "_");
  std::ranges::replace_if(out, [](char c) { return std::string_view("/\\:*?\"<>|").find(c) != std::string_view::npos; }, '_');
  if (out.empty() || is_windows_device(out)) out = '_' + std::string(utf8_prefix(out, kPortableNameMax - 1));
  if (out.back() == '.' || out.back() == ' ') out.back() = '_';
  return out;
}

std::string visitor_name(std::string_view name) {
  std::string out = portable_name(name);
  std::string lower = to_lower(out);
  if (std::ranges::count(kSpecialNames, lower) != 0 ||
      std::ranges::any_of(kSpecialBeginnings, [&](std::string_view beginning) { return lower.starts_with(beginning); })) {
    out = portable_name('_' + std::string(utf8_prefix(out, kPortableNameMax - 1)));
  }
  lower = to_lower(out);
  if (std::ranges::any_of(kSpecialEndings, [&](std::string_view ending) { return lower.ends_with(ending); }))
    out = std::string(utf8_prefix(out, kPortableNameMax - 1)) + '_';
  for (const std::string_view mark : kConflictMarks) {
    for (std::size_t at = out.find(mark); at != std::string::npos; at = out.find(mark, at)) out[at + mark.size() - 2] = '-';
  }
  return out;
}

std::string tagged_name(std::string_view name, std::string_view tag) {
  std::size_t dot = name.rfind('.');
  if (dot == 0 || dot == std::string_view::npos || name.size() - dot > kExtensionMax) dot = name.size();
  const std::string ending = fmt::format(" ({}){}", tag, name.substr(dot));
  return std::string(utf8_prefix(name.substr(0, dot), kPortableNameMax - ending.size())) + ending;
}

std::string content_disposition(std::string_view name, bool is_inline) {
  const std::string portable = portable_name(name);
  std::string ascii = portable;
  std::ranges::replace_if(ascii, [](char c) { return static_cast<unsigned char>(c) > '~' || c == '%'; }, '_');
  return fmt::format("{}; filename=\"{}\"; filename*=UTF-8''{}", is_inline ? "inline" : "attachment", ascii,
                     percent_encode(portable, Slash::encode));
}

std::string_view preview_type(std::string_view name) {
  const std::size_t dot = name.rfind('.');
  if (dot == std::string_view::npos) return {};
  const auto* const known = std::ranges::find(kPreviewTypes, to_lower(name.substr(dot + 1)), &PreviewType::extension);
  return known == std::end(kPreviewTypes) ? std::string_view() : known->type;
}

}  // namespace gabion::gateway::links
