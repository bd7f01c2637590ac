#include "gateway/policy/account_number.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstdint>

#include "common/bytes.h"
#include "common/crypto/digest.h"

namespace gabion::gateway::policy {
namespace {

constexpr std::size_t kAccountDigits = 12;
// None begins with a zero, which YAML and spreadsheets would drop.
constexpr std::uint64_t kFirstAccountNumber = 100'000'000'000;

bool is_decimal_digit(char c) { return c >= '0' && c <= '9'; }

}  // namespace

bool is_account_number(std::string_view text) {
  return text.size() == kAccountDigits && std::ranges::all_of(text, is_decimal_digit);
}

std::string account_number(std::string_view tenant) {
  if (is_account_number(tenant)) return std::string(tenant);
  const std::uint64_t hash = load_be64(sha256(as_bytes(tenant)).data());
  return fmt::format("{}", kFirstAccountNumber + hash % (9 * kFirstAccountNumber));
}

bool is_account_of(std::string_view account, std::string_view tenant) {
  return account == tenant || (!tenant.empty() && is_account_number(account) && account == account_number(tenant));
}

bool mentions_account_number(std::string_view text) {
  std::size_t run = 0;
  return std::ranges::any_of(text, [&run](char c) {
    run = is_decimal_digit(c) ? run + 1 : 0;
    return run == kAccountDigits;
  });
}

std::optional<std::string_view> account_in(std::string_view arn) {
  constexpr std::string_view kIam = "arn:aws:iam::", kSts = "arn:aws:sts::";
  if (!arn.starts_with(kIam) && !arn.starts_with(kSts)) return std::nullopt;
  const std::size_t end = arn.find(':', kIam.size());
  if (end == std::string_view::npos || end == kIam.size()) return std::nullopt;
  const std::string_view account = arn.substr(kIam.size(), end - kIam.size());
  return account == "aws" ? std::nullopt : std::optional(account);
}

std::string with_account(std::string_view arn, std::string_view account) {
  std::string out(arn);
  if (const auto old = account_in(arn)) out.replace(static_cast<std::size_t>(old->data() - arn.data()), old->size(), account);
  return out;
}

std::string with_account_number(std::string_view arn) { return with_account(arn, account_number(account_in(arn).value_or(""))); }

}  // namespace gabion::gateway::policy
