// The routes that tell a user what the disks store, and how much the quotas leave.
#include <utility>
#include <vector>

#include "common/text.h"
#include "gateway/disk/person.h"
#include "gateway/disk/routes.h"
#include "gateway/disk/sharing.h"
#include "gateway/files/space.h"
#include "gateway/files/unfinished.h"
#include "gateway/iam/directory.h"
#include "gateway/links/links.h"
#include "gateway/links/service.h"

namespace gabion::gateway::disk {
namespace {

constexpr std::size_t kUploadsShownMax = 100;

void add_quota(json::object& out, std::string_view name, const std::optional<Quota>& quota) {
  if (!quota) return;
  json::object& described = out[name].emplace_object();
  described["bytes"] = quota->bytes;
  described["used"] = quota->used;
}

task<Outcome<json::array>> describe_holdings(const Service& service, const Request& request) {
  CO_TRY(const auto holdings, co_await service.layer.disks.holdings(request));
  const iam::TenantPtr tenant = service.links.service().directory.tenant(request.identity->tenant);
  json::array out;
  for (const objects::Holding& holding : holdings) {
    json::object& item = out.emplace_back(json::object()).get_object();
    item["name"] = objects::name_in_tenant(holding.record.name());
    if (!holding.title.empty()) item["title"] = holding.title;
    item["bytes"] = holding.bytes;
    if (holding.role != objects::ROLE_NONE) item["role"] = role_name(holding.role);
    name_person(item, "owner", tenant.get(), holding.record.home_of());
  }
  co_return out;
}

json::object describe_unfinished(const std::vector<files::UnfinishedUpload>& uploads, const iam::TenantView* tenant) {
  std::uint64_t bytes = 0;
  json::array largest;
  for (const files::UnfinishedUpload& each : uploads) {
    bytes += each.bytes;
    if (largest.size() == kUploadsShownMax) continue;
    json::object& item = largest.emplace_back(json::object()).get_object();
    item["path"] = each.upload.key();
    item["upload"] = each.upload.id();
    item["bytes"] = each.bytes;
    item["last_active"] = iso_date(each.last_active);
    if (each.upload.attributes().has_arrived_in()) {
      item["visitor"] = true;
    } else {
      name_person(item, "author", tenant, each.upload.attributes().writer());
    }
  }
  return {{"bytes", bytes}, {"count", uploads.size()}, {"largest", std::move(largest)}};
}

}  // namespace

task<Outcome<>> get_usage(const Service& service, Request& request) {
  CO_TRY(const auto disks, co_await service.layer.disks.list(request));
  std::vector<metadata::Bucket> records;
  records.reserve(disks.size());
  for (const objects::VisibleDisk& disk : disks) records.push_back(disk.record);
  CO_TRY(const auto sizes, co_await service.layer.buckets.sizes(request, records));
  const iam::Identity& who = *request.identity;
  json::array items;
  for (std::size_t i = 0; i < disks.size(); ++i) {
    json::object item;
    item["name"] = disks[i].name;
    item["bytes"] = sizes[i].bytes;
    item["objects"] = sizes[i].objects;
    add_quota(item, "quota", service.quota_of(Quota::Of::disk, who, disks[i].record.name()));
    items.push_back(std::move(item));
  }
  json::object body;
  body["disks"] = std::move(items);
  add_quota(body, "user_quota", service.quota_of(Quota::Of::user, who, {}));
  if (body.contains("user_quota")) {
    CO_TRY(body["held"], co_await describe_holdings(service, request));
  }
  add_quota(body, "tenant_quota", service.quota_of(Quota::Of::tenant, who, {}));
  co_return co_await request.respond(std::move(body));
}

task<Outcome<>> get_space(const Service& service, Request& request) {
  CO_TRY(const auto ref, request.node_ref());
  objects::Entry top;
  if (!ref.node.value_or(ref.path).empty()) {
    CO_TRY(top, co_await service.layer.trees.find(request, ref));
  }
  request.subject = top.path();
  request.allow_early_response();
  CO_TRY(const files::SpaceUse use, co_await files::measure_space(service.layer, request, top));
  json::object body;
  const auto add = [&](std::string_view name, const files::Amount& amount) {
    body[name] = json::object{{"bytes", amount.bytes}, {"count", amount.count}};
  };
  add("files", use.files);
  add("versions", use.versions);
  add("trash", use.trash);
  CO_TRY(const auto uploads, co_await files::find_unfinished(service.layer, request, top));
  const iam::TenantPtr tenant = service.links.service().directory.tenant(request.bucket.record.owner());
  body["uploads"] = describe_unfinished(uploads, tenant.get());
  co_return co_await request.respond(std::move(body));
}

}  // namespace gabion::gateway::disk
