#include "server/admin/accounts/dangling_acl_entries.h"

#include <fmt/format.h>

#include "common/text.h"
#include "gateway/objects/bucket_documents.h"
#include "gateway/objects/container.pb.h"

namespace gabion::serve {
namespace {

template <class Elements>
bool acl_names_tenant(const Elements& elements, const std::string& tenant) {
  return std::ranges::any_of(elements, [&](std::string_view element) {
    const std::string_view named = element.substr(0, element.find(':'));
    return named == tenant || named == "AUTH_" + tenant;
  });
}

Error dangling_entry_error(const std::string& tenant) {
  return {Errc::denied, fmt::format("a Swift ACL already grants access to the name '{}', so creating it needs root", tenant)};
}

}  // namespace

task<Result<void>> check_no_acl_names_tenant(metadata::Metadata& metadata, gateway::iam::Accounts& accounts,
                                             const gateway::iam::Directory& directory, Context ctx, std::string tenant) {
  CO_TRY(const auto tenants, co_await accounts.tenants(ctx));
  if (directory.has_tenant(tenant)) co_return Result<void>();  // its creation fails anyway
  for (const gateway::iam::TenantPtr& each : tenants) {
    const auto stored = directory.swift_account(each->name());
    gateway::objects::Account account;
    if (!stored || !account.ParseFromString(stored->content)) continue;  // an unreadable ACL grants nothing
    for (const auto* elements : {&account.admins(), &account.writers(), &account.readers()}) {
      if (acl_names_tenant(*elements, tenant)) co_return dangling_entry_error(tenant);
    }
  }
  CO_TRY(const auto buckets, co_await metadata.buckets(ctx));
  for (const metadata::Bucket& bucket : buckets) {
    if (gateway::objects::document_revision(bucket, metadata::DOCUMENT_SWIFT) == 0) continue;
    const auto document = co_await metadata.document(ctx, bucket.id(), metadata::DOCUMENT_SWIFT);
    if (!document && document.error().code != Errc::not_found) co_return document.error();
    gateway::objects::Container container;
    if (!document || !container.ParseFromString(document->content())) continue;
    const std::string both = container.read_acl() + "," + container.write_acl();
    if (acl_names_tenant(split(both, ','), tenant)) co_return dangling_entry_error(tenant);
  }
  co_return Result<void>();
}

}  // namespace gabion::serve
