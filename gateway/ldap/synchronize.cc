// The pass that compares all users of a tenant with its directory.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/encoding.h"
#include "common/log.h"
#include "gateway/iam/provisioning.h"
#include "gateway/ldap/service.h"

namespace gabion::gateway::ldap {
namespace {

using PeopleById = std::map<std::string, Person>;

// One command changes at most 1,000 records and 1 MiB.
constexpr std::size_t kBatchUsersMax = 400, kBatchBytesMax = 256 * KiB;

// Has only the users that existed before the search. Those without an entry count as disabled.
Result<PeopleById> read_people(Reader& reader, const iam::TenantData& data) {
  PeopleById people;
  for (const auto& [name, user] : data.users.all()) {
    if (iam::is_directory_user(data.tenant, *user)) people[user->external_id()].disabled = true;
  }
  const auto keep = [&people](Person person) {
    if (const auto known = people.find(person.id); known != people.end()) known->second = std::move(person);
  };
  TRY_OK(reader.for_each(keep));
  for (auto& [id, person] : people) {
    if (!person.disabled) TRY_OK(reader.add_groups(person));
  }
  return people;
}

// So many departures are more likely a wrong filter, or a service account that has lost its rights.
std::vector<std::string> hold_mass_departure(const iam::TenantData& data, PeopleById& people) {
  std::vector<std::string> leaving;
  std::size_t enabled = 0;
  for (const auto& [name, user] : data.users.all()) {
    if (user->disabled() || !iam::is_directory_user(data.tenant, *user)) continue;
    ++enabled;
    if (people.at(user->external_id()).disabled) leaving.push_back(user->name());
  }
  if (leaving.size() <= 1 || leaving.size() * 10 <= enabled) return {};
  std::erase_if(people, [](const auto& entry) { return entry.second.disabled; });
  return leaving;
}

// Makes as many changes as fit into one command; none once all are made.
std::vector<Change> mirror_batch(iam::TenantData& data, const PeopleById& people) {
  Mirror mirror(data);
  const auto users = data.users.all();
  std::size_t count = 0, bytes = 0;
  for (const auto& [name, user] : users) {
    const auto person = people.find(user->external_id());
    if (person == people.end() || !mirror.update(*user, person->second)) continue;
    bytes += user->ByteSizeLong();
    constexpr std::size_t kBytesPerChange = 200;
    if (++count >= kBatchUsersMax || bytes + mirror.changes().size() * kBytesPerChange >= kBatchBytesMax) break;
  }
  return mirror.changes();
}

std::vector<Change> rehearse(iam::TenantData data, const PeopleById& people) {
  std::vector<Change> all;
  for (auto batch = mirror_batch(data, people); !batch.empty(); batch = mirror_batch(data, people)) {
    all.insert(all.end(), batch.begin(), batch.end());
  }
  return all;
}

std::vector<std::string> mapping_problems(const Reader& reader, const iam::TenantData& data) {
  std::vector<std::string> out;
  const auto groups = mapped_groups(data, data.tenant.ldap());
  for (const iam::LdapSettings::Mapping& mapping : data.tenant.ldap().groups()) {
    if (!groups.contains(mapping.group())) out.push_back(fmt::format("the group that {} maps to was deleted", mapping.dn()));
  }
  for (const std::string& dn : reader.missing_groups()) out.push_back("the directory has no group " + dn);
  if (!out.empty()) out.emplace_back("correct the groups with `gabion admin ldap set`");
  return out;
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
        fmt::format("the directory's {0} is the user {1}: give the user {0} another name with `gabion admin user rename`",
                    other->name(), user->name()));
  }
}

}  // namespace

Context Service::soon() const {
  Context ctx;
  ctx.deadline = clock_.now() + std::chrono::seconds(10);
  return ctx;
}

task<Result<std::vector<Change>>> Service::apply(iam::TenantPtr tenant, People people) {
  std::vector<Change> all, batch;
  const iam::Accounts::Edit edit = [&](iam::TenantData& data) -> Result<void> {
    batch = mirror_batch(data, people);
    return {};
  };
  do {
    CO_CHECK(co_await change(soon(), tenant, edit));
    for (const Change& each : batch) {
      if (each.kind == Change::Kind::disable)
        LOG(info, "ldap", "disabled a user", field("tenant", tenant->name()), field("user", each.user));
    }
    all.insert(all.end(), batch.begin(), batch.end());
  } while (!batch.empty());
  co_return all;
}

task<Result<SyncReport>> Service::run_pass(iam::TenantPtr tenant, SyncOptions options) {
  const iam::TenantData& data = tenant->data();
  People people;
  std::vector<std::string> problems;
  const Work work = [&](Reader& reader) -> Result<void> {
    problems = mapping_problems(reader, data);
    TRY(people, read_people(reader, data));
    return {};
  };
  CO_CHECK(co_await read(data.tenant, work));
  add_name_problems(data, people, problems);
  SyncReport report;
  if (!options.confirmed) report.held = hold_mass_departure(data, people);
  if (!report.held.empty()) {
    problems.push_back(
        fmt::format("{} {}, which is more than a tenth; they keep their "
                    "access until `gabion admin ldap sync --tenant {} --yes`",
                    report.held.size(), kMassDeparture, tenant->name()));
  }
  report.problem = fmt::format("{}", fmt::join(problems, "; "));
  if (options.dry_run) {
    report.changes = rehearse(data, people);
  } else {
    CO_TRY(report.changes, co_await apply(tenant, std::move(people)));
  }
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
