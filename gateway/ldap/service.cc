#include "gateway/ldap/service.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "common/encoding.h"
#include "common/log.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam/tenant_secrets.h"
#include "gateway/ldap/socket.h"
#include "gateway/ldap/syntax.h"

namespace gabion::gateway::ldap {
namespace {

// No call waits for a thread, and one directory that hangs leaves half of them to the others.
constexpr std::size_t kThreads = 32;
constexpr std::size_t kTypedBytesMax = 256;

bool could_be_name(std::string_view name) { return !name.empty() && name.size() <= kTypedBytesMax && is_valid_utf8(name); }

}  // namespace

Result<Executor> Service::reserve_thread(const std::string& tenant) {
  const std::lock_guard lock(mutex_);
  if (callers_.size() >= kThreads || callers_.count(tenant) >= kThreads / 2) {
    return Error(Errc::unavailable, "too many requests to the directory are in progress");
  }
  callers_.insert(tenant);
  if (!threads_) threads_.emplace(kThreads);
  return Executor(threads_->get_executor());
}

task<Result<void>> Service::read_from(const iam::TenantData& data, std::string url, Spellings& spellings, Duration time,
                                      Work work) {
  const iam::Tenant& tenant = data.tenant;
  CO_TRY(const std::string password, secrets_.open(tenant.ldap().password(), iam::ldap_owner(tenant)));
  CO_TRY(const Executor thread, reserve_thread(tenant.id()));
  const auto run = [&]() -> Result<void> {
    const TimeLimit limit(time, stop_.get_token());
    Reader reader(data, spellings, clock_.believed(), limit.token());
    TRY_OK(reader.open(url, password));
    return work(reader);
  };
  const Result<void> done = co_await offload(thread, run);
  const std::lock_guard lock(mutex_);
  callers_.erase(callers_.find(tenant.id()));
  co_return done;
}

task<Result<void>> Service::read(const iam::TenantData& data, Duration time, Work work) {
  CO_TRY(const auto urls, split_urls(data.tenant.ldap().url()));
  Hints hints;
  {
    const std::lock_guard lock(mutex_);
    hints = hints_[data.tenant.id()];
  }
  const TimePoint deadline = clock_.now() + time;
  Result<void> done;
  std::vector<std::string> failures;
  for (;;) {
    const std::string& url = urls[hints.server % urls.size()];
    const bool is_last = failures.size() + 1 == urls.size();
    // A server that hangs leaves half of the time to the others.
    done = co_await read_from(data, url, hints.spellings, (deadline - clock_.now()) / (is_last ? 1 : 2), work);
    if (done || done.error().code != Errc::unavailable || urls.size() == 1) break;
    failures.push_back(fmt::format("{}: {}", url, done.error().message));
    done = Error(Errc::unavailable, fmt::format("{}", fmt::join(failures, "; ")));
    if (is_last) break;  // it has had the least time, and comes first in the next call
    ++hints.server;
  }
  const std::lock_guard lock(mutex_);
  hints_[data.tenant.id()] = std::move(hints);
  co_return done;
}

task<Result<void>> Service::suggest(const iam::TenantData& data, Work work) {
  {
    const std::lock_guard lock(mutex_);
    if (callers_.count(data.tenant.id()) >= kThreads / 4) co_return Error(Errc::unavailable, "the directory is busy");
  }
  co_return co_await read(data, kSuggestTime, std::move(work));
}

task<std::vector<std::string>> Service::check_servers(const iam::TenantData& data) {
  std::vector<std::string> failures;
  const auto urls = split_urls(data.tenant.ldap().url());
  if (!urls || urls->size() == 1) co_return failures;
  Spellings unused;
  const Work search = [](Reader& reader) -> Result<void> {
    TRY_OK(reader.find("gabion"));
    return {};
  };
  for (const std::string& url : *urls) {
    const auto works = co_await read_from(data, url, unused, kTimeout, search);
    if (!works) failures.push_back(fmt::format("the server {} does not work: {}", url, works.error().message));
  }
  co_return failures;
}

task<Result<std::optional<Person>>> Service::find(iam::TenantPtr tenant, std::string name) {
  std::optional<Person> person;
  const Work work = [&](Reader& reader) -> Result<void> {
    TRY(person, reader.find(name));
    return person && !person->disabled ? reader.add_groups(*person) : Result<void>();
  };
  if (could_be_name(name)) CO_CHECK(co_await read(tenant->data(), kSignInTime, work));
  co_return person;
}

task<Result<std::string>> Service::admit(Context ctx, iam::TenantPtr tenant, Person person) {
  std::string id;
  const iam::Accounts::Edit edit = [&](iam::TenantData& data) -> Result<void> {
    TRY(id, Mirror(data).admit(person, clock_.wall(), rng_));
    return {};
  };
  CO_CHECK(co_await change(ctx, tenant, edit));
  co_return id;
}

task<Result<void>> Service::change(Context ctx, iam::TenantPtr tenant, iam::Accounts::Edit edit) {
  const iam::Tenant& read_with = tenant->data().tenant;
  const iam::Accounts::Edit checked = [&](iam::TenantData& data) -> Result<void> {
    if (data.tenant.ldap().SerializeAsString() == read_with.ldap().SerializeAsString()) return edit(data);
    return Error(Errc::conflict, "the settings of the directory have just changed; try again");
  };
  const iam::Actor root(iam::root_of(read_with.name(), read_with.id()));
  co_return co_await accounts_.change(ctx, root, checked);
}

task<Result<std::optional<std::string>>> Service::sign_in(Context ctx, iam::TenantPtr tenant, std::string name,
                                                          std::string password) {
  std::optional<std::string> id;
  if (!could_be_name(name) || password.size() > kTypedBytesMax) co_return id;
  std::optional<Person> person;
  bool is_right = false;
  const Work check = [&](Reader& reader) -> Result<void> {
    TRY(person, reader.find(name));
    // Counted by entry, since a directory accepts many spellings of a name, and for all addresses together.
    const std::string account = tenant->name() + "/" + (person ? person->id : name);
    if (throttle_.is_blocked("", account))
      return Error(Errc::exhausted, "too many failed password attempts; please wait a few minutes");
    if (person && !person->disabled) {
      TRY_OK(reader.add_groups(*person));
      TRY(is_right, reader.check_password(*person, password));
    }
    if (is_right) {
      throttle_.note_success("", account);
    } else {
      throttle_.note_failure("", account, password);
    }
    return {};
  };
  if (const auto checked = co_await read(tenant->data(), kSignInTime, check); !checked) {
    if (checked.error().code == Errc::exhausted) co_return checked.error();
    LOG(warn, "ldap", "cannot check a password", field("tenant", tenant->name()), field("error", checked.error().message));
    co_return iam::directory_down();
  }
  if (!person || !is_right) co_return id;
  CO_TRY(id, co_await admit(ctx, tenant, *person));
  co_return id;
}

}  // namespace gabion::gateway::ldap
