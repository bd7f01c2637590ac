// GET and HEAD of an account. Its totals need every container, so the listing is selected from all of them in memory.
#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <vector>

#include "common/text.h"
#include "gateway/iam/accounts.h"
#include "gateway/swift/account/account_acl.h"
#include "gateway/swift/account/account_quotas.h"
#include "gateway/swift/account/account_settings.h"
#include "gateway/swift/container/container_settings.h"
#include "gateway/swift/formats.h"
#include "gateway/swift/listing.h"
#include "gateway/swift/ownership.h"
#include "gateway/swift/routes.h"

namespace gabion::gateway::swift {
namespace {

struct ListedContainer {
  std::string name;
  objects::BucketSize size;
  WallMicros modified = 0;
  std::string policy;
};

bool sees_only_usable(const Service& service, const Request& request) {
  return request.identity && request.identity->tenant == request.tenant && service.layer.buckets.lists_only_usable(request);
}

task<bool> may_list(const Service& service, Request& request, std::string container) {
  const objects::BucketRef bucket(request.tenant, std::move(container));
  const objects::Intent intent("s3:ListBucket");
  objects::KnownBucket account = request.bucket;
  const auto allowed = co_await service.layer.buckets.rehearse(request, bucket, intent);
  request.bucket = std::move(account);
  co_return allowed.has_value();
}

// The settings, which give `modified` and `policy`, may cost a read for each container.
task<Outcome<std::vector<ListedContainer>>> read_containers(const Service& service, Request& request, bool with_settings) {
  const objects::Buckets& buckets = service.layer.buckets;
  std::vector<ListedContainer> out;
  objects::BucketQuery query;
  query.tenant = request.tenant;
  while (true) {
    auto listing = sees_only_usable(service, request) ? buckets.list_usable(request, query) : buckets.list(request, query);
    CO_TRY(const auto page, co_await std::move(listing));
    CO_TRY(const auto sizes, co_await buckets.sizes(request, page));
    for (std::size_t i = 0; i < page.size(); ++i) {
      std::shared_ptr<const objects::Container> settings;
      if (with_settings) {
        CO_TRY(settings, co_await buckets.container_of(request, page[i]));
      }
      out.push_back({std::string(objects::name_in_tenant(page[i].name())), sizes[i], container_modified(page[i], settings.get()),
                     storage_policy_of(service, page[i], settings.get())});
      if (sees_only_usable(service, request) && !co_await may_list(service, request, out.back().name)) out.back().size = {};
    }
    if (page.size() < query.limit) break;
    query.after = page.back().name();
  }
  // Some records of the default tenant have a prefix, so their order is not that of the names.
  std::ranges::sort(out, {}, &ListedContainer::name);
  co_return out;
}

void set_account_totals(Request& request, const std::vector<ListedContainer>& containers) {
  struct Totals {
    std::uint64_t containers = 0, objects = 0, bytes = 0;
  };
  std::map<std::string, Totals> by_prefix{{"X-Account-", Totals()}};
  for (const ListedContainer& container : containers) {
    for (const std::string& prefix : {std::string("X-Account-"), fmt::format("X-Account-Storage-Policy-{}-", container.policy)}) {
      Totals& totals = by_prefix[prefix];
      ++totals.containers;
      totals.objects += container.size.objects;
      totals.bytes += container.size.bytes;
    }
  }
  for (const auto& [prefix, totals] : by_prefix) {
    request.set_header(prefix + "Container-Count", std::to_string(totals.containers));
    request.set_header(prefix + "Object-Count", std::to_string(totals.objects));
    request.set_header(prefix + "Bytes-Used", std::to_string(totals.bytes));
  }
}

task<Outcome<>> set_account_headers(const Service& service, Request& request, AccountSettings settings) {
  request.set_header("X-Timestamp", timestamp_text(settings.created));
  Pairs& items = *settings.stored.mutable_metadata();
  if (std::ranges::any_of(items, is_temp_url_key, &metadata::Pair::name)) {
    const auto control = co_await require_account_control(service, request);
    if (!control && control.error().code != &s3::kAccessDenied) co_return control;
    hide_foreign_keys(service, request, control.has_value(), settings.stored.creators(), items);
  }
  set_metadata_headers(request, MetadataOf::account, items);
  const std::string acl = format_account_acl(settings.stored);
  if (!acl.empty() && owns_account(service, request)) request.set_header("X-Account-Access-Control", acl);
  co_return Outcome<>();
}

void write_containers(ListingWriter& writer, std::vector<ListedContainer> containers, const ListingQuery& query) {
  if (query.reverse) std::ranges::reverse(containers);
  // A page may have ended with a subdir, which the next one must not repeat.
  std::string_view last_subdir = query.reverse ? query.before : query.after;
  for (const ListedContainer& container : containers) {
    if (writer.entries() == query.limit) return;
    const std::string_view name = container.name;
    if (!name.starts_with(query.prefix) || name <= query.after || (!query.before.empty() && name >= query.before)) continue;
    const std::size_t cut = query.delimiter.empty() ? std::string_view::npos : name.find(query.delimiter, query.prefix.size());
    if (cut != std::string_view::npos) {
      const std::string_view subdir = name.substr(0, cut + query.delimiter.size());
      if (std::exchange(last_subdir, subdir) != subdir) writer.subdir(subdir);
    } else if (writer.begin_entry(name)) {
      writer.number("count", container.size.objects);
      writer.number("bytes", container.size.bytes);
      writer.time("last_modified", container.modified);
      writer.text("storage_policy", container.policy);
      writer.end_entry();
    }
  }
}

}  // namespace

task<Outcome<>> get_account(const Service& service, Request& request) {
  if (sees_only_usable(service, request)) {
    request.bucket.record.set_owner(request.tenant);  // whose limits apply
    CO_CHECK(co_await service.layer.buckets.admit(request));
  } else {
    CO_CHECK(co_await open_account(service, request, "s3:ListAllMyBuckets"));
  }
  CO_TRY(const ListingQuery query, read_listing_query(request, false));
  // This also waits for changes that were made through other nodes.
  const auto tenant = co_await service.accounts.tenant(request.context, request.tenant);
  if (!tenant) co_return account_failure(request, tenant.error());
  CO_TRY(AccountSettings settings, read_account_settings(service, request, request.tenant));
  const bool lists = request.head.method == "GET";
  const bool with_settings = (lists && query.type != kPlainType) || storage_policies(service).size() > 1;
  CO_TRY(auto containers, co_await read_containers(service, request, with_settings));
  set_account_totals(request, containers);
  if (!sees_only_usable(service, request)) {
    CO_CHECK(co_await set_account_headers(service, request, std::move(settings)));
    set_quota_headers(request, (*tenant)->data().tenant.limits());
  }
  ListingWriter writer(query.type, "account", request.target.account);
  if (lists) write_containers(writer, std::move(containers), query);
  co_return co_await writer.respond(request);
}

}  // namespace gabion::gateway::swift
