// The JSON Schema of what described.h writes. Pure.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "server/admin/described.h"

namespace gabion::serve::doc {

boost::json::object type_schema(std::string_view type);
boost::json::object schema_reference(std::string_view name);
// The members of the component `name`, with "apiVersion" and "kind".
boost::json::object envelope_schema(std::string_view name);

template <class T>
boost::json::object schema_of(boost::json::object& components);

template <class T>
void add_property(std::string_view identifier, boost::json::object& schema, boost::json::object& components) {
  const std::string name = member_name(identifier);
  if constexpr (kIs<T, std::optional>) {
    schema["properties"].get_object()[name] = schema_of<typename T::value_type>(components);
  } else {
    schema["properties"].get_object()[name] = schema_of<T>(components);
    schema["required"].get_array().emplace_back(name);
  }
}

template <class T>
boost::json::object component_schema(boost::json::object& components) {
  if constexpr (std::is_enum_v<T>) {
    boost::json::object schema = type_schema("string");
    auto& names = schema["enum"].emplace_array();
    boost::mp11::mp_for_each<boost::describe::describe_enumerators<T>>(
        [&](auto enumerator) { names.emplace_back(enumerator_name(enumerator.name)); });
    return schema;
  } else {
    boost::json::object schema = type_schema("object");
    schema["required"].emplace_array();
    schema["properties"].emplace_object();
    boost::mp11::mp_for_each<Members<T>>([&](auto member) {
      add_property<std::remove_cvref_t<decltype(std::declval<T>().*member.pointer)>>(member.name, schema, components);
    });
    return schema;
  }
}

// Structs and enumerations are added to `components` and referred to by name.
template <class T>
boost::json::object schema_of(boost::json::object& components) {
  if constexpr (std::is_same_v<T, bool>) {
    return type_schema("boolean");
  } else if constexpr (std::is_arithmetic_v<T>) {
    return type_schema(std::is_integral_v<T> ? "integer" : "number");
  } else if constexpr (std::is_same_v<T, std::string>) {
    return type_schema("string");
  } else if constexpr (std::is_same_v<T, Time> || std::is_same_v<T, TimeText>) {
    boost::json::object schema = type_schema("string");
    schema["format"] = "date-time";
    return schema;
  } else if constexpr (kIs<T, Nullable>) {
    boost::json::object schema = schema_of<typename T::value_type>(components);
    schema["type"] = boost::json::array{schema.at("type"), "null"};
    return schema;
  } else if constexpr (kIs<T, std::vector>) {
    boost::json::object schema = type_schema("array");
    schema["items"] = schema_of<typename T::value_type>(components);
    return schema;
  } else {
    boost::json::object schema = component_schema<T>(components);
    components[name_of<T>()] = std::move(schema);
    return schema_reference(name_of<T>());
  }
}

// Of a whole response, as write() makes it.
template <class T>
boost::json::object response_schema(boost::json::object& components) {
  if constexpr (kIs<T, Either>) {
    boost::json::object schema;
    auto& kinds = schema["oneOf"].emplace_array();
    kinds.push_back(response_schema<boost::mp11::mp_first<T>>(components));
    kinds.push_back(response_schema<boost::mp11::mp_second<T>>(components));
    return schema;
  } else {
    schema_of<T>(components);
    return envelope_schema(name_of<T>());
  }
}

template <class T>
std::vector<std::string> member_names() {
  std::vector<std::string> names;
  boost::mp11::mp_for_each<Members<T>>([&](auto member) { names.push_back(member_name(member.name)); });
  return names;
}

}  // namespace gabion::serve::doc
