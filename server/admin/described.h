// Writes and reads the structs of *_documents.h as JSON. Boost.Describe lists their members, from which schema.h also derives the
// OpenAPI description. A member `used_bytes` is written as "usedBytes", `class_` as "class", and an enumerator `drain_node` as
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
#include "common/text.h"

namespace gabion::serve {

inline constexpr std::string_view kApiVersion = "gabion.admin/v1";

// {"apiVersion":..., "kind":kind}, to be filled. For messages between nodes, which are not described.
boost::json::object document(std::string_view kind);

namespace doc {

// Written as RFC 3339.
struct Time {
  WallMicros micros = 0;
};

// A time in a request, for a handler that takes more forms than Time, or fractions of a second.
struct TimeText {
  std::string text;
};

inline std::optional<std::string> text_if_set(const std::string& text) {
  return text.empty() ? std::nullopt : std::optional(text);
}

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

template <class Enum>
std::string word_of(Enum value) {
  return enumerator_name(boost::describe::enum_to_string(value, "unknown"));
}

template <class T>
void add_members(const T& item, boost::json::object& out);

template <class T>
boost::json::value to_json(const T& item) {
  if constexpr (std::is_enum_v<T>) {
    return boost::json::string(word_of(item));
  } else if constexpr (std::is_arithmetic_v<T>) {
    return item;
  } else if constexpr (std::is_same_v<T, std::string>) {
    return boost::json::string(item);
  } else if constexpr (std::is_same_v<T, Time>) {
    return boost::json::string(iso_date(item.micros));
  } else if constexpr (std::is_same_v<T, TimeText>) {
    return to_json(item.text);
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

// exact: only optional members may be missing or null. request: any may be missing, and only a Nullable null. lenient: what does
// not fit keeps its default, but an enumerator becomes "unknown".
enum class Reading { exact, request, lenient };

// After a read has returned false, `member` is the innermost one at fault, and `wanted` what it must be.
struct Reader {
  explicit Reader(Reading reading) : how(reading) {}

  template <class T>
  bool read_members(const boost::json::object& from, T& out) {
    bool fits = true;
    boost::mp11::mp_for_each<Members<T>>([&](auto each) { fits = fits && read_member(from, each.name, out.*each.pointer); });
    return fits;
  }

  template <class T>
  bool read_member(const boost::json::object& from, std::string_view identifier, T& out) {
    static const boost::json::value kAbsent;
    member = member_name(identifier);
    const boost::json::value* const found = from.if_contains(member);
    if (found == nullptr && how == Reading::request) return true;
    return read(found != nullptr ? *found : kAbsent, out) || how == Reading::lenient;
  }

  template <class T>
  bool read(const boost::json::value& value, T& out) {
    const auto assign = [&](const auto& found, const char* kind) {
      wanted = kind;
      if (found) out = T{*found};
      return found.has_value();
    };
    if constexpr (kIs<T, std::optional>) {
      return (value.is_null() && how != Reading::request) || read(value, out.emplace());
    } else if constexpr (kIs<T, Nullable>) {
      return value.is_null() || read(value, out.value);
    } else if constexpr (std::is_enum_v<T>) {
      out = static_cast<T>(-1);
      return assign(value.is_string() ? enumerator_named<T>(value.get_string()) : std::nullopt, "a known word");
    } else if constexpr (std::is_same_v<T, Time>) {
      return assign(value.is_string() ? parse_iso_date(value.get_string()) : std::nullopt, "a time");
    } else if constexpr (std::is_same_v<T, std::string> || std::is_same_v<T, TimeText>) {
      return assign(boost::json::try_value_to<std::string>(value), "a string");
    } else if constexpr (std::is_floating_point_v<T>) {
      return assign(boost::json::try_value_to<T>(value), "a number");
    } else if constexpr (std::is_arithmetic_v<T>) {
      return assign(boost::json::try_value_to<T>(value), std::is_same_v<T, bool> ? "true or false" : "a whole number");
    } else if constexpr (kIs<T, std::vector>) {
      wanted = "a list";
      return value.is_array() &&
             std::ranges::all_of(value.get_array(), [&](const auto& each) { return read(each, out.emplace_back()); });
    } else {
      wanted = "an object";
      return value.is_object() && read_members(value.get_object(), out);
    }
  }

  const Reading how;
  std::string member;
  const char* wanted = "";
};

// A response that is one of two documents.
template <class First, class Second>
struct Either {};

struct NoBody {};
BOOST_DESCRIBE_STRUCT(NoBody, (), ())

// The constant by which the server serves an operation, and the command line calls it. See AdminOperation.
template <class Response, class Request = NoBody>
struct Operation {
  std::string_view method, path, id, summary;
};

}  // namespace doc
}  // namespace gabion::serve
