// Accounts changes tenants, users, groups, roles, policies and keys: for the admin API and the IAM API alike. What a request is
// allowed to do by policies is decided before; what nobody may do in any case is refused here (authority.h).
//
// A change is made to the newest data of its tenant and committed only if nobody changed the tenant meanwhile; else it is made
// again. So each sees the tenant as a whole, and none is lost. It is known at this gateway when the call returns, elsewhere
// within a second.
//
// Errors: not_found, already_exists, conflict (something still depends on it), too_large (a limit), invalid, denied; and those
// of the metadata, of which unknown_outcome means that it may have happened.
// Thread-safe. Everything in the options outlives it.
#pragma once

#include <atomic>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "gateway/iam/directory.h"

namespace gabion::gateway::iam {

class Notices;
class Passwords;

// Who changes something, and in which tenant: his own, but for those who operate the cluster.
struct Actor {
  Actor(IdentityPtr identity, std::string where) : by(std::move(identity)), tenant(std::move(where)) {}
  explicit Actor(const IdentityPtr& identity) : Actor(identity, identity->tenant) {}
  IdentityPtr by;
  std::string tenant;
  std::function<Result<void>(const TenantData&)> precondition;  // checked atomically with the change; may be empty
};

// What has policies.
struct Holder {
  enum class Kind { user, group, role };
  Kind kind = Kind::user;
  std::string name;
};

struct NewEntity {
  NewEntity() = default;
  explicit NewEntity(std::string n, std::string p = "/") : name(std::move(n)), path(std::move(p)) {}
  std::string name;
  std::string path = "/";
  std::string boundary;  // ARN; empty: none
  std::vector<Tag> tags;
  std::string display_name;  // of a user or group
};

struct NewTenant {
  NewTenant() = default;
  std::string names_of;  // the tenant whose names of buckets it is to share; empty: it gets its own
  std::string email;
};
struct TenantChange {
  TenantChange() = default;
  std::optional<std::string> email = std::nullopt;          // "": none any more
  std::optional<std::string> public_access = std::nullopt;  // see Tenant.public_access
  std::optional<std::string> storage_class = std::nullopt;  // see Tenant.storage_class
};

enum class TenantState { active, read_only, suspended };

struct NewKey {
  std::string id;
  std::string secret;  // told this once
  std::string owner;   // name of the user; "": root
  WallMicros created_us = 0;
};

struct GivenKey {
  GivenKey() = default;
  std::string user;  // "": root
  std::string id;
  std::string secret;
  std::string policy;  // as for create_key()
  std::string description;
  bool inactive = false;
  std::string name, minio_policy, root_key;  // see AccessKey
  bool must_be_new = false;        // already_exists even if this user has the id
  bool creates_user = false;       // in the same change; already_exists if there is one
};

// invalid unless the id, secret and policy are as import_key() wants them.
Result<void> check_given(const GivenKey& key);

// With what a user is to sign in at the console.
struct NewPassword {
  NewPassword() = default;
  std::string text;          // empty: stays
  std::optional<bool> must_change = std::nullopt;  // at the next sign-in; nullopt: as it was
  enum class Is { first, next, either } is = Is::either;  // already_exists, not_found: he has one, or none
  WallMicros replaces = 0;  // denied unless this is Password.changed_us of the present one; 0: whichever it is
  std::string link_digest;  // denied unless this is the digest of User.password_link; empty: no link is used
};

// What has limits.
struct Limited {
  enum class Kind { tenant, user, bucket, new_users, new_tenants };  // the last two are defaults
  Kind kind = Kind::tenant;
  std::string name;  // of the user or bucket
};

class Accounts {
 public:
  struct Options {
    Options() = default;
    metadata::Metadata* metadata = nullptr;
    Directory* directory = nullptr;
    Clock* clock = nullptr;
    Rng* rng = nullptr;  // thread-safe
    Passwords* passwords = nullptr;  // nullptr: there are none, and setting one is refused
  };
  explicit Accounts(Options options) : options_(std::move(options)) {}

  // It gets every later change of a user. It must live for as long as changes are made.
  void set_notices(Notices& notices) { notices_ = &notices; }

  // As it is now, whoever changed it last.
  task<Result<TenantPtr>> tenant(Context ctx, std::string name);
  task<Result<std::vector<TenantPtr>>> tenants(Context ctx);

