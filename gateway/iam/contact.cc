#include "gateway/iam/contact.h"

#include <algorithm>

#include "common/encoding.h"
#include "common/text.h"
#include "common/typed.h"
#include "gateway/iam/names.h"

namespace gabion::gateway::iam {
namespace {

constexpr std::size_t kMailAddressMax = 254;

bool is_dotted_name(std::string_view text, std::string_view symbols) {
  const auto is_allowed = [symbols](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || symbols.find(c) != symbols.npos;
  };
  const auto is_part = [&](std::string_view part) { return !part.empty() && std::ranges::all_of(part, is_allowed); };
  return !text.empty() && std::ranges::all_of(split(text, '.'), is_part);
}

}  // namespace

Result<std::string> parse_mail_address(std::string_view text) {
  text = strip(text);
  if (const std::size_t open = text.find('<'); open != text.npos && text.ends_with('>')) {
    text = strip(text.substr(open + 1, text.size() - open - 2));
  }
  if (to_lower(text).starts_with("mailto:")) text.remove_prefix(text.find(':') + 1);
  const std::size_t at = text.find('@');
  if (at == text.npos || text.size() > kMailAddressMax || !is_dotted_name(text.substr(0, at), "#$&'*+-/=?^_`{}~") ||
      !is_dotted_name(text.substr(at + 1), "-")) {
    return Error(Errc::invalid, "give one email address such as ann@example.com, in at most 254 ASCII characters");
  }
  return std::string(text.substr(0, at)) + to_lower(text.substr(at));
}

Result<void> set_mail_address(User& user, std::string_view text, Rng& rng) {
  std::string address;
  if (!strip(text).empty()) {
    TRY(address, parse_mail_address(text));
  }
  if (address == user.contact().address()) return {};
  Contact& contact = *user.mutable_contact();
  if (!contact.address().empty()) user.clear_password_link();  // it may have been mailed to the former address
  contact.set_address(std::move(address));
  distrust_mail_address(user, rng);
  return {};
}

void distrust_mail_address(User& user, Rng& rng) {
  if (!user.has_contact()) return;
  user.mutable_contact()->set_confirmed(false);
  user.mutable_contact()->set_code(hex_encode(as_bytes(make_secret(rng).substr(0, 20))));
}

Result<void> set_language(User& user, std::string_view tag) {
  const std::string lower = to_lower(strip(tag)), primary = lower.substr(0, lower.find_first_of("-_"));
  if (primary != "en" && primary != "zh") return Error(Errc::invalid, "the language must be en or zh-CN");
  user.mutable_contact()->set_language(primary == "en" ? "en" : "zh-CN");
  return {};
}

}  // namespace gabion::gateway::iam
