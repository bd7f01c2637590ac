// Access keys whose id and secret come from another server. Unlike random ids, theirs can collide, so each import also rewrites
// the record of the tenants: two imports cannot both miss each other.
#include <algorithm>
#include <string_view>

#include "common/typed.h"
#include "gateway/iam/account_edits.h"
#include "gateway/iam/accounts.h"
#include "gateway/iam/authority.h"
#include "gateway/iam/caller_facts.h"
#include "gateway/iam/notices.h"
#include "gateway/iam/record_names.h"

namespace gabion::gateway::iam {
namespace {

constexpr int kImportAttempts = 50;
constexpr std::size_t kGivenIdMin = 3, kGivenSecretMin = 8, kGivenTextMax = 128;

template <class Owner>
bool holds_key(const Owner& owner, const std::string& id) {
  return std::ranges::count(owner.keys(), id, &AccessKey::id) != 0;
}

// Keys that are inactive, or of a disabled user or a suspended tenant, count too.
bool is_taken(const Directory& directory, const std::string& id) {
  const auto has_it = [&](const TenantPtr& tenant) {
    const auto& users = tenant->data().users.all();
    return holds_key(tenant->data().tenant, id) ||
           std::ranges::any_of(users, [&](const auto& user) { return holds_key(*user.second, id); });
  };
  return directory.find(id, {}) || std::ranges::any_of(directory.tenants(), has_it);
}

Result<void> put_given(const Directory& directory, TenantData& data, const GivenKey& given, AccessKey key) {
  const std::string& user = given.user;
  if (!user.empty()) TRY_OK(find(data.users, "user", user));
  for (AccessKey& own : user.empty() ? *data.tenant.mutable_keys() : *data.users.edit(user)->mutable_keys()) {
    if (own.id() != key.id() || own.device() || given.must_be_new) continue;
    key.set_created_us(own.created_us());
    own = std::move(key);
    return {};
  }
  if (is_taken(directory, key.id())) return Error(Errc::already_exists, fmt::format("the access key '{}' is in use", key.id()));
  return add_key(data, user, key);
}

void replace_record(metadata::ChangeRecords& change, const std::string& key, std::uint64_t revision, std::string value) {
  metadata::RecordCheck& check = *change.add_checks();
  check.set_key(key);
  check.set_revision(revision);
  metadata::Record& record = *change.add_records();
  record.set_key(key);
  record.set_value(std::move(value));
}

}  // namespace

Result<void> check_given(const GivenKey& key) {
  // Authorization headers and Swift's user names use the punctuation as separators.
  const bool is_name = printable(key.id) == key.id && key.id.find_first_of(" ,/:") == std::string::npos;
  if (!is_name || key.id.size() < kGivenIdMin || key.id.size() > kGivenTextMax) {
    return Error(Errc::invalid, "an access key has 3 to 128 bytes of text, without spaces, commas, slashes and colons");
  }
  if (key.id.starts_with(kTemporaryKeyPrefix)) {
    return Error(Errc::invalid, fmt::format("access keys that begin with {} are those of sessions", kTemporaryKeyPrefix));
  }
  const bool is_printable = std::ranges::all_of(key.secret, [](char c) { return c >= ' ' && c <= '~'; });
  if (!is_printable || key.secret.size() < kGivenSecretMin || key.secret.size() > kGivenTextMax) {
    return Error(Errc::invalid, "a secret key has 8 to 128 printable ASCII characters");
  }
  return key.policy.empty() ? Result<void>() : check_document(key.policy, kManagedPolicyMax);
}

task<Result<NewKey>> Accounts::import_key(Context ctx, Actor actor, GivenKey given) {
  if (actor.by->tenant != kDefaultTenant) {
    co_return Error(Errc::denied, "only the default tenant may choose an access key; use `aws iam create-access-key`");
  }
  const NewEntity new_user(given.user);
  if (given.creates_user) CO_CHECK(check_entity(new_user, kUserNameMax));
  CO_CHECK(check_given(given));
  Directory& directory = *options_.directory;
  AccessKey key;
  key.set_id(given.id);
  key.set_secret(directory.secrets().seal(given.secret, given.id, *options_.rng));
  key.set_created_us(options_.clock->wall());
  key.set_policy(given.policy);
  key.set_description(given.description);
  key.set_inactive(given.inactive);
  key.set_name(given.name);
  key.set_minio_policy(given.minio_policy);
  key.set_root_key(given.root_key);
  for (int attempt = 0; attempt < kImportAttempts; ++attempt) {
    CO_TRY(const TenantPtr now, co_await tenant(ctx, actor.tenant));
    metadata::ChangeRecords change;
    replace_record(change, std::string(kTenantsRecord), directory.tenants_revision(), {});
    TenantData data = now->data();
    if (given.creates_user) {
      if (const User* const other = data.users.find(given.user)) co_return exists_already("user", other->name());
      CO_CHECK(check_room(data.users));
      data.users.put(make_entity<User>(new_user, "AIDA", options_));
    }
    CO_CHECK(put_given(directory, data, given, key));
    CO_CHECK(check_authority(*actor.by, now->data(), data));
    replace_record(change, tenant_record(data.tenant.id()), data.revision, data.tenant.SerializeAsString());
    if (!given.user.empty()) {
      metadata::Record& record = *change.add_records();
      record.set_key(entity_record("user", data.tenant.id(), to_lower(given.user)));
      record.set_value(data.users.find(given.user)->SerializeAsString());
    }
    CO_TRY(const bool won, co_await commit(ctx, std::move(change)));
    if (!won) continue;
    if (Notices* const notices = notices_) notices->note_change(now->data(), data);
    CO_CHECK(co_await directory.catch_up(ctx));
    co_return NewKey{given.id, given.secret, given.user, key.created_us()};
  }
  co_return Error(Errc::unavailable, "too many concurrent changes to the accounts");
}

}  // namespace gabion::gateway::iam