  // Any change within a tenant. `edit` may be called several times, each time with the newest data.
  using Edit = std::function<Result<void>(TenantData&)>;
  task<Result<void>> change(Context ctx, Actor actor, Edit edit);

  // Seals anew, by the master key of now, the secrets of all tenants that another one has sealed.
  task<Result<void>> seal_anew(Context ctx);

  // --- Tenants: for those who operate the cluster ---
  // With a key of its root.
  task<Result<NewKey>> create_tenant(Context ctx, IdentityPtr by, std::string name, NewTenant more = NewTenant());
  // not_found: the cluster has no such storage class.
  task<Result<void>> change_tenant(Context ctx, IdentityPtr by, std::string name, TenantChange change);
  // conflict while the tenant is being deleted.
  task<Result<void>> set_tenant_state(Context ctx, IdentityPtr by, std::string name, TenantState state);
  // Before order_deletion().
  static Result<void> check_deletable(std::string_view name);
  // Returns the order that counts, which is an earlier one if there is one.
  task<Result<TenantDeletion>> order_deletion(Context ctx, std::string name, TenantDeletion order);
  // The tenant has its former state again.
  task<Result<void>> withdraw_deletion(Context ctx, std::string name);
  // conflict while it has buckets. Goes on where an earlier call was broken off.
  task<Result<void>> delete_tenant(Context ctx, IdentityPtr by, std::string name);

  // --- Admin keys. The caller has authorized the request ---
  // Draws `wanted.key`.
  task<Result<NewKey>> create_admin_key(Context ctx, AdminKey wanted);
  task<Result<void>> revoke_admin_key(Context ctx, std::string name);  // or its access key

  // --- Swift. The caller has authorized the request ---
  // Compare-and-swap of SwiftAccount::content: `edit` changes the newest content in place, and is called again if another change
  // came first. Its error is returned. too_large above 64 KiB. CredentialSource::swift_account() has it here on return.
  using SwiftEdit = std::function<Result<void>(std::string& content)>;
  task<Result<void>> change_swift(Context ctx, std::string tenant_name, SwiftEdit edit);
  // Seals a small secret for a document of one of the tenant's buckets; CredentialSource::open_secret() opens it, also after the
  // master key was rotated. `purpose` binds it to its place, such as the bucket's name.
  task<Result<std::string>> seal_secret(Context ctx, std::string tenant_name, std::string secret, std::string purpose);

  // --- Limits: of the tenant for who operates the cluster, of its users and buckets for its root as well ---
  using LimitsEdit = std::function<void(Limits&)>;
  // A bucket need not exist yet. denied: an operator has set a lower one.
  task<Result<void>> set_limits(Context ctx, Actor actor, Limited what, LimitsEdit edit);

  // --- Users and their keys ---
  task<Result<User>> create_user(Context ctx, Actor actor, NewEntity user);
  // Empty: stays.
  task<Result<void>> rename_user(Context ctx, Actor actor, std::string name, std::string new_name, std::string new_path);
  // Of a user or group; an empty text removes it.
  task<Result<void>> set_display_name(Context ctx, Actor actor, Holder holder, std::string text);
  task<Result<void>> enable_user(Context ctx, Actor actor, std::string name, bool enabled);
  // `refuse`: conflict while he has keys, policies or groups, as in AWS.
  enum class Belongings { refuse, remove };
  task<Result<void>> delete_user(Context ctx, Actor actor, std::string name, Belongings belongings);
  // `user` "": of the tenant's root. `policy` (document) narrows what the key may do: a service account.
  task<Result<NewKey>> create_key(Context ctx, Actor actor, std::string user, std::string policy, std::string description);
  // For callers of the default tenant, as all tenants share the ids: a key that applications have already.
  // The id has 3 to 128 letters, digits and characters of +=.@_- and the secret 8 to 128 printable ASCII characters.
  // already_exists if any other holder in any tenant has the id. If this user has it, the key is replaced.
  task<Result<NewKey>> import_key(Context ctx, Actor actor, GivenKey key);
  // One more for the same owner, with the same policy. The old one stays as it is.
  task<Result<NewKey>> renew_key(Context ctx, Actor actor, std::string id);
  task<Result<void>> enable_key(Context ctx, Actor actor, std::string id, bool enabled);
  task<Result<void>> delete_key(Context ctx, Actor actor, std::string id);

