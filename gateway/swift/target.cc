#include "gateway/swift/target.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "gateway/objects/names.h"
#include "gateway/swift/limits.h"

namespace gabion::gateway::swift {
namespace {

bool is_path_text(std::string_view text) { return text.find('\0') == std::string_view::npos && is_valid_utf8(text); }

// Removes the text up to the first `separator`, and the separator, from `rest`.
std::string_view take_until(std::string_view& rest, char separator) {
  const std::string_view taken = rest.substr(0, rest.find(separator));
  rest.remove_prefix(std::min(taken.size() + 1, rest.size()));
  return taken;
}

std::string decode_query_text(std::string_view raw) {
  std::string text(raw);
  std::replace(text.begin(), text.end(), '+', ' ');
  return decode_leniently(text);
}

Outcome<> check_name_length(const s3::ErrorCode& code, std::string_view what, std::string_view name, std::size_t limit) {
  if (name.size() <= limit) return {};
  return Failure(code, fmt::format("{} name length of {} longer than {}", what, name.size(), limit));
}

}  // namespace

const std::string* Target::find(std::string_view name) const {
  for (const auto& [known, value] : query) {
    if (known == name) return &value;
  }
  return nullptr;
}

std::string_view Target::get(std::string_view name) const {
  const std::string* value = find(name);
  return value ? std::string_view(*value) : std::string_view();
}

Outcome<Target> parse_target(std::string_view target) {
  Target out;
  const std::string path = decode_leniently(take_until(target, '?'));
  while (!target.empty()) {
    std::string_view value = take_until(target, '&');
    const std::string_view name = take_until(value, '=');
    out.query.emplace_back(decode_query_text(name), decode_query_text(value));
  }
  if (!is_path_text(path)) return Failure(kUnmet, "Invalid UTF8 or contains NULL");
  if (path == "/info") return out;

  std::string_view rest = path;
  if (!take_until(rest, '/').empty()) return Failure(kNotFound);
  const std::string_view version = take_until(rest, '/');
  if (!version.empty() && rest.empty()) return Failure(kUnmet, "Bad URL");
  if (version != "v1" && version != "v1.0") return Failure(kNotFound, "Swift paths begin with /v1/");
  out.account = take_until(rest, '/');
  out.container = take_until(rest, '/');
  out.object = rest;
  if (out.account.empty()) return Failure(kNotFound, "The path has no account name");
  if (out.container.empty() && !out.object.empty()) return Failure(kNotFound, "The path has no container name");
  TRY_OK(check_name_length(kBadRequest, "Account", out.account, kAccountNameBytesMax));
  TRY_OK(check_name_length(kContainerNameTooLong, "Container", out.container, kContainerNameBytesMax));
  TRY_OK(check_name_length(kBadRequest, "Object", out.object, objects::kKeyBytesMax));
  return out;
}

std::optional<ObjectPath> parse_object_path(std::string_view text) {
  if (text.starts_with('/')) text.remove_prefix(1);
  const std::string_view container = take_until(text, '/');
  if (!is_container_name(container) || text.empty() || !objects::check_key(text)) return std::nullopt;
  return ObjectPath(std::string(container), std::string(text));
}

bool is_container_name(std::string_view name) {
  return !name.empty() && name.size() <= kContainerNameBytesMax && name.find('/') == std::string_view::npos && is_path_text(name);
}

std::string quote(std::string_view text) { return percent_encode(text, Slash::keep); }

std::string_view bare_etag(std::string_view etag) {
  return etag.size() >= 2 && etag.starts_with('"') && etag.ends_with('"') ? etag.substr(1, etag.size() - 2) : etag;
}

}  // namespace gabion::gateway::swift
