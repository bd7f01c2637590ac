#include "server/config/values.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <utility>

#include "common/characters.h"
#include "common/text.h"
#include "common/typed.h"

namespace gabion::serve {
namespace {

constexpr std::array<std::string_view, 13> kLowerCaseSettings = {
    "log.level",      "log.format",       "audit.on_failure",        "master_key",
    "proxy_headers",  "proxy_protocol",   "customer_keys_over_http", "cluster.roles",
    "admin.metrics",  "s3.leading_slash", "s3.object_acls",          "s3.metrics",
    "s3.policy_rules"};

bool is_lower_case_setting(const Option& option) { return std::ranges::count(kLowerCaseSettings, option.key) != 0; }

// Whether `piece`, which follows a comma, is the rest of `item`.
bool continues_item(std::string_view item, std::string_view piece) {
  if (item.starts_with('/')) return !piece.starts_with('/') && !piece.starts_with("./") && !piece.starts_with("../");
  const bool is_named_place = item.find('=') != std::string_view::npos && item.find('/') != std::string_view::npos;
  // A URL may have several hosts, and a query after them.
  const std::size_t mark = piece.find_first_of(item.find("://") == std::string_view::npos ? "=" : "=?");
  return is_named_place && (mark == std::string_view::npos || piece[mark] == '?');
}

std::string default_text(const Option& option) {
  const auto* member = std::get_if<std::string Config::*>(&option.target);
  return member == nullptr ? std::string() : Config().*(*member);
}

std::string usual_spelling(const Option& option, std::string_view text) {
  if (const auto on = parse_switch(text); on && is_switch(option)) {
    if (default_text(option).starts_with('o')) return *on ? "on" : "off";
    return *on ? "yes" : "no";
  }
  static constexpr std::array<std::array<std::string_view, 3>, 7> kSpellings = {{
      {"log.level", "warning", "warn"},
      {"log.level", "err", "error"},
      {"log.level", "information", "info"},
      {"log.level", "trace", "debug"},
      {"s3.object_ownership", "BucketOwnerEnforced", "BucketOwnerEnforced"},
      {"s3.object_ownership", "BucketOwnerPreferred", "BucketOwnerPreferred"},
      {"s3.object_ownership", "ObjectWriter", "ObjectWriter"},
  }};
  for (const auto& [key, typed, meant] : kSpellings) {
    if (option.key == key && equals_ignoring_case(text, typed)) return std::string(meant);
  }
  return is_lower_case_setting(option) ? to_lower(text) : std::string(text);
}

Result<void> assign_number(Config& config, const Option& option, std::string_view text) {
  const auto& number = std::get<Number>(option.target);
  const auto value = number.unit == Unit::bytes      ? (option.key.ends_with("rate") ? parse_byte_rate(text) : parse_size(text))
                     : number.unit == Unit::seconds  ? parse_seconds(text)
                     : option.key.ends_with("_days") ? parse_days(text)
                                                     : parse_count(text);
  static constexpr std::string_view kExamples[] = {"a number", "a size such as 64MiB or 1.5TB",
                                                   "a time in whole seconds, such as 30s, 1h30m or 2w"};
  if (!value) return Error(Errc::invalid, fmt::format("'{}' is not {}", text, kExamples[static_cast<int>(number.unit)]));
  if (*value < number.least || *value > number.most) {
    static constexpr std::string_view kUnits[] = {"", " bytes", " seconds"};
    return Error(Errc::invalid, fmt::format("{} is not between {} and {}{}", *value, number.least, number.most,
                                            kUnits[static_cast<int>(number.unit)]));
  }
  config.*number.member = *value;
  return {};
}

std::string toml_string(std::string_view text) {
  std::string out = "\"";
  while (!text.empty()) {
    const Character next = first_character(text);
    if (next.code == '"' || next.code == '\\') out += '\\';
    if (!next.valid || next.is_control())
      out += fmt::format("\\u{:04x}", static_cast<std::uint32_t>(next.code));
    else
      out += text.substr(0, next.bytes);
    text.remove_prefix(next.bytes);
  }
  return out + '"';
}

}  // namespace

std::vector<std::string> split_list(std::string_view text) {
  std::error_code ignored;
  if (text.find(',') != std::string_view::npos && std::filesystem::exists(text, ignored)) return {std::string(text)};
  std::vector<std::string> items;
  for (const std::string_view piece : split(text, ',')) {
    if (strip(piece).empty()) continue;
    if (!items.empty() && continues_item(items.back(), strip(piece)))
      items.back().append(",").append(piece);
    else
      items.emplace_back(strip(piece));
  }
  return items;
}

bool is_switch(const Option& option) {
  return parse_switch(default_text(option)).has_value() || option.key == "customer_keys_over_http";
}

std::vector<std::string>* list_of(Config& config, const Option& option) {
  const auto* member = std::get_if<std::vector<std::string> Config::*>(&option.target);
  return member == nullptr ? nullptr : &(config.*(*member));
}

void assign_items(Config& config, const Option& option, std::vector<std::string> items) {
  if (is_lower_case_setting(option)) std::ranges::transform(items, items.begin(), to_lower);
  *list_of(config, option) = std::move(items);
}

Result<void> assign(Config& config, const Option& option, std::string_view text) {
  text = strip(text);
  if (std::holds_alternative<Number>(option.target)) return assign_number(config, option, text);
  if (const auto* member = std::get_if<std::string Config::*>(&option.target)) {
    config.*(*member) = usual_spelling(option, text);
  } else {
    assign_items(config, option, split_list(text));
  }
  return {};
}

std::string value_text(const Config& config, const Option& option) {
  if (const auto* member = std::get_if<std::string Config::*>(&option.target)) return toml_string(config.*(*member));
  if (const auto* number = std::get_if<Number>(&option.target)) return std::to_string(config.*(number->member));
  std::string out = "[";
  for (const std::string& item : config.*std::get<std::vector<std::string> Config::*>(option.target)) {
    out += (out.size() > 1 ? ", " : "") + toml_string(item);
  }
  return out + "]";
}

}  // namespace gabion::serve
