#include "gateway/ldap/reader.h"

#include <fmt/format.h>

#include "common/encoding.h"
#include "common/text.h"
#include "gateway/iam/provisioning.h"
#include "gateway/ldap/syntax.h"

namespace gabion::gateway::ldap {
namespace {

constexpr std::size_t kIdBytesMax = 64;

bool has_ended(const Entry& entry, WallMicros now) {
  constexpr WallMicros kDayMicros = 86'400'000'000;
  const std::uint64_t day = parse_u64(entry.values.at("shadowExpire")).value_or(0);  // -1: never
  // A generalized time, taken for UTC, sorts as its digits do.
  const std::string& end = entry.values.at("pwdEndTime");
  const std::string digits = end.substr(0, end.find_first_not_of("0123456789"));
  return (day != 0 && day <= now / kDayMicros) || (!digits.empty() && digits <= amz_date(now).erase(8, 1));
}

bool is_disabled(const Entry& entry, WallMicros now) {
  constexpr std::uint64_t kAccountDisable = 2;                          // Active Directory
  constexpr std::uint64_t kMicrosFrom1601 = 11'644'473'600'000'000;     // its times count 100 ns from that year
  constexpr std::string_view kLockedByAdministrator = "000001010000Z";  // slapo-ppolicy(5)
  const std::uint64_t expires = parse_u64(entry.values.at("accountExpires")).value_or(0);
  return (parse_u64(entry.values.at("userAccountControl")).value_or(0) & kAccountDisable) != 0 ||
         (expires != 0 && expires / 10 <= now + kMicrosFrom1601) || has_ended(entry, now) ||
         entry.values.at("pwdAccountLockedTime") == kLockedByAdministrator ||
         equals_ignoring_case(entry.values.at("nsAccountLock"), "true");
}

// The object classes let a server use its index, where it has none for these attributes.
std::string member_filter(std::string_view dn) {
  return fmt::format("(|(member={0})(&(objectClass=groupOfUniqueNames)(uniqueMember={0})))", escape_value(dn));
}
std::string member_filter(const Person& person) {
  return fmt::format("(|{}(&(objectClass=posixGroup)(memberUid={})))", member_filter(person.dn), escape_value(person.name));
}

}  // namespace

Result<void> Reader::open() {
  TRY_OK(connection_.open(settings_.url(), settings_.ca()));
  TRY(const bool is_bound, connection_.bind(settings_.bind_dn(), settings_.password()));
  if (!is_bound) return Error(Errc::unavailable, "the directory rejects the service account " + settings_.bind_dn());
  if (settings_.groups().empty()) return {};
  TRY(const auto base, find_dns(settings_.base(), ""));
  group_base_ = base.empty() ? settings_.base() : base.front();
  for (const iam::LdapSettings::Mapping& mapping : settings_.groups()) {
    const auto found = find_dns(mapping.dn(), "");
    if (!found && found.error().code != Errc::not_found) return found.error();
    if (!found || found->empty()) {
      missing_groups_.push_back(mapping.dn());
      continue;
    }
    mapped_.emplace(found->front(), mapping.group());
    group_base_ = std::string(common_ancestor(group_base_, found->front()));
  }
  return {};
}

Result<std::vector<std::string>> Reader::find_dns(const std::string& base, std::string filter) {
  std::vector<std::string> dns;
  const Connection::Visit collect = [&dns](const Entry& entry) -> Result<void> {
    if (dns.size() >= kGroupsMax) return Error(Errc::too_large, fmt::format("an entry is in more than {} groups", kGroupsMax));
    dns.push_back(to_lower(entry.dn));
    return {};
  };
  TRY_OK(connection_.search({base, std::move(filter), {}}, collect));
  return dns;
}

Result<void> Reader::search_people(std::string_view pattern, const std::function<void(Person)>& visit) {
  TRY(const std::string name, name_attribute(settings_.user_filter()));
  Search search{settings_.base(),
                fill_filter(settings_.user_filter(), pattern),
                {name, "entryUUID", "objectGUID", "userAccountControl", "accountExpires", "pwdAccountLockedTime", "nsAccountLock",
                 "pwdEndTime", "shadowExpire"}};
  return connection_.search(std::move(search), [&](const Entry& entry) -> Result<void> {
    const std::string& id = entry.values.at(entry.values.at("objectGUID").empty() ? "entryUUID" : "objectGUID");
    if (id.empty() || id.size() > kIdBytesMax) {
      return Error(Errc::unavailable, "the service account can read neither entryUUID nor objectGUID of " + entry.dn);
    }
    visit({std::string(iam::kLdapIdPrefix) + hex_encode(as_bytes(id)),
           entry.dn,
           entry.values.at(name),
           is_disabled(entry, now_),
           {}});
    return {};
  });
}

Result<std::optional<Person>> Reader::find(std::string_view name) {
  std::optional<Person> found;
  std::size_t matches = 0;
  const auto keep = [&](Person person) {
    found = std::move(person);
    ++matches;
  };
  TRY_OK(search_people(escape_value(name), keep));
  return matches == 1 ? found : std::nullopt;
}

// Walks upwards from the member. That needs no memberOf overlay, and Active Directory's limit on values does not apply.
Result<void> Reader::add_groups(Person& person) {
  if (mapped_.empty()) return {};
  TRY(const auto direct, find_dns(group_base_, member_filter(person)));
  std::vector<std::string> pending = direct;
  std::set<std::string> seen(direct.begin(), direct.end());
  while (!pending.empty()) {
    if (seen.size() > kGroupsMax)
      return Error(Errc::too_large, fmt::format("{} is in more than {} groups", person.dn, kGroupsMax));
    const std::string group = std::move(pending.back());
    pending.pop_back();
    if (!parents_.contains(group)) {
      TRY(parents_[group], find_dns(group_base_, member_filter(group)));
    }
    for (const std::string& parent : parents_[group]) {
      if (seen.insert(parent).second) pending.push_back(parent);
    }
  }
  for (const auto& [dn, group] : mapped_) {
    if (seen.contains(dn)) person.groups.insert(group);
  }
  return {};
}

}  // namespace gabion::gateway::ldap
