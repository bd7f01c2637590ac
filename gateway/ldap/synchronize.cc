// The pass that compares all users of a tenant with its directory.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/encoding.h"
#include "common/log.h"
#include "gateway/iam/provisioning.h"
#include "gateway/ldap/denials.h"
#include "gateway/ldap/service.h"

namespace gabion::gateway::ldap {
namespace {

using PeopleById = std::map<std::string, Person>;

// One command changes at most 1,000 records and 1 MiB.
constexpr std::size_t kBatchUsersMax = 400, kBatchBytesMax = 256 * KiB;

// Has the users that exist before the search. Until an entry is found, each counts as disabled.
PeopleById known_people(const iam::TenantData& data) {
  PeopleById people;
  for (const auto& [name, user] : data.users.all()) {
    if (iam::is_directory_user(data.tenant, *user)) people[user->external_id()].disabled = true;
  }
  return people;
}

bool is_missing(const Person& person) { return person.id.empty(); }

void keep_if_known(PeopleById& people, Person person) {
  if (const auto known = people.find(person.id); known != people.end()) known->second = std::move(person);
}

// `only_marked`: those whose entries say that they are disabled, which neither a wrong filter nor lost rights can cause.
PeopleById leavers(PeopleById people, bool only_marked) {
  std::erase_if(people, [&](const auto& entry) { return !entry.second.disabled || (only_marked && is_missing(entry.second)); });
  return people;
}

// The users without an entry, if they are so many that a wrong filter or lost rights are the likelier cause.
std::vector<std::string> mass_departure(const iam::TenantData& data, const PeopleById& people) {
  std::vector<std::string> missing;
  std::size_t enabled = 0;
  for (const auto& [name, user] : data.users.all()) {
    if (user->disabled() || !iam::is_directory_user(data.tenant, *user)) continue;
    ++enabled;
    if (is_missing(people.at(user->external_id()))) missing.push_back(user->name());
  }
  if (missing.size() <= 1 || missing.size() * 2 <= enabled) missing.clear();
  return missing;
}

// Many filters leave disabled entries out, and many offices move them out of the base.
Result<void> find_marked_elsewhere(Reader& reader, PeopleById& people) {
  return reader.for_each_in_domain([&people](Person person) {
    if (person.disabled) keep_if_known(people, std::move(person));
  });
}

Result<void> read_people(Reader& reader, const iam::TenantData& data, PeopleById& people, std::vector<std::string>& problems) {
  const auto keep = [&](Person person) {
    const iam::User* const namesake = data.users.find(person.name);
    if (person.id.empty() && namesake != nullptr && iam::is_directory_user(data.tenant, *namesake) && problems.empty())
      problems.push_back(person.check_id().error().message);
    keep_if_known(people, std::move(person));
  };
  return reader.for_each(keep);
}

// Makes as many changes as fit into one command. Returns whether there may be more.
bool mirror_batch(Mirror& mirror, const iam::TenantData& data, const PeopleById& people) {
  const auto users = data.users.all();
  std::size_t count = 0, bytes = 0;
  for (const auto& [name, user] : users) {
    const auto person = people.find(user->external_id());
    if (person == people.end() || !mirror.update(*user, person->second)) continue;
    bytes += data.users.find(name)->ByteSizeLong();
    constexpr std::size_t kBytesPerChange = 200;
    if (++count >= kBatchUsersMax || bytes + mirror.changes().size() * kBytesPerChange >= kBatchBytesMax) return true;
  }
  return false;
}

void add_mapping_problems(const iam::TenantData& data, const Reader::GroupNames& found, std::vector<std::string>& out) {
  const std::size_t before = out.size();
  const auto groups = mapped_groups(data, data.tenant.ldap());
  for (const iam::LdapSettings::Mapping& mapping : data.tenant.ldap().groups()) {
    if (!groups.contains(mapping.group())) out.push_back(fmt::format("the group that {} maps to was deleted", mapping.dn()));
    if (found.contains(mapping.dn())) continue;
    out.push_back("the directory has no group " + mapping.dn());
    if (groups.contains(mapping.group()) && has_deny(data, *data.groups.find(groups.at(mapping.group()))))
      out.back() += ", which has a Deny, so nobody can sign in for the first time";
  }
  if (out.size() != before) out.emplace_back("correct the groups with `gabion admin ldap set`");
}

// An administrator who acts on such a name would reach the wrong person.
void add_name_problems(const iam::TenantData& data, const PeopleById& people, std::vector<std::string>& problems) {
  const std::size_t most = problems.size() + 5;
  for (const auto& [key, user] : data.users.all()) {
    const auto person = people.find(user->external_id());
    if (person == people.end() || person->second.disabled || problems.size() == most) continue;
    const iam::User* const other = data.users.find(person->second.name);
    if (other == nullptr || other->id() == user->id()) continue;
    problems.push_back(
        fmt::format("the directory's {0} is the user {1}: give the user {0} another name with `gabion admin user rename`, "
                    "or run `gabion admin user bind {0}` if its entry was deleted and made again",
                    other->name(), user->name()));
  }
}

}  // namespace

Context Service::soon() const {
  Context ctx;
  ctx.deadline = clock_.now() + std::chrono::seconds(10);
  return ctx;
}

task<Result<std::vector<Change>>> Service::apply(iam::TenantPtr tenant, People people, bool dry_run) {
  std::vector<Change> all, batch;
  bool has_more = true;
  const iam::Accounts::Edit edit = [&](iam::TenantData& data) -> Result<void> {
    Mirror mirror(data);
    has_more = mirror_batch(mirror, data, people);
    batch = mirror.changes();
    return {};
  };
  iam::TenantData trial = tenant->data();
  while (has_more) {
    if (dry_run) {
      CO_CHECK(edit(trial));
    } else {
      CO_CHECK(co_await change(soon(), tenant, edit));
    }
    for (const Change& each : batch) {
      if (each.kind == Change::Kind::disable && !dry_run)
        LOG(info, "ldap", "disabled a user", field("tenant", tenant->name()), field("user", each.user));
    }
    all.insert(all.end(), batch.begin(), batch.end());
  }
  co_return all;
}

task<Result<bool>> Service::is_access_outdated(iam::TenantPtr tenant) {
  const iam::TenantData& data = tenant->data();
  People people = known_people(data);
  const Work list = [&people](Reader& reader) {
    return reader.for_each([&people](Person person) { keep_if_known(people, std::move(person)); });
  };
  if (!people.empty()) CO_CHECK(co_await read(data, kSyncTime, list));
  co_return std::ranges::any_of(data.users.all(), [&people](const auto& entry) {
    const auto person = people.find(entry.second->external_id());
    return person != people.end() && changes_access(*entry.second, person->second);
  });
}

task<Result<void>> Service::list_people(iam::TenantPtr tenant, SyncOptions options, People& people,
                                        std::vector<std::string>& problems) {
  const iam::TenantData& data = tenant->data();
  const Work list = [&](Reader& reader) {
    people = known_people(data);
    problems.clear();
    return read_people(reader, data, people, problems);
  };
  const auto listed = co_await read(data, kSyncTime, list);
  if (!listed && !options.dry_run) CO_CHECK(co_await apply(tenant, leavers(people, true)));
  if (!listed || options.confirmed || mass_departure(data, people).empty()) co_return listed;
  const Work widen = [&people](Reader& reader) { return find_marked_elsewhere(reader, people); };
  std::ignore = co_await read(data, kSyncTime, widen);  // the service account need not have the right; then they are held
  co_return listed;
}

task<Result<SyncReport>> Service::run_pass(iam::TenantPtr tenant, SyncOptions options) {
  const iam::TenantData& data = tenant->data();
  People people;
  std::vector<std::string> problems;
  CO_CHECK(co_await list_people(tenant, options, people, problems));
  add_name_problems(data, people, problems);
  SyncReport report;
  if (!options.confirmed) report.held = mass_departure(data, people);
  if (!report.held.empty()) {
    problems.push_back(
        fmt::format("{} {} from the directory, which is more than half; they keep their "
                    "access until `gabion admin ldap sync --tenant {} --yes`",
                    report.held.size(), kMassDeparture, tenant->name()));
  }
  // First, because the groups can take long, or fail.
  CO_TRY(report.changes, co_await apply(tenant, leavers(people, !report.held.empty()), options.dry_run));
  std::erase_if(people, [](const auto& entry) { return entry.second.disabled; });

  Reader::GroupNames groups;
  const Work read_groups = [&](Reader& reader) -> Result<void> {
    TRY(groups, reader.read_groups());
    for (auto& [id, person] : people) TRY_OK(reader.add_groups(person));
    return {};
  };
  CO_CHECK(co_await read(data, kSyncTime, read_groups));
  CO_TRY(const auto updates, co_await apply(tenant, std::move(people), options.dry_run));
  report.changes.insert(report.changes.end(), updates.begin(), updates.end());
  const iam::Accounts::Edit name_groups = [&](iam::TenantData& edited) -> Result<void> {
    Mirror(edited).name_groups(groups);
    return {};
  };
  if (!options.dry_run) CO_CHECK(co_await change(soon(), tenant, name_groups));
  add_mapping_problems(data, groups, problems);
  const std::vector<std::string> failures = co_await check_servers(data);
  problems.insert(problems.end(), failures.begin(), failures.end());
  report.problem = fmt::format("{}", fmt::join(problems, "; "));
  co_return report;
}

task<Result<SyncReport>> Service::synchronize(iam::TenantPtr tenant, SyncOptions options) {
  auto report = co_await run_pass(tenant, options);
  if (options.dry_run || stop_.stop_requested()) co_return report;
  const std::string problem = report ? report->problem : report.error().message;
  const iam::Accounts::Edit note = [&problem](iam::TenantData& data) -> Result<void> {
    // It can quote the directory, and a record with invalid text could not be read again.
    data.tenant.set_ldap_problem(is_valid_utf8(problem) ? problem : percent_encode(problem, Slash::keep));
    return {};
  };
  const auto noted = co_await change(soon(), tenant, note);
  if (report && !noted) co_return noted.error();
  co_return report;
}

}  // namespace gabion::gateway::ldap
