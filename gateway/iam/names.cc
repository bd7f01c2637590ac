#include "gateway/iam/names.h"

#include <fmt/format.h>

#include <algorithm>

namespace gabion::gateway::iam {
namespace {

constexpr std::size_t kPathMax = 512;

bool is_letter_or_digit(char c) { return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9'); }

std::string random_text(std::string_view alphabet, std::size_t length, Rng& rng) {
  std::string text;
  for (std::size_t i = 0; i < length; ++i) text.push_back(alphabet[rng.below(alphabet.size())]);
  return text;
}

}  // namespace

Result<void> check_tenant_name(std::string_view name) {
  const auto fits = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; };
  const bool good = name.size() >= 3 && name.size() <= 63 && std::all_of(name.begin(), name.end(), fits) &&
                    name.front() != '-' && name.back() != '-';
  if (good) return {};
  return Error(Errc::invalid, "a tenant's name has 3 to 63 lower-case letters, digits and hyphens, and no hyphen at either end");
}

Result<void> check_name(std::string_view name, std::size_t length_max, std::string_view what) {
  const auto fits = [](char c) { return is_letter_or_digit(c) || std::string_view("+=,.@_-").find(c) != std::string_view::npos; };
  if (!name.empty() && name.size() <= length_max && std::all_of(name.begin(), name.end(), fits)) return {};
  return Error(Errc::invalid, fmt::format("{} must have 1 to {} letters, digits and characters of +=,.@_-", what, length_max));
}

Result<void> check_path(std::string_view path) {
  const auto fits = [](char c) { return c > ' ' && c <= '~'; };
  const bool good = !path.empty() && path.size() <= kPathMax && path.front() == '/' && path.back() == '/' &&
                    std::all_of(path.begin(), path.end(), fits);
  if (good) return {};
  return Error(Errc::invalid, "a path begins and ends with '/' and has at most 512 visible characters");
}

std::string make_arn(std::string_view tenant, std::string_view kind, std::string_view path, std::string_view name) {
  return fmt::format("arn:aws:iam::{}:{}{}{}", tenant, kind, path, name);
}

std::string make_id(std::string_view prefix, Rng& rng) {
  const std::size_t length = prefix == "AKIA" || prefix == "ASIA" ? 16 : 17;
  return std::string(prefix) + random_text("ABCDEFGHIJKLMNOPQRSTUVWXYZ234567", length, rng);
}

std::string make_secret(Rng& rng) {
  return random_text("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789", 40, rng);
}

}  // namespace gabion::gateway::iam
