// Writes the structs of *_documents.h as JSON. Boost.Describe lists their members, from which schema.h also derives the OpenAPI
// description. A member `used_bytes` is written as "usedBytes", `class_` as "class", and an enumerator `drain_node` as
// "drain-node". An empty std::optional is left out. Pure.
#pragma once

#include <algorithm>
#include <boost/core/type_name.hpp>
#include <boost/describe.hpp>
#include <boost/json.hpp>
#include <boost/mp11.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "common/clock.h"

namespace gabion::serve {

inline constexpr std::string_view kApiVersion = "gabion.admin/v1";

// {"apiVersion":..., "kind":kind}, to be filled. For messages between nodes, which are not described.
boost::json::object document(std::string_view kind);

namespace doc {

// Written as RFC 3339.
struct Time {
  WallMicros micros = 0;
};

std::optional<std::string> text_if_set(const std::string& text);

struct ErrorDetail {
  std::string code, message;
  std::optional<std::string> reason = {};
};
BOOST_DESCRIBE_STRUCT(ErrorDetail, (), (code, message, reason))

struct Error {
  ErrorDetail error;
};
BOOST_DESCRIBE_STRUCT(Error, (), (error))

// Written as null when it is empty.
template <class T>
struct Nullable {
  using value_type = T;
  std::optional<T> value;
};

template <class T, template <class...> class Template>
inline constexpr bool kIs = false;
template <template <class...> class Template, class... Arguments>
inline constexpr bool kIs<Template<Arguments...>, Template> = true;

template <class T>
using Members = boost::describe::describe_members<T, boost::describe::mod_public | boost::describe::mod_inherited>;

inline std::string member_name(std::string_view identifier) {
  std::string out;
  bool starts_word = false;
  for (const char c : identifier) {
    if (c != '_') out.push_back(starts_word && c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c);
    starts_word = c == '_';
  }
  return out;
}

inline std::string enumerator_name(std::string_view identifier) {
  std::string out(identifier);
  std::ranges::replace(out, '_', '-');
  return out;
}

boost::json::value time_json(Time time);

// Without namespaces: the "kind" of a document, and its name in the description.
template <class T>
const std::string& name_of() {
  static const std::string name = [] {
    const std::string full = boost::core::type_name<T>();
    return full.substr(full.rfind(':') + 1);
  }();
  return name;
}

template <class Enum>
std::optional<Enum> enumerator_named(std::string_view name) {
  std::optional<Enum> found;
  boost::mp11::mp_for_each<boost::describe::describe_enumerators<Enum>>([&](auto enumerator) {
    if (enumerator_name(enumerator.name) == name) found = enumerator.value;
  });
  return found;
}

template <class T>
void add_members(const T& item, boost::json::object& out);

template <class T>
boost::json::value to_json(const T& item) {
  if constexpr (std::is_enum_v<T>) {
    return boost::json::string(enumerator_name(boost::describe::enum_to_string(item, "")));
  } else if constexpr (std::is_arithmetic_v<T>) {
    return item;
  } else if constexpr (std::is_same_v<T, std::string>) {
    return boost::json::string(item);
  } else if constexpr (std::is_same_v<T, Time>) {
    return time_json(item);
  } else if constexpr (kIs<T, Nullable>) {
    return item.value ? to_json(*item.value) : boost::json::value();
  } else if constexpr (kIs<T, std::vector>) {
    boost::json::array out;
    out.reserve(item.size());
    for (const auto& element : item) out.push_back(to_json(element));
    return out;
  } else {
    boost::json::object out;
    add_members(item, out);
    return out;
  }
}

template <class T>
void add_member(std::string_view identifier, const T& value, boost::json::object& out) {
  if constexpr (kIs<T, std::optional>) {
    if (value) out[member_name(identifier)] = to_json(*value);
  } else {
    out[member_name(identifier)] = to_json(value);
  }
}

template <class T>
void add_members(const T& item, boost::json::object& out) {
  boost::mp11::mp_for_each<Members<T>>([&](auto member) { add_member(member.name, item.*member.pointer, out); });
}

// A whole response: "apiVersion", "kind" and the members.
template <class T>
boost::json::object write(const T& item) {
  boost::json::object out = document(name_of<T>());
  add_members(item, out);
  return out;
}

}  // namespace doc
}  // namespace gabion::serve
