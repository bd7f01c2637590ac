#include "server/admin/openapi.h"

#include <string>
#include <utility>
#include <vector>

#include "common/text.h"
#include "server/admin/accounts/accounts_api.h"
#include "server/admin/accounts/buckets_api.h"
#include "server/admin/accounts/people_api.h"
#include "server/admin/accounts/usage_api.h"
#include "server/admin/backup/backups_api.h"
#include "server/admin/backup/imports_api.h"
#include "server/admin/backup/places_api.h"
#include "server/admin/backup/remotes_api.h"
#include "server/admin/backup/replication_api.h"
#include "server/admin/backup/restore_api.h"
#include "server/admin/cluster/cluster_api.h"
#include "server/admin/cluster/cluster_documents.h"
#include "server/admin/cluster/compact_api.h"
#include "server/admin/cluster/upgrade_api.h"
#include "server/admin/disks/disks_api.h"
#include "server/admin/health/clock_api.h"
#include "server/admin/health/doctor_api.h"
#include "server/admin/health/lasting_alarms.h"
#include "server/admin/keys/key_documents.h"
#include "server/admin/keys/keys_api.h"
#include "server/admin/operation.h"
#include "server/admin/tiers/tiers_api.h"
#include "server/admin/traffic/trace_api.h"
#include "server/admin/traffic/traffic_api.h"
#include "server/edges/edges_api.h"
#include "server/notices/alarms_api.h"

namespace gabion::serve {
namespace {

constexpr std::string_view kDescriptionHead = R"({
  "openapi": "3.1.0",
  "info": {"title": "Gabion admin API", "version": "1",
           "description": "Operates a cluster. Responses may gain members. Sizes are bytes."},
  "security": [{"sigv4": []}],
  "paths": {"/admin/v1/openapi.json": {"get": {"operationId": "DescribeApi", "summary": "This description.", "responses": {
    "200": {"description": "Success.", "content": {"application/json": {"schema": {"type": "object"}}}},
    "default": {"$ref": "#/components/responses/Error"}}}}},
  "components": {"securitySchemes": {"sigv4": {"type": "apiKey", "in": "header", "name": "Authorization",
    "description": "AWS Signature Version 4 for the service s3, in the headers, covering the SHA-256 of the body."}}}
})";

std::vector<AdminOperation> all_admin_operations() {
  // A sealed node has this operation alone: see server/startup/sealed.cc.
  std::vector<AdminOperation> all = {
      http_post<doc::Unsealed, doc::UnsealRequest>("unseal", "Unseal", "Give a sealed node its master key.")};
  for (const auto& part :
       {operations_of(cluster_routes()), TrafficApi::operations(), UpgradeApi::operations(), BucketsApi::operations(),
        TraceApi::operations(),          ImportsApi::operations(), RemotesApi::operations(), ReplicationApi::operations(),
        BackupsApi::operations(),        RestoreApi::operations(), EdgesApi::operations(),   TiersApi::operations(),
        AccountsApi::operations(),       PeopleApi::operations(),  DisksApi::operations(),   KeysApi::operations(),
        UsageApi::operations(),          DoctorApi::operations(),  ClockApi::operations(),   CompactApi::operations(),
        LastingAlarms::operations(),     PlacesApi::operations(),  AlarmsApi::operations()}) {
    all.insert(all.end(), part.begin(), part.end());
  }
  return all;
}

boost::json::object with_json_content(std::string_view description, boost::json::object schema) {
  boost::json::object out;
  out["description"] = description;
  out["content"].emplace_object()["application/json"].emplace_object()["schema"] = std::move(schema);
  return out;
}

boost::json::array path_parameters(std::string_view path) {
  boost::json::array out;
  for (const std::string_view segment : gabion::split(path, '/')) {
    if (!segment.starts_with('{')) continue;
    boost::json::object parameter;
    parameter["name"] = segment.substr(1, segment.size() - 2);
    parameter["in"] = "path";
    parameter["required"] = true;
    parameter["schema"] = doc::type_schema("string");
    out.push_back(std::move(parameter));
  }
  return out;
}

boost::json::object describe_operation(const AdminOperation& operation, boost::json::object& schemas) {
  boost::json::object out;
  out["operationId"] = operation.id;
  out["summary"] = operation.summary;
  if (auto parameters = path_parameters(operation.path); !parameters.empty()) out["parameters"] = std::move(parameters);
  if (operation.body != nullptr) {
    boost::json::object body = with_json_content("At most 64 KiB.", operation.body(schemas));
    body["required"] = true;
    out["requestBody"] = std::move(body);
  }
  auto& responses = out["responses"].emplace_object();
  responses["200"] = with_json_content("Success.", operation.response(schemas));
  responses["default"].emplace_object()["$ref"] = "#/components/responses/Error";
  return out;
}

}  // namespace

Result<void> check_dry_run(std::string_view path, const boost::json::object& body) {
  for (const auto& member : body) {
    const bool is_off = member.value().is_bool() && !member.value().get_bool();
    if (is_off || !to_lower(member.key()).starts_with("dry") || !path.starts_with(kAdminPrefix)) continue;
    for (const AdminOperation& operation : all_admin_operations()) {
      if (operation.method != "POST" || !match_path(operation.path, path.substr(kAdminPrefix.size()))) continue;
      if (operation.body_members != nullptr && std::ranges::count(operation.body_members(), "dryRun") != 0) return {};
    }
    return Error(Errc::invalid, "this request has no dry run, so nothing was done");
  }
  return {};
}

boost::json::object describe_admin_api() {
  boost::json::object out = boost::json::parse(kDescriptionHead).get_object();
  boost::json::object schemas;
  for (const AdminOperation& operation : all_admin_operations()) {
    if (operation.response == nullptr) continue;
    boost::json::value& item = out["paths"].get_object()[std::string(kAdminPrefix).append(operation.path)];
    if (item.is_null()) item.emplace_object();
    item.get_object()[to_lower(operation.method)] = describe_operation(operation, schemas);
  }
  boost::json::object& components = out["components"].get_object();
  components["responses"].emplace_object()["Error"] = with_json_content("Failure.", doc::response_schema<doc::Error>(schemas));
  components["schemas"] = std::move(schemas);
  return out;
}

}  // namespace gabion::serve
