#include "server/jobs/ldap_sync.h"

#include <algorithm>

#include "gateway/upkeep/claims.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr std::chrono::seconds kLdapTick(2), kLdapRetry(60), kLdapPoll(30);
constexpr int kLdapPollRest = 20;  // a large directory is left alone for so many times as long as it took to list

bool has_ldap(const gateway::iam::TenantPtr& tenant) { return tenant->data().tenant.has_ldap(); }

}  // namespace

LdapSync::LdapSync(Storage& storage, gateway::ldap::Service& service)
    : Periodic(storage.clock(), {"ldap", "cannot synchronize", kLdapTick,
                                 gateway::upkeep::under_lease(
                                     storage.metadata(), storage.clock(), static_cast<std::uint32_t>(storage.self()), "ldap/",
                                     "sync", [this] { return std::ranges::any_of(directory_.tenants(), has_ldap); })}),
      directory_(storage.tenancy().directory()),
      clock_(storage.clock()),
      service_(service) {}

task<void> LdapSync::stop() {
  pause();
  service_.stop();
  return Periodic::stop();
}

task<Result<void>> LdapSync::step(Context ctx) {
  for (const gateway::iam::TenantPtr& tenant : directory_.tenants()) {
    if (stopping() || !has_ldap(tenant)) continue;
    CO_TRY(const bool holds_lease, co_await is_here(ctx));
    if (!holds_lease) break;
    const auto done = co_await synchronize_if_due(tenant);
    if (!stopping()) note_outcome(done ? done : done.error().within("tenant " + tenant->name()));
  }
  co_return skipped();  // each tenant's outcome was noted
}

// So that a node that takes the lease over begins at once.
void LdapSync::elsewhere() {
  for (const gateway::iam::TenantPtr& tenant : directory_.tenants()) {
    if (has_ldap(tenant)) last_pass_of(tenant);
  }
}

LdapSync::Pass& LdapSync::last_pass_of(const gateway::iam::TenantPtr& tenant) {
  const TimePoint now = clock_.now();
  return last_pass_.try_emplace(tenant->data().tenant.id(), Pass{now, false, now + kLdapPoll}).first->second;
}

// The first pass on a node comes within a minute, and so does the next one after a problem.
task<Result<void>> LdapSync::synchronize_if_due(gateway::iam::TenantPtr tenant) {
  const gateway::iam::Tenant& record = tenant->data().tenant;
  const std::chrono::seconds interval(record.ldap().interval_seconds()), retry = std::min(interval, kLdapRetry);
  Pass& last = last_pass_of(tenant);
  const TimePoint now = clock_.now();
  if (now - last.time < (last.succeeded && record.ldap_problem().empty() ? interval : retry)) {
    if (now < last.next_poll) co_return skipped();
    const auto outdated = co_await service_.is_access_outdated(tenant);
    last.next_poll = now + std::max<Duration>(kLdapPoll, (clock_.now() - now) * kLdapPollRest);
    if (outdated && !*outdated) co_return Result<void>();
  }
  last.time = now;
  last.succeeded = false;
  CO_CHECK(co_await service_.synchronize(tenant, {}));
  last.succeeded = true;
  co_return Result<void>();
}

}  // namespace gabion::serve
