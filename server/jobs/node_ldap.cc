#include "server/jobs/node_ldap.h"

#include <algorithm>

#include "common/log.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

constexpr std::chrono::seconds kLdapTick(2), kLdapLeaseTimeout(5), kLdapRetry(60), kLdapPoll(30);
constexpr int kLdapPollRest = 20;  // a large directory is left alone for so many times as long as it took to list

}  // namespace

NodeLdap::NodeLdap(Storage& storage, Clock& clock, Rng& rng)
    : directory_(storage.tenancy().directory()),
      clock_(clock),
      service_(storage.tenancy().accounts(), directory_.secrets(), clock, rng),
      claims_(storage.metadata(), clock, "ldap/"),
      lease_(claims_, clock, static_cast<std::uint32_t>(storage.self()), "sync") {}

void NodeLdap::start(const Executor& executor) { spawn(executor, gate_, "synchronize directories", run()); }

task<void> NodeLdap::stop() {
  stopping_.set();
  service_.stop();
  co_await gate_.close();
  co_await lease_.leave();
}

task<void> NodeLdap::run() {
  for (; !stopping_; co_await stopping_.sleep(clock_, kLdapTick)) {
    for (const gateway::iam::TenantPtr& tenant : directory_.tenants()) {
      if (stopping_ || !tenant->data().tenant.has_ldap()) continue;
      const auto done = co_await synchronize_if_due(tenant);
      if (!done && !stopping_)
        LOG(warn, "ldap", "cannot synchronize", field("tenant", tenant->name()), field("error", done.error().message));
    }
  }
}

// The first pass on a node comes within a minute, and so does the next one after a problem.
task<Result<void>> NodeLdap::synchronize_if_due(gateway::iam::TenantPtr tenant) {
  Context ctx;
  ctx.deadline = clock_.now() + kLdapLeaseTimeout;
  CO_CHECK(co_await claims_.catch_up(ctx));
  CO_TRY(const bool holds_lease, co_await lease_.is_mine(ctx));
  const gateway::iam::Tenant& record = tenant->data().tenant;
  const std::chrono::seconds interval(record.ldap().interval_seconds()), retry = std::min(interval, kLdapRetry);
  const TimePoint now = clock_.now();
  Pass& last = last_pass_.try_emplace(record.id(), Pass{now, false, now + kLdapPoll}).first->second;
  if (!holds_lease) co_return Result<void>();
  if (now - last.time < (last.succeeded && record.ldap_problem().empty() ? interval : retry)) {
    if (now < last.next_poll) co_return Result<void>();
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
