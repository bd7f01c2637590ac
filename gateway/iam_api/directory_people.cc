#include "gateway/iam_api/directory_people.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/encoding.h"
#include "common/log.h"
#include "gateway/iam/people.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam/user_lookup.h"
#include "gateway/ldap/service.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::size_t kNewcomersMax = 10, kNewcomerEntriesMax = 200;
// Before a name, it means the person in the directory, although another person's user still has that name.
constexpr std::string_view kInDirectory = "ldap:";

bool has_directory(const Backend& backend, const TenantPtr& tenant) {
  return backend.ldap != nullptr && tenant && tenant->data().tenant.has_ldap();
}

bool is_vacant_name(const TenantData& data, std::string_view name) { return data.users.find(name) == nullptr; }

// Empty if the person cannot be chosen.
std::string name_for_choosing(const TenantData& data, const ldap::Person& person) {
  if (person.disabled || person.id.empty() || person.name.empty() || !is_valid_utf8(person.name)) return {};
  if (const User* const own = find_external_user(data, person.id)) return own->disabled() ? std::string() : own->name();
  if (is_vacant_name(data, person.name)) return person.name;
  return is_directory_user(data.tenant, *data.users.find(person.name)) ? std::string(kInDirectory) + person.name : std::string();
}

void log_search_failure(const std::string& tenant, const Error& error) {
  LOG(warn, "ldap", "cannot search for a person", field("tenant", tenant), field("error", error.message));
}

}  // namespace

task<std::vector<Newcomer>> find_newcomers(const Backend& backend, std::string tenant_name, std::string text) {
  const TenantPtr tenant = backend.directory.tenant(tenant_name);
  const std::string_view wanted = trim(text);
  std::vector<Newcomer> found;
  if (!has_directory(backend, tenant) || wanted.empty() || wanted != clean_display_name(wanted)) co_return found;
  const ldap::Service::Work search = [&](ldap::Reader& reader) {
    found.clear();
    return reader.for_each_containing(wanted, kNewcomerEntriesMax, [&](const ldap::Person& person) {
      std::string name = name_for_choosing(tenant->data(), person);
      if (name.empty()) return;
      const User* const own = find_external_user(tenant->data(), person.id);
      found.push_back({std::move(name), person.display_name, own != nullptr ? own->id() : std::string()});
    });
  };
  const auto searched = co_await backend.ldap->suggest(tenant->data(), search);
  if (!searched) log_search_failure(tenant_name, searched.error());
  std::ranges::sort(found, {}, [&](const Newcomer& each) {
    return std::tuple(!equals_ignoring_case(each.name, wanted), !is_vacant_name(tenant->data(), each.name), each.name);
  });
  found.resize(std::min(found.size(), kNewcomersMax));
  co_return found;
}

task<Result<std::string>> enroll_user(const Backend& backend, Context ctx, std::string tenant_name, std::string name) {
  const bool is_explicit = trim(name).starts_with(kInDirectory);
  const std::string typed(trim(name).substr(is_explicit ? kInDirectory.size() : 0));
  if (typed.empty()) co_return name;
  CO_TRY(TenantPtr tenant, co_await backend.accounts.tenant(ctx, tenant_name));
  if (!has_directory(backend, tenant) || tenant->user(typed) != nullptr) co_return name;
  if (const User* const named = is_explicit ? nullptr : tenant->data().users.find(typed)) {
    if (!named->disabled() && is_directory_user(tenant->data().tenant, *named))
      CO_CHECK(co_await check_one_person(backend, tenant, typed, *named));
    co_return name;
  }
  const auto found = co_await backend.ldap->find(tenant, typed);
  if (!found) {
    log_search_failure(tenant_name, found.error());
    co_return found.error().code == Errc::conflict ? found.error() : directory_down();
  }
  const std::optional<ldap::Person>& person = *found;
  if (!person || person->disabled) co_return name;
  co_return co_await backend.ldap->admit(ctx, tenant, *person);
}

task<Result<void>> check_one_person(const Backend& backend, TenantPtr tenant, std::string name, const User& user) {
  if (!has_directory(backend, tenant) || equals_ignoring_case(name, user.id())) co_return Result<void>();
  std::optional<ldap::Person> person;
  const ldap::Service::Work search = [&](ldap::Reader& reader) -> Result<void> {
    TRY(person, reader.find(name));
    return {};
  };
  // Briefly: a directory that hangs must not keep an administrator from disabling a user.
  const auto searched = co_await backend.ldap->read(tenant->data(), ldap::Service::kSuggestTime, search);
  if (!searched) log_search_failure(tenant->name(), searched.error());
  if (!person || person->id.empty() || person->id == user.external_id()) co_return Result<void>();
  const User* const other = find_external_user(tenant->data(), person->id);
  if (other == nullptr && !is_directory_user(tenant->data().tenant, user)) co_return Result<void>();
  co_return Error(Errc::conflict, fmt::format("the directory has given the name '{}' to another person, so give an id: {}; {}",
                                              name, describe_user(*tenant, user),
                                              other != nullptr ? describe_user(*tenant, *other)
                                                               : fmt::format("{}{} (no user yet)", kInDirectory, name)));
}

task<Result<void>> check_name_not_reused(const Backend& backend, TenantPtr tenant, std::string name) {
  const User* const user = find_name_holder(tenant->data(), name);
  if (!has_directory(backend, tenant) || user == nullptr || !is_directory_user(tenant->data().tenant, *user))
    co_return Result<void>();
  CO_TRY(const auto person, co_await backend.ldap->find(tenant, name));
  if (!person || person->id == user->external_id()) co_return Result<void>();
  co_return Error(Errc::denied, fmt::format("The user '{}' is another person. An administrator must rename that user.", name));
}

task<Result<void>> check_invitable(const Backend& backend, Context ctx, std::string tenant_name, std::string name) {
  CO_TRY(const TenantPtr tenant, co_await backend.accounts.tenant(ctx, tenant_name));
  const User* const user = tenant->data().users.find(name);
  if (!has_directory(backend, tenant) || (user != nullptr && is_directory_user(tenant->data().tenant, *user)))
    co_return Result<void>();
  const auto person = co_await backend.ldap->find(tenant, name);
  if (!person) {
    log_search_failure(tenant_name, person.error());
    co_return Error(Errc::invalid,
                    "The LDAP directory is not available, and may have somebody of this name. "
                    "Try again later, or create the user and set a password.");
  }
  if (!person->has_value()) co_return Result<void>();
  const std::string advice =
      user == nullptr
          ? "For another person, choose another name."
          : fmt::format("The local user prevents that: rename or delete it, or run `gabion admin user bind {}`.", name);
  co_return Error(Errc::invalid,
                  fmt::format("{} is in the LDAP directory, and signs in without an invitation. {}", name, advice));
}

}  // namespace gabion::gateway::iam::api