  // --- Devices: named keys of a user that may do on disks what an editor does, and nothing else ---
  // For a user whose password was just checked; `password_us` is its Password.changed_us. denied: it has changed since.
  task<Result<NewKey>> create_device(Context ctx, IdentityPtr user, std::string name, WallMicros password_us);
  // not_found also for a key that is no device, or that belongs to another user than `user_id`.
  task<Result<void>> delete_device(Context ctx, Actor actor, std::string id, std::optional<std::string> user_id);

  // --- Passwords ---
  // invalid: it is not what the tenant wants of passwords; the text says what is missing.
  task<Result<void>> set_password(Context ctx, Actor actor, std::string user, NewPassword password);
  // One that nobody chose, which he has to change when he signs in. Told this once.
  task<Result<std::string>> give_password(Context ctx, Actor actor, std::string user);
  // His own. denied: the old one is wrong.
  task<Result<void>> change_password(Context ctx, Actor actor, std::string old_one, std::string new_one);
  task<Result<void>> delete_password(Context ctx, Actor actor, std::string user);
  // Whether it is his, as far as is known here; takes as long where there is no such tenant or user. exhausted: see Passwords.
  task<Result<bool>> is_password_of(std::string tenant, std::string user, std::string password) const;

  // --- Groups ---
  task<Result<Group>> create_group(Context ctx, Actor actor, NewEntity group);
  task<Result<void>> delete_group(Context ctx, Actor actor, std::string name);  // conflict while it has members or policies
  task<Result<void>> add_to_group(Context ctx, Actor actor, std::string group, std::string user);
  task<Result<void>> remove_from_group(Context ctx, Actor actor, std::string group, std::string user);

  // --- Roles ---
  task<Result<Role>> create_role(Context ctx, Actor actor, NewEntity role, std::string trust, std::string description,
                                 std::uint32_t session_seconds_max);
  task<Result<void>> change_trust(Context ctx, Actor actor, std::string role, std::string trust);
  task<Result<void>> revoke_sessions(Context ctx, Actor actor, std::string role);  // of all that began before now
  task<Result<void>> delete_role(Context ctx, Actor actor, std::string name);      // conflict while it has policies

  // --- Policies ---
  task<Result<ManagedPolicy>> create_policy(Context ctx, Actor actor, NewEntity policy, std::string document,
                                            std::string description);
  // Creates the policy or gives it a new current version, for which the oldest one makes room. It may be larger than AWS allows.
  // already_exists if the name belongs to a policy with another path or spelling. `minio_document`: see PolicyVersion.
  task<Result<void>> put_policy(Context ctx, Actor actor, NewEntity policy, std::string document, std::string minio_document);
  task<Result<PolicyVersion>> add_policy_version(Context ctx, Actor actor, std::string arn, std::string document, bool use_it);
  task<Result<void>> use_policy_version(Context ctx, Actor actor, std::string arn, std::uint32_t version);
  task<Result<void>> delete_policy_version(Context ctx, Actor actor, std::string arn, std::uint32_t version);
  task<Result<void>> delete_policy(Context ctx, Actor actor, std::string arn);  // conflict while somebody has it
  // Both do nothing when it is so already.
  task<Result<void>> attach_policy(Context ctx, Actor actor, Holder holder, std::string arn);
  task<Result<void>> detach_policy(Context ctx, Actor actor, Holder holder, std::string arn);  // not_found: it was not attached
  task<Result<void>> put_inline_policy(Context ctx, Actor actor, Holder holder, std::string name, std::string document);
  task<Result<void>> delete_inline_policy(Context ctx, Actor actor, Holder holder, std::string name);
  task<Result<void>> set_boundary(Context ctx, Actor actor, Holder holder, std::string arn);  // "": none any more

 private:
  // Whether it was committed; false: somebody else was faster.
  task<Result<bool>> commit(Context ctx, metadata::ChangeRecords change);
  task<Result<bool>> delete_some(Context ctx, const TenantView& tenant);
  AccessKey make_key(const std::string& secret) const;

  const Options options_;
  std::atomic<Notices*> notices_{nullptr};
};

// Of a policy of the tenant, by its ARN. nullptr: it is none, or there is no such one.
const ManagedPolicy* find_policy(const TenantData& data, std::string_view arn);

}  // namespace gabion::gateway::iam
