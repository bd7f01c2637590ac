#include "server/admin/schema.h"

namespace gabion::serve::doc {

boost::json::object type_schema(std::string_view type) {
  boost::json::object schema;
  schema["type"] = type;
  return schema;
}

boost::json::object schema_reference(std::string_view name) {
  boost::json::object schema;
  schema["$ref"] = "#/components/schemas/" + std::string(name);
  return schema;
}

boost::json::object envelope_schema(std::string_view name) {
  boost::json::object envelope = type_schema("object");
  envelope["required"] = boost::json::array{"apiVersion", "kind"};
  auto& properties = envelope["properties"].emplace_object();
  properties["apiVersion"].emplace_object()["const"] = kApiVersion;
  properties["kind"].emplace_object()["const"] = name;
  boost::json::object ignored = type_schema("array");
  ignored["items"] = type_schema("string");
  properties["ignoredFields"] = std::move(ignored);
  boost::json::object schema;
  auto& parts = schema["allOf"].emplace_array();
  parts.push_back(std::move(envelope));
  parts.push_back(schema_reference(name));
  return schema;
}

}  // namespace gabion::serve::doc
