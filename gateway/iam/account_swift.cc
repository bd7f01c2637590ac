// What the Swift API keeps in the record of a tenant: the account's metadata, and the key for secrets in bucket documents. Both
// are sealed by the master key and resealed with the rest of the tenant, so a rotation never has to visit the buckets.
#include <fmt/format.h>

#include "gateway/iam/account_edits.h"
#include "gateway/iam/tenant_secrets.h"

namespace gabion::gateway::iam {
namespace {

constexpr std::size_t kSwiftContentMax = 64 * KiB;

Actor as_operator(std::string tenant) { return {root_of(std::string(kDefaultTenant)), std::move(tenant)}; }

Result<std::string> open_swift_content(const SecretBox& box, const Tenant& tenant) {
  if (tenant.swift().empty()) return std::string();
  return box.open(tenant.swift(), swift_owner(tenant));
}

Result<SecretKey> open_document_key(const SecretBox& box, const TenantPtr& view) {
  if (!view || view->data().tenant.document_key().empty()) return Error(Errc::not_found, "the tenant has no document key");
  const Tenant& tenant = view->data().tenant;
  TRY(const std::string raw, box.open(tenant.document_key(), document_key_owner(tenant)));
  auto key = SecretKey::from_raw(raw);
  if (!key) return Error(Errc::denied, "the tenant's document key is damaged");
  return *std::move(key);
}

}  // namespace

Result<SwiftAccount> Directory::swift_account(std::string_view tenant_name) const {
  const TenantPtr known = tenant(tenant_name);
  if (!known) return Error(Errc::not_found, fmt::format("there is no tenant '{}'", tenant_name));
  TRY(std::string content, open_swift_content(box_, known->data().tenant));
  return SwiftAccount{std::move(content), known->data().tenant.created_us(), known->data().tenant.id()};
}

Result<std::string> Directory::open_secret(std::string_view tenant_name, std::string_view sealed,
                                           std::string_view purpose) const {
  TRY(const SecretKey key, open_document_key(box_, tenant(tenant_name)));
  return unwrap(key, sealed, purpose);
}

task<Result<void>> Accounts::change_swift(Context ctx, std::string tenant_name, SwiftEdit edit) {
  const Edit reseal = [this, &edit](TenantData& data) -> Result<void> {
    const SecretBox& box = options_.directory->secrets();
    TRY(const std::string old, open_swift_content(box, data.tenant));
    std::string content = old;
    TRY_OK(edit(content));
    if (content == old) return {};
    if (content.size() > kSwiftContentMax) return Error(Errc::too_large, "the metadata of a Swift account is limited to 64 KiB");
    data.tenant.set_swift(content.empty() ? content : box.seal(content, swift_owner(data.tenant), *options_.rng));
    return {};
  };
  Actor actor = as_operator(std::move(tenant_name));
  co_return co_await change(ctx, std::move(actor), reseal);
}

task<Result<std::string>> Accounts::seal_secret(Context ctx, std::string tenant_name, std::string secret, std::string purpose) {
  const SecretBox& box = options_.directory->secrets();
  TenantPtr view = options_.directory->tenant(tenant_name);
  if (!view || view->data().tenant.document_key().empty()) {
    const Edit make = [this, &box](TenantData& data) {
      if (data.tenant.document_key().empty()) {
        const SecretKey made = SecretKey::random(*options_.rng);
        data.tenant.set_document_key(box.seal(as_text(made.view()), document_key_owner(data.tenant), *options_.rng));
      }
      return Result<void>();
    };
    Actor actor = as_operator(tenant_name);
    CO_CHECK(co_await change(ctx, std::move(actor), make));
    CO_TRY(view, co_await tenant(ctx, tenant_name));
  }
  CO_TRY(const SecretKey key, open_document_key(box, view));
  co_return wrap(key, as_bytes(secret), purpose, *options_.rng);
}

}  // namespace gabion::gateway::iam
