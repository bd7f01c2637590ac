#include "gateway/ldap/person.h"

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/iam/people.h"
#include "gateway/iam/provisioning.h"

namespace gabion::gateway::ldap {
namespace {

// A generalized time, taken for UTC, sorts as its digits do.
bool is_past(const std::string& time, WallMicros now) {
  const std::string digits = time.substr(0, time.find_first_not_of("0123456789"));
  return !digits.empty() && digits <= amz_date(now).erase(8, 1);
}

bool has_ended(const Entry& entry, WallMicros now) {
  constexpr WallMicros kDayMicros = 86'400'000'000;
  const std::uint64_t day = parse_u64(entry.values.at("shadowExpire")).value_or(0);  // -1: never
  return (day != 0 && day <= now / kDayMicros) || is_past(entry.values.at("pwdEndTime"), now) ||
         is_past(entry.values.at("krbPrincipalExpiration"), now);
}

bool is_disabled(const Entry& entry, WallMicros now) {
  constexpr std::uint64_t kAccountDisable = 2;                          // Active Directory
  constexpr std::uint64_t kMicrosFrom1601 = 11'644'473'600'000'000;     // its times count 100 ns from that year
  constexpr std::string_view kLockedByAdministrator = "000001010000Z";  // slapo-ppolicy(5)
  const std::uint64_t expires = parse_u64(entry.values.at("accountExpires")).value_or(0);
  return (parse_u64(entry.values.at("userAccountControl")).value_or(0) & kAccountDisable) != 0 ||
         (expires != 0 && expires / 10 <= now + kMicrosFrom1601) || has_ended(entry, now) ||
         entry.values.at("pwdAccountLockedTime") == kLockedByAdministrator ||
         equals_ignoring_case(entry.values.at("nsAccountLock"), "true") ||
         equals_ignoring_case(entry.values.at("ak-active"), "false");
}

std::string permanent_id(const Entry& entry, const std::set<std::string_view>& known) {
  constexpr std::size_t kIdBytesMax = 64;
  std::vector<std::string> attributes{"objectGUID", "entryUUID", "ipaUniqueID", "nsUniqueId"};
  // Only in Authentik is uid an id. Elsewhere it is a name, which can pass to another person.
  if (!entry.values.at("ak-active").empty() && entry.values.at("uid").size() == kIdBytesMax) attributes.emplace_back("uid");
  std::string first;
  for (const std::string& attribute : attributes) {
    const std::string& value = entry.values.at(attribute);
    if (value.empty() || value.size() > kIdBytesMax) continue;
    std::string id = std::string(iam::kLdapIdPrefix) + hex_encode(as_bytes(value));
    if (known.contains(id)) return id;
    if (first.empty()) first = std::move(id);
  }
  return first;
}

// The SIDs of one domain differ only in their last four bytes, a little-endian number.
std::string primary_group_sid(const Entry& entry) {
  constexpr std::size_t kNumberBytes = 4;
  std::string sid = entry.values.at("objectSid");
  const auto number = parse_u64(entry.values.at("primaryGroupID"));
  if (!number || sid.size() <= kNumberBytes) return {};
  sid.resize(sid.size() - kNumberBytes);
  for (std::size_t i = 0; i < kNumberBytes; ++i) sid += static_cast<char>(*number >> (8 * i));
  return sid;
}

}  // namespace

Result<void> Person::check_id() const {
  if (!id.empty()) return {};
  return Error(Errc::denied, "the service account can read no permanent id, such as entryUUID or objectGUID, of " + dn);
}

std::vector<std::string> person_attributes(const std::string& name) {
  const std::set<std::string> all{name,
                                  "objectGUID",
                                  "entryUUID",
                                  "ipaUniqueID",
                                  "nsUniqueId",
                                  "uid",
                                  "displayName",
                                  "cn",
                                  "objectSid",
                                  "primaryGroupID",
                                  "userAccountControl",
                                  "accountExpires",
                                  "pwdAccountLockedTime",
                                  "nsAccountLock",
                                  "pwdEndTime",
                                  "shadowExpire",
                                  "krbPrincipalExpiration",
                                  "ak-active"};
  return {all.begin(), all.end()};
}

std::string display_name_of(const Entry& entry) {
  return iam::clean_display_name(entry.values.at(entry.values.at("displayName").empty() ? "cn" : "displayName"));
}

Person read_person(const Entry& entry, const std::string& name, const std::set<std::string_view>& known, WallMicros now) {
  Person person;
  person.id = permanent_id(entry, known);
  person.dn = entry.dn;
  person.name = entry.values.at(name);
  person.display_name = display_name_of(entry);
  person.primary_group = primary_group_sid(entry);
  person.disabled = is_disabled(entry, now);
  return person;
}

}  // namespace gabion::gateway::ldap
