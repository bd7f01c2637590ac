#include "server/admin/front/openapi.h"

#include <string>
#include <utility>
#include <vector>

#include "common/text.h"
#include "server/admin/front/permissions.h"
#include "server/admin/keys/key_documents.h"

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
  const auto permissions = permissions_for(operation.method, operation.path);
  if (!permissions.empty()) out["x-permissions"] = doc::to_json(permissions);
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

AdminResult describe_admin_api(std::vector<AdminOperation> all) {
  // A sealed node has this operation alone: see server/startup/sealed.cc.
  all.insert(all.begin(), operation_of(doc::kUnseal));
  boost::json::object out = boost::json::parse(kDescriptionHead).get_object();
  boost::json::object schemas;
  for (const AdminOperation& operation : all) {
    if (operation.response == nullptr) continue;
    boost::json::value& item = out["paths"].get_object()[std::string(kAdminPrefix).append(operation.path)];
    if (item.is_null()) item.emplace_object();
    item.get_object()[to_lower(operation.method)] = describe_operation(operation, schemas);
  }
  boost::json::object& components = out["components"].get_object();
  components["responses"].emplace_object()["Error"] = with_json_content("Failure.", doc::response_schema<doc::Error>(schemas));
  components["schemas"] = std::move(schemas);
  co_return out;
}

}  // namespace

AdminRoutes description_routes(const AdminParts& parts) {
  const auto run = [&parts](const AdminCall&) { return describe_admin_api(parts.operations()); };
  return {{{"GET", "openapi.json"}, run, {Callers::clients}}};
}

}  // namespace gabion::serve
