// `mc admin info`, `mc quota` and the usage in `mc stat`: answers of the admin API in MinIO's words, for the callers that it
// admits.
#include <fmt/format.h>
#include <algorithm>
#include "common/encoding.h"
#include "gateway/iam_api/authorize.h"
#include "maintenance/import/minio/policy.h"
#include "server/admin/json_texts.h"
#include "server/admin/paths.h"
#include "server/minio/command.h"

namespace gabion::serve::mc {
namespace {

task<Result<json::object>> ask_admin_api(const Command& command, std::string path) {
  AdminRequest request;
  request.method = "GET";
  request.path = std::string(kAdminPrefix) + path;
  co_return answered_body(co_await command.services.admin.answer(command.ctx, std::move(request)));
}

std::vector<json::object> items_of(const json::object& list) {
  std::vector<json::object> items;
  for (const json::value& item : minio::as_list(list.if_contains("items"))) {
    if (item.is_object()) items.push_back(item.get_object());
  }
  return items;
}

// A figure that no node has reported yet is null.
std::uint64_t figure_of(const json::object& object, std::string_view name) {
  const auto number = unsigned_in(object, name, 0);
  return number ? *number : 0;
}

bool is_online(const json::object& part) {
  const std::string state = text_or_none(part, "state");
  return state == "up" || state == "draining";
}

bool is_unrestricted_root(const iam::Identity& who) { return who.kind == iam::Identity::Kind::root && who.session.empty(); }

ApiResult<> authorize_usage(const Command& command) {
  const iam::Identity& who = command.caller();
  const auto decision = api::decide_own(who, command.facts, api::kViewUsageAction, "*");
  if (who.kind == iam::Identity::Kind::root ? is_unrestricted_root(who) : decision == gateway::policy::Decision::allowed)
    return {};
  return api::not_authorized(who, api::kViewUsageAction, "*");
}

struct TenantUsage {
  json::object buckets;
  std::uint64_t objects = 0, bytes = 0;
};

task<ApiResult<TenantUsage>> read_usage(const Command& command) {
  TenantUsage usage;
  std::string next;
  do {
    std::string path = fmt::format("tenants/{}/buckets{}{}", command.tenant->name(), next.empty() ? "" : "/pages/", next);
    CO_TRY(const json::object page, for_minio(co_await ask_admin_api(command, std::move(path))));
    for (const json::object& bucket : items_of(page)) {
      const auto objects = unsigned_in(bucket, "objects", 0), bytes = unsigned_in(bucket, "bytes", 0);
      if (!bucket.contains("bytes") || !objects || !bytes) co_return ApiError(api::kServiceUnavailable);
      usage.buckets[text_or_none(bucket, "name")] = {{"size", *bytes}, {"objectsCount", *objects}};
      usage.objects += *objects;
      usage.bytes += *bytes;
    }
    next = text_or_none(page, "next");
  } while (!next.empty());
  co_return usage;
}

task<ApiResult<std::string>> named_bucket(const Command& command) {
  const std::string name = command.parameter("bucket");
  if (name.empty()) co_return ApiError(gateway::s3::kNoSuchBucket);
  std::string path = fmt::format("tenants/{}/buckets/{}", command.tenant->name(), percent_encode(name, Slash::encode));
  const auto found = co_await ask_admin_api(command, std::move(path));
  if (!found && found.error().code != Errc::not_found) co_return to_minio(found.error());
  if (!found || text_or_none(*found, "name") != name) co_return ApiError(gateway::s3::kNoSuchBucket);
  co_return name;
}

// The cluster is shown as one pool with one set of drives.
json::object server_info(const Services& services, const json::object& node, const std::vector<json::object>& drives) {
  const std::string name = text_or_none(node, "name");
  json::object out{{"endpoint", name}, {"state", is_online(node) ? "online" : "offline"}, {"poolNumber", 1}};
  out["poolNumbers"].emplace_array().emplace_back(1);
  if (name == fmt::format("n{}", static_cast<std::uint32_t>(services.self))) {
    out["version"] = "Gabion " GABION_VERSION;
    out["uptime"] = std::chrono::duration_cast<std::chrono::seconds>(services.iam.clock.now() - services.started).count();
  }
  json::array& own = out["drives"].emplace_array();
  for (std::size_t i = 0; i < drives.size(); ++i) {
    const json::object& drive = drives[i];
    if (text_or_none(drive, "node") != name) continue;
    own.push_back({{"endpoint", text_or_none(drive, "name")},
                   {"path", text_or_none(drive, "path")},
                   {"uuid", text_or_none(drive, "id")},
                   {"state", is_online(drive) ? "ok" : "offline"},
                   {"totalspace", figure_of(drive, "capacityBytes")},
                   {"usedspace", figure_of(drive, "usedBytes")},
                   {"availspace", figure_of(drive, "availableBytes")},
                   {"pool_index", 0},
                   {"set_index", 0},
                   {"disk_index", i}});
  }
  return out;
}

json::object backend_info(const json::object& cluster, const std::vector<json::object>& drives) {
  const std::string code = text_or_none(cluster, "storageClass");  // "4+2"
  const auto online = std::ranges::count_if(drives, is_online);
  json::object out{{"backendType", "Erasure"},
                   {"onlineDisks", online},
                   {"offlineDisks", std::ssize(drives) - online},
                   {"standardSCParity", parse_u64(code.substr(code.find('+') + 1)).value_or(0)}};
  out["totalSets"].emplace_array().emplace_back(1);
  out["totalDrivesPerSet"].emplace_array().emplace_back(drives.size());
  return out;
}

}  // namespace

Reply get_server_info(Command& command) {
  if (!command.caller().operates) {
    co_return ApiError(api::kAccessDenied, "Only the root user of the default tenant may see the cluster.");
  }
  CO_TRY(const json::object cluster, for_minio(co_await ask_admin_api(command, "cluster")));
  CO_TRY(const json::object node_list, for_minio(co_await ask_admin_api(command, "nodes")));
  CO_TRY(const json::object drive_list, for_minio(co_await ask_admin_api(command, "drives")));
  const auto nodes = items_of(node_list), drives = items_of(drive_list);
  json::object out{{"mode", "online"},
                   {"region", command.services.region},
                   {"deploymentID", text_or_none(cluster, "cluster")},
                   {"backend", backend_info(cluster, drives)}};
  if (const auto usage = co_await read_usage(command)) {
    out["buckets"].emplace_object()["count"] = usage->buckets.size();
    out["objects"].emplace_object()["count"] = usage->objects;
    out["usage"].emplace_object()["size"] = usage->bytes;
  } else {
    for (const char* const name : {"buckets", "objects", "usage"}) out[name].emplace_object()["error"] = usage.error().message;
  }
  json::array& arns = out["sqsARN"].emplace_array();
  for (const std::string& target : command.services.event_targets) arns.emplace_back("arn:minio:sqs::" + target);
  json::object network;
  for (const json::object& node : nodes) network[text_or_none(node, "name")] = is_online(node) ? "online" : "offline";
  json::array& servers = out["servers"].emplace_array();
  for (const json::object& node : nodes) {
    servers.emplace_back(server_info(command.services, node, drives)).get_object()["network"] = network;
  }
  co_return json::value(std::move(out));
}

Reply get_data_usage(Command& command) {
  CO_CHECK(authorize_usage(command));
  CO_TRY(const TenantUsage usage, co_await read_usage(command));
  co_return json::value{{"lastUpdate", iso_date(command.services.iam.clock.wall())},
                        {"objectsCount", usage.objects},
                        {"objectsTotalSize", usage.bytes},
                        {"bucketsCount", usage.buckets.size()},
                        {"bucketsUsageInfo", usage.buckets}};
}

Reply get_bucket_quota(Command& command) {
  CO_CHECK(authorize_usage(command));
  CO_TRY(const std::string bucket, co_await named_bucket(command));
  const iam::BucketLimits* const known = command.data().buckets.find(bucket);
  const iam::Limits limits = known != nullptr ? known->limits() : iam::Limits();
  json::object out{{"quota", limits.bytes()}, {"size", limits.bytes()}};
  if (limits.has_bytes()) out["quotatype"] = "hard";
  co_return json::value(std::move(out));
}

// Clients send the bytes as "quota" or as "size". 0 removes the quota.
Reply set_bucket_quota(Command& command) {
  if (!is_unrestricted_root(command.caller())) co_return ApiError(api::kAccessDenied, "Only the root user may set a quota.");
  CO_TRY(const std::uint64_t quota, for_minio(unsigned_in(command.body, "quota", 0)));
  CO_TRY(const std::uint64_t size, for_minio(unsigned_in(command.body, "size", 0)));
  CO_TRY(const std::string type, command.text("quotatype"));
  if ((!type.empty() && type != "hard") || figure_of(command.body, "rate") != 0 || figure_of(command.body, "requests") != 0) {
    co_return ApiError(kInvalidArgument, "only a hard quota of bytes can be set here; `gabion admin limit` sets rates");
  }
  iam::Limited bucket{iam::Limited::Kind::bucket, {}};
  CO_TRY(bucket.name, co_await named_bucket(command));
  const auto edit = [bytes = size != 0 ? size : quota](iam::Limits& limits) {
    limits.clear_bytes();
    if (bytes != 0) limits.set_bytes(bytes);
  };
  CO_CHECK(for_minio(co_await command.accounts().set_limits(command.ctx, command.actor(), bucket, edit)));
  co_return json::value();
}

}  // namespace gabion::serve::mc
