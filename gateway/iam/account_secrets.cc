// What of the accounts is sealed by the master key, sealed anew when another takes its place.
#include "common/log.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/tenant_secrets.h"

namespace gabion::gateway::iam {
namespace {

// One command changes at most 1,000 records and 1 MiB.
constexpr std::size_t kResealedRecordsMax = 500, kResealedBytesMax = 512 * KiB;

// False: there is nothing to do.
class Resealing {
 public:
  Resealing(const SecretBox& box, Rng& rng) : box_(box), rng_(rng) {}

  template <class Entity>
  bool reseal_all(Entity& entity) {
    bool changed = false;
    for_each_secret(entity, [&](std::string& sealed, const std::string& owner) { changed |= reseal(sealed, owner); });
    return changed;
  }

 private:
  bool reseal(std::string& sealed, const std::string& owner) {
    const auto changed = box_.seal_anew(sealed, owner, rng_);
    // It was of no use before either, and must not keep the others.
    if (!changed) LOG(warn, "iam", "a secret cannot be decrypted with any master key", field("owner", owner));
    return changed && *changed;
  }

  const SecretBox& box_;
  Rng& rng_;
};

// False: the change is full, and there may be more to do.
bool reseal_some(TenantData& data, Resealing resealing) {
  resealing.reseal_all(data.tenant);
  std::size_t records = 0, bytes = 0;
  const auto fills_change = [&](const auto& entity) {
    bytes += entity.ByteSizeLong();
    return ++records >= kResealedRecordsMax || bytes >= kResealedBytesMax;
  };
  const auto users = data.users.all();
  for (const auto& [name, user] : users) {
    User changed = *user;
    if (!resealing.reseal_all(changed)) continue;
    data.users.put(std::move(changed));
    if (fills_change(*user)) return false;
  }
  const auto devices = data.devices.all();
  for (const auto& [name, device] : devices) {
    MfaDevice changed = *device;
    if (!resealing.reseal_all(changed)) continue;
    data.devices.put(std::move(changed));
    if (fills_change(*device)) return false;
  }
  return true;
}

}  // namespace

task<Result<void>> Accounts::seal_anew(Context ctx) {
  const IdentityPtr operators = root_of(std::string(kDefaultTenant));
  CO_TRY(const auto all, co_await tenants(ctx));
  for (const TenantPtr& tenant : all) {
    bool finished = false;
    const Edit edit = [&](TenantData& data) {
      finished = reseal_some(data, {options_.directory->secrets(), *options_.rng});
      return Result<void>();
    };
    while (!finished) {
      const auto done = co_await change(ctx, Actor(operators, tenant->name()), edit);
      if (!done && done.error().code == Errc::not_found) break;  // it was deleted meanwhile
      CO_CHECK(done);
    }
  }
  co_return Result<void>();
}

}  // namespace gabion::gateway::iam
