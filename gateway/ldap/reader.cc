#include "gateway/ldap/reader.h"

#include <fmt/format.h>

#include "common/text.h"
#include "gateway/ldap/denials.h"
#include "gateway/ldap/syntax.h"

namespace gabion::gateway::ldap {
namespace {

constexpr std::size_t kGroupsPerSearch = 100;
// Stands for the id of anybody who has no user yet, and so may belong to any group.
constexpr std::string_view kAnyNewcomer = "newcomer";

// The object classes let a server use its index, where it has none for these attributes.
std::string member_conditions(std::string_view dn) {
  return fmt::format("(member={0})(&(objectClass=groupOfUniqueNames)(uniqueMember={0}))", escape_value(dn));
}
// A primary group does not list its members.
std::string member_conditions(const Person& person) {
  const std::string primary =
      person.primary_group.empty() ? "" : fmt::format("(objectSid={})", escape_value(person.primary_group));
  return fmt::format("{}(&(objectClass=posixGroup)(memberUid={})){}", primary, escape_value(person.name),
                     member_conditions(person.dn));
}

}  // namespace

Reader::Reader(const iam::TenantData& data, Spellings& spellings, WallMicros now, std::stop_token stop)
    : settings_(data.tenant.ldap()), spellings_(spellings), now_(now), connection_(std::move(stop)) {
  for (const auto& [name, user] : data.users.all()) known_ids_.insert(user->external_id());
  for (const auto& [key, group] : data.groups.all()) {
    if (std::ranges::count(settings_.groups(), group->id(), &iam::LdapSettings::Mapping::group) == 0 || !has_deny(data, *group))
      continue;
    denied_.emplace(group->id(), kAnyNewcomer);
    for (const auto& [name, user] : data.users.all()) {
      if (std::ranges::count(user->groups(), key) != 0) denied_.emplace(group->id(), user->external_id());
    }
  }
}

Result<void> Reader::open(const std::string& url, const std::string& password) {
  TRY(name_attribute_, name_attribute(settings_.user_filter()));
  TRY_OK(connection_.open(url, settings_.ca()));
  TRY(const bool is_bound, connection_.bind(settings_.bind_dn(), password));
  if (is_bound) return {};
  return Error(Errc::unavailable, "the directory rejects the service account " + settings_.bind_dn());
}

Result<std::optional<std::string>> Reader::look_up(const std::string& dn) {
  std::optional<std::string> name;
  const Connection::Visit note = [&](const Entry& entry) -> Result<void> {
    spellings_[dn] = to_lower(name ? dn : entry.dn);  // lldap returns all entries for its root
    name = display_name_of(entry);
    return {};
  };
  const auto searched = connection_.search({dn, "", {"displayName", "cn"}}, note);
  if (!searched && searched.error().code != Errc::not_found) return searched.error();
  return name;
}

Result<Reader::GroupNames> Reader::read_groups() {
  spellings_.clear();
  GroupNames names;
  for (const iam::LdapSettings::Mapping& mapping : settings_.groups()) {
    TRY(const auto name, look_up(mapping.dn()));
    if (name) names[mapping.dn()] = *name;
  }
  return names;
}

Result<void> Reader::locate_groups() {
  if (!spellings_.contains(settings_.base())) TRY_OK(look_up(settings_.base()));
  std::string_view base = spellings_.try_emplace(settings_.base(), settings_.base()).first->second;
  for (const iam::LdapSettings::Mapping& mapping : settings_.groups()) {
    if (!spellings_.contains(mapping.dn())) TRY_OK(look_up(mapping.dn()));
    if (spellings_.contains(mapping.dn())) base = common_ancestor(base, spellings_.at(mapping.dn()));
  }
  group_base_ = base;
  return {};
}

Result<void> Reader::search_people(std::string base, std::string filter, std::size_t limit, const Visit& visit) {
  Search search{std::move(base), std::move(filter), person_attributes(name_attribute_), limit};
  return connection_.search(std::move(search), [&](const Entry& entry) -> Result<void> {
    visit(read_person(entry, name_attribute_, known_ids_, now_));
    return {};
  });
}

Result<std::optional<Person>> Reader::find(std::string_view name) {
  std::vector<Person> found;
  const auto keep = [&found](Person person) { found.push_back(std::move(person)); };
  TRY_OK(search_people(settings_.base(), fill_filter(settings_.user_filter(), escape_value(name)), 2, keep));
  return found.size() == 1 ? std::optional(found.front()) : std::nullopt;
}

Result<void> Reader::for_each(const Visit& visit) {
  return search_people(settings_.base(), fill_filter(settings_.user_filter(), "*"), 0, visit);
}

Result<void> Reader::for_each_in_domain(const Visit& visit) {
  return search_people(std::string(domain_of(settings_.base())), fmt::format("({}=*)", name_attribute_), 0, visit);
}

Result<void> Reader::for_each_containing(std::string_view text, std::size_t limit, const Visit& visit) {
  std::string filter = fmt::format("(&{0}(|({1}=*{2}*)(displayName=*{2}*)(cn=*{2}*)))", fill_filter(settings_.user_filter(), "*"),
                                   name_attribute_, escape_value(text));
  return search_people(settings_.base(), std::move(filter), limit, visit);
}

// Those that meet any of the conditions.
Result<Reader::Dns> Reader::find_groups(const std::string& conditions) {
  if (!group_base_) TRY_OK(locate_groups());
  Dns dns;
  const Connection::Visit collect = [&dns](const Entry& entry) -> Result<void> {
    if (dns.size() >= kGroupsMax) return Error(Errc::too_large, fmt::format("an entry is in more than {} groups", kGroupsMax));
    dns.push_back(to_lower(entry.dn));
    return {};
  };
  TRY_OK(connection_.search({group_base_.value_or(""), fmt::format("(|{})", conditions), {}}, collect));
  return dns;
}

Result<Reader::Dns> Reader::find_parents(const Dns& groups) {
  std::string conditions;
  for (const std::string& group : groups) conditions += member_conditions(group);
  TRY(Dns parents, find_groups(conditions));
  if (parents.empty()) top_groups_.insert(groups.begin(), groups.end());
  return parents;
}

// Walks upwards from the member. That needs no memberOf overlay, and Active Directory's limit on values does not apply.
Result<void> Reader::add_groups(Person& person) {
  Dns pending;
  if (!settings_.groups().empty()) {
    TRY(pending, find_groups(member_conditions(person)));
  }
  std::set<std::string> seen;
  while (!pending.empty()) {
    Dns batch;
    for (; !pending.empty() && batch.size() < kGroupsPerSearch; pending.pop_back()) {
      if (seen.insert(pending.back()).second && !top_groups_.contains(pending.back())) batch.push_back(pending.back());
    }
    if (seen.size() > kGroupsMax)
      return Error(Errc::too_large, fmt::format("{} is in more than {} groups", person.dn, kGroupsMax));
    if (batch.empty()) break;
    TRY(const Dns parents, find_parents(batch));
    pending.insert(pending.end(), parents.begin(), parents.end());
  }
  std::set<std::string>& groups = person.groups.emplace();
  const std::string_view member = known_ids_.contains(person.id) ? std::string_view(person.id) : kAnyNewcomer;
  for (const iam::LdapSettings::Mapping& mapping : settings_.groups()) {
    const auto spelled = spellings_.find(mapping.dn());
    if (spelled != spellings_.end() && seen.contains(spelled->second)) groups.insert(mapping.group());
    if (groups.contains(mapping.group()) || !denied_.contains({mapping.group(), member})) continue;
    // Renaming the directory's group must not lift its Deny.
    TRY(const auto present, look_up(mapping.dn()));
    if (present) continue;
    if (member == kAnyNewcomer) {
      return Error(Errc::conflict, fmt::format("the directory has no group {}, whose Deny may apply to this new person; "
                                               "correct the groups with `gabion admin ldap set`",
                                               mapping.dn()));
    }
    groups.insert(mapping.group());
  }
  return {};
}

}  // namespace gabion::gateway::ldap
