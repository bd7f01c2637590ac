// Where secrets come from, for whoever verifies signatures.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "common/context.h"
#include "common/result.h"
#include "common/task.h"
#include "gateway/iam/identity.h"

namespace gabion::gateway::iam {

enum class Service : unsigned char { s3, iam, sts };
// As signatures name it.
constexpr std::string_view name_of(Service service) {
  return service == Service::s3 ? "s3" : service == Service::iam ? "iam" : "sts";
}

// When a key was last used, and for what. Thread-safe, and cheap for a key that many threads use at once.
class LastUse {
 public:
  struct When {
    WallMicros us = 0;  // to kGrain; 0: never
    Service service = Service::s3;
  };
  static constexpr WallMicros kGrain = 60'000'000;

  void note(WallMicros now, Service service) {
    const WallMicros packed = now / kGrain * kGrain | static_cast<WallMicros>(service);  // the grain leaves room for it
    if (packed_.load(std::memory_order_relaxed) < packed) packed_.store(packed, std::memory_order_relaxed);
  }
  When when() const {
    const WallMicros packed = packed_.load(std::memory_order_relaxed);
    return {packed / kGrain * kGrain, static_cast<Service>(packed % kGrain)};
  }

 private:
  std::atomic<WallMicros> packed_{0};
};

struct Credential {
  std::string access_key;
  std::string secret_key;
  IdentityPtr identity;               // never nullptr
  std::shared_ptr<LastUse> last_use = nullptr;  // for whoever has verified a signature; nullptr: nobody wants to know
  std::optional<WallMicros> expires_us = {};  // of temporary ones; whoever verifies them has the clock
  bool signed_in = false;                     // with a password, at the console
};

inline std::optional<Credential> unless_suspended(std::optional<Credential> found) {
  if (found && found->identity->suspended) found.reset();
  return found;
}

inline constexpr const char* kSuspended = "tenant_suspended";  // the reason of an error
inline constexpr std::string_view kSuspendedText = "This account is suspended. Please contact the operator of the service.";
inline Error account_suspended() { return {Errc::denied, std::string(kSuspendedText), {.reason = kSuspended}}; }

class Limits;
class TenantView;

// What S3 has to know of a tenant, whoever asks.
struct TenantTraits {
  TenantTraits() = default;
  explicit TenantTraits(std::string_view own_names) : names(own_names) {}
  std::string names;           // the tenant whose names of buckets it has: its own, or those of another one
  bool shares_names = false;   // with others: then everybody learns which are taken, as among the accounts of AWS
  std::string public_access;   // see Tenant.public_access
  bool suspended = false;      // its buckets answer nobody
  bool read_only = false;      // nothing is stored in its buckets
  std::shared_ptr<const Limits> class_quotas;  // nullptr unless its limits have quotas for storage classes
};

// What the Swift API keeps in a tenant. Changed with Accounts::change_swift().
struct SwiftAccount {
  std::string content;        // opaque here; empty: none was set
  WallMicros created_us = 0;  // of the tenant; 0 for the default one
  std::string tenant_id = {};
};

// Thread-safe; answers from memory.
class CredentialSource {
 public:
  virtual ~CredentialSource() = default;
  // `session_token` is the one that came with the request, "" when none did. A key that needs one is not found without it, and a
  // key that has none is not found with one.
  virtual std::optional<Credential> find(std::string_view access_key, std::string_view session_token) const = 0;
  // For a caller that verifies the secret, and then checks Identity::suspended, to tell the key's holder why it is refused.
  virtual std::optional<Credential> find_even_if_suspended(std::string_view access_key, std::string_view session_token) const {
    return find(access_key, session_token);
  }
  // Whether there is a tenant of this name, whom others may grant something.
  virtual bool has_tenant(std::string_view) const { return false; }
  // The tenant that `account` stands for: itself, unless it is the account number of a tenant (policy/account_number.h).
  virtual std::string tenant_named(std::string_view account) const { return std::string(account); }
  // nullptr: there is none. Other tenants must not learn which users it has.
  virtual std::shared_ptr<const TenantView> tenant(std::string_view /*name*/) const { return nullptr; }
  // Whether the bucket stores once what is the same in the tenant's objects; its name is the tenant's own for it.
  virtual bool deduplicates(std::string_view /*tenant*/, std::string_view /*bucket*/) const { return false; }
  // Whether what is written to the bucket is compressed.
  virtual bool compresses(std::string_view /*tenant*/, std::string_view /*bucket*/) const { return false; }
  // Also of a tenant that there is not.
  virtual TenantTraits traits(std::string_view tenant) const { return TenantTraits(tenant); }
  // Empty: it is nobody's.
  virtual std::string tenant_of_email(std::string_view) const { return {}; }
  // Of what is stored in the tenant's buckets without naming one; empty: STANDARD.
  virtual std::string default_class(std::string_view) const { return {}; }
  // not_found: there is no such tenant. denied: no master key of this node opens it.
  virtual Result<SwiftAccount> swift_account(std::string_view /*tenant*/) const { return SwiftAccount(); }
  // Opens what Accounts::seal_secret() made with the same tenant and purpose. not_found: the tenant's key is not known here, as
  // it may have been made a moment ago at another gateway: catch_up() and ask once more. denied: it is damaged or foreign.
  virtual Result<std::string> open_secret(std::string_view /*tenant*/, std::string_view /*sealed*/,
                                          std::string_view /*purpose*/) const {
    return Error(Errc::not_found, "the tenant has no document key");
  }
  // False when somebody may have been shut out without its being known here: catch_up() first, and refuse everybody when it
  // fails.
  virtual bool current() const = 0;
  virtual task<Result<void>> catch_up(Context) = 0;
};

// A source whose credentials never change, so that it is always current.
class FixedCredentials : public CredentialSource {
 public:
  bool current() const final { return true; }
  task<Result<void>> catch_up(Context) final { co_return Result<void>(); }
};

}  // namespace gabion::gateway::iam
