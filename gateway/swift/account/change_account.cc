// PUT, POST and DELETE of an account, which is a tenant.
#include <algorithm>

#include "common/text.h"
#include "gateway/iam/accounts.h"
#include "gateway/objects/acl_users.h"
#include "gateway/swift/account/account_acl.h"
#include "gateway/swift/account/account_quotas.h"
#include "gateway/swift/account/account_settings.h"
#include "gateway/swift/auth/authenticator.h"
#include "gateway/swift/ownership.h"
#include "gateway/swift/routes.h"
#include "gateway/swift/user_metadata.h"

namespace gabion::gateway::swift {
namespace {

bool changes_access(const Request& request, const MetadataChanges& changes) {
  return changed_setting(request.head, "account-access-control") ||
         std::ranges::any_of(changes, [](const auto& change) { return is_temp_url_key(change.first); });
}

std::vector<std::string_view> account_acl_entries(const objects::Account& account) {
  std::vector<std::string_view> entries;
  for (const auto* level : {&account.admins(), &account.writers(), &account.readers()}) {
    entries.insert(entries.end(), level->begin(), level->end());
  }
  return entries;
}

void note_account_acl_users(const Service& service, const Request& request, const objects::Account& before,
                            objects::Account& account) {
  const auto earlier = account_acl_entries(before), entries = account_acl_entries(account);
  auto granted = entries;
  if (format_account_acl(before) != format_account_acl(account)) {
    std::erase_if(granted, [&](std::string_view entry) { return std::ranges::count(earlier, entry) != 0; });
  }
  objects::note_acl_users(service.authenticator.directory(), request.tenant, entries, granted, *account.mutable_creators());
}

// Changes the metadata, the ACL and the quotas of an account that is open.
task<Outcome<>> change_account(const Service& service, Request& request, MetadataChanges changes, const AccountQuotas& quotas) {
  changes.erase("quota-bytes");
  const auto acl = changed_setting(request.head, "account-access-control");
  if (changes_access(request, changes)) CO_CHECK(co_await require_account_control(service, request));
  Outcome<> applied;
  const iam::Accounts::SwiftEdit edit = [&](std::string& content) -> Result<void> {
    objects::Account account;
    if (!account.ParseFromString(content)) return Error(Errc::corrupt, "the settings of a Swift account cannot be decoded");
    const objects::Account before = account;
    applied = merge_metadata(*account.mutable_metadata(), changes);
    if (applied) note_key_creators(request, changes, *account.mutable_creators());
    if (applied && acl) applied = parse_account_acl(*acl, account);
    if (!applied) return Error(Errc::invalid, applied.error().message);
    if (acl) note_account_acl_users(service, request, before, account);
    content = account.SerializeAsString();
    return {};
  };
  const auto changed = co_await service.accounts.change_swift(request.context, request.tenant, edit);
  CO_CHECK(applied);
  if (!changed) co_return account_failure(request, changed.error());
  co_return co_await change_account_quotas(service, request, quotas);
}

task<Outcome<>> open_as_reseller(const Service& service, Request& request) {
  if (!request.has_token || !request.identity->operates) {
    co_return Failure(s3::kAccessDenied, "Only a reseller admin may create and delete accounts");
  }
  co_return co_await open_account(service, request, objects::kAccountAdminAction);
}

Failure tenant_failure(const Request& request, const Error& error) {
  const bool conflicts = error.code == Errc::conflict || error.code == Errc::already_exists;
  if (conflicts || error.code == Errc::invalid) return Failure(conflicts ? kConflict : kBadRequest, error.message);
  return account_failure(request, error);
}

// False if the tenant exists already. Nobody learns the key that a new one has, so it is deleted.
task<Outcome<bool>> create_tenant(const Service& service, const Request& request) {
  const iam::Actor actor = operator_in(request.tenant);
  const auto key = co_await service.accounts.create_tenant(request.context, actor.by, request.tenant);
  if (!key && key.error().code == Errc::already_exists && service.layer.credentials().swift_account(request.tenant))
    co_return false;
  if (!key) co_return tenant_failure(request, key.error());
  const auto deleted = co_await service.accounts.delete_key(request.context, actor, key->id);
  if (!deleted) co_return account_failure(request, deleted.error());
  co_return true;
}

}  // namespace

task<Outcome<>> post_account(const Service& service, Request& request) {
  CO_CHECK(co_await open_account(service, request, objects::kAccountAdminAction));
  CO_TRY(MetadataChanges changes, read_metadata(request.head, MetadataOf::account));
  CO_TRY(const AccountQuotas quotas, read_account_quotas(service, request));
  CO_CHECK(co_await change_account(service, request, std::move(changes), quotas));
  co_return co_await request.respond_empty(204);
}

task<Outcome<>> put_account(const Service& service, Request& request) {
  CO_CHECK(co_await open_as_reseller(service, request));
  CO_TRY(MetadataChanges changes, read_metadata(request.head, MetadataOf::account));
  CO_TRY(const AccountQuotas quotas, read_account_quotas(service, request));
  // A bad request must not use up the name.
  if (const auto acl = changed_setting(request.head, "account-access-control")) {
    objects::Account parsed;
    CO_CHECK(parse_account_acl(*acl, parsed));
  }
  if (changes_access(request, changes)) CO_CHECK(co_await require_account_control(service, request));
  CO_TRY(const bool created, co_await create_tenant(service, request));
  CO_CHECK(co_await change_account(service, request, std::move(changes), quotas));
  co_return co_await request.respond_empty(created ? 201 : 202);
}

task<Outcome<>> delete_account(const Service& service, Request& request) {
  CO_CHECK(co_await open_as_reseller(service, request));
  // A mistyped ?bulk-delete must not delete the account.
  if (!request.target.query.empty()) co_return bad_request("DELETE of an account takes no query parameters");
  const auto deleted = co_await service.accounts.delete_tenant(request.context, operator_in(request.tenant).by, request.tenant);
  if (!deleted) co_return tenant_failure(request, deleted.error());
  co_return co_await request.respond_empty(204);
}

}  // namespace gabion::gateway::swift
