#include "gateway/ldap/syntax.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"

namespace gabion::gateway::ldap {
namespace {

bool is_attribute_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-';
}

std::string_view parent_of(std::string_view dn) {
  for (std::size_t i = 0; i < dn.size(); i += dn[i] == '\\' ? 2U : 1U) {
    if (dn[i] == ',') return dn.substr(i + 1);
  }
  return {};
}

}  // namespace

Result<http::Address> parse_url(std::string_view url) {
  if (url.ends_with('/')) url.remove_suffix(1);
  std::string text = to_lower(url);
  const std::size_t last_mark = text.find_last_of(":/]");
  if (last_mark == std::string::npos || text[last_mark] != ':') text += text.starts_with("ldaps:") ? ":636" : ":389";
  auto address = http::Address::parse(text, {"ldaps", "ldap"});
  if (address && address->target.size() <= 1) return address;
  return Error(Errc::invalid, "the directory's URL must be ldaps://HOST[:PORT] or ldap://HOST[:PORT]");
}

Result<std::vector<std::string>> split_urls(std::string text) {
  constexpr std::size_t kUrlsMax = 8;
  std::ranges::replace(text, ',', ' ');
  std::vector<std::string> urls;
  for (const std::string_view url : split(text, ' ')) {
    if (url.empty()) continue;
    TRY_OK(parse_url(url));
    urls.emplace_back(url);
  }
  if (!urls.empty() && urls.size() <= kUrlsMax) return urls;
  return Error(Errc::invalid, fmt::format("a directory has 1 to {} URLs", kUrlsMax));
}

std::string escape_value(std::string_view text) {
  std::string out;
  for (const char c : text) {
    out += is_attribute_character(c) ? std::string(1, c) : fmt::format("\\{:02x}", static_cast<unsigned char>(c));
  }
  return out;
}

std::string fill_filter(std::string_view filter, std::string_view value) {
  std::string out;
  for (std::size_t at = filter.find("%s"); at != std::string_view::npos; at = filter.find("%s")) {
    out.append(filter.substr(0, at)).append(value);
    filter.remove_prefix(at + 2);
  }
  return out.append(filter);
}

Result<std::string> name_attribute(std::string_view filter) {
  const std::size_t end = filter.find("=%s)"), open = filter.rfind('(', end);
  if (end != std::string_view::npos && open != std::string_view::npos) {
    const std::string_view name = filter.substr(open + 1, end - open - 1);
    if (!name.empty() && std::ranges::all_of(name, is_attribute_character)) return std::string(name);
  }
  return Error(Errc::invalid, "the user filter must contain (ATTRIBUTE=%s), such as (uid=%s) or (sAMAccountName=%s)");
}

std::string_view common_ancestor(std::string_view first, std::string_view second) {
  while (!equals_ignoring_case(first, second)) {
    std::string_view& longer = first.size() >= second.size() ? first : second;
    longer = parent_of(longer);
  }
  return first;
}

std::string_view domain_of(std::string_view dn) {
  for (std::string_view rest = dn; !rest.empty(); rest = trim(parent_of(rest))) {
    if (equals_ignoring_case(rest.substr(0, 3), "dc=")) return rest;
  }
  return dn;
}

}  // namespace gabion::gateway::ldap
