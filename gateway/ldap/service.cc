#include "gateway/ldap/service.h"

#include "common/encoding.h"
#include "common/log.h"
#include "gateway/iam/provisioning.h"
#include "gateway/iam/tenant_secrets.h"

namespace gabion::gateway::ldap {
namespace {

// No call waits for a thread, and one directory that hangs leaves half of them to the others.
constexpr std::size_t kThreads = 32;
constexpr std::size_t kTypedBytesMax = 256;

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

task<Result<void>> Service::read(iam::Tenant tenant, Work work) {
  iam::LdapSettings settings = tenant.ldap();
  CO_TRY(*settings.mutable_password(), secrets_.open(settings.password(), iam::ldap_owner(tenant)));
  CO_TRY(const Executor thread, reserve_thread(tenant.id()));
  const auto run = [&]() -> Result<void> {
    Reader reader(settings, clock_.believed(), stop_.get_token());
    TRY_OK(reader.open());
    return work(reader);
  };
  const Result<void> done = co_await offload(thread, run);
  const std::lock_guard lock(mutex_);
  callers_.erase(callers_.find(tenant.id()));
  co_return done;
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
  if (name.empty() || name.size() > kTypedBytesMax || password.size() > kTypedBytesMax || !is_valid_utf8(name)) co_return id;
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
  if (const auto checked = co_await read(tenant->data().tenant, check); !checked) {
    if (checked.error().code == Errc::exhausted) co_return checked.error();
    LOG(warn, "ldap", "cannot check a password", field("tenant", tenant->name()), field("error", checked.error().message));
    co_return iam::directory_down();
  }
  if (!is_right) co_return id;
  const iam::Accounts::Edit admit = [&](iam::TenantData& data) -> Result<void> {
    TRY(id, Mirror(data).admit(*person, clock_.wall(), rng_));
    return {};
  };
  CO_CHECK(co_await change(ctx, tenant, admit));
  co_return id;
}

}  // namespace gabion::gateway::ldap
