// Reads an answer of the admin API into the struct from which the server wrote it. Use it where an exit code depends on the
// answer: a member that is missing or has another type is an error, and does not count as 0. Members that an earlier release
// lacks must be std::optional. Pure.
#pragma once

#include <fmt/format.h>

#include "common/text.h"
#include "server/admin/described.h"
#include "tools/admin/client.h"

namespace gabion::admin {

namespace doc = serve::doc;

// False if the value does not fit. `member` is then the innermost one at fault.
template <class T>
bool read_value(const boost::json::value& value, T& out, std::string& member) {
  const auto assign = [&out](const auto& read) {
    if (read) out = T{*read};
    return read.has_value();
  };
  if constexpr (doc::kIs<T, std::optional>) {
    return value.is_null() || read_value(value, out.emplace(), member);
  } else if constexpr (std::is_enum_v<T>) {
    return value.is_string() && assign(doc::enumerator_named<T>(value.get_string()));
  } else if constexpr (std::is_same_v<T, doc::Time>) {
    return value.is_string() && assign(parse_iso_date(value.get_string()));
  } else if constexpr (std::is_arithmetic_v<T> || std::is_same_v<T, std::string>) {
    return assign(boost::json::try_value_to<T>(value));
  } else if constexpr (doc::kIs<T, std::vector>) {
    const auto append = [&](const boost::json::value& element) { return read_value(element, out.emplace_back(), member); };
    return value.is_array() && std::ranges::all_of(value.get_array(), append);
  } else {
    const boost::json::value absent;
    bool fits = value.is_object();
    boost::mp11::mp_for_each<doc::Members<T>>([&](auto described) {
      if (!fits) return;
      member = doc::member_name(described.name);
      const boost::json::value* const found = value.get_object().if_contains(member);
      fits = read_value(found != nullptr ? *found : absent, out.*described.pointer, member);
    });
    return fits;
  }
}

inline Answer invalid_answer(std::string_view member) {
  return {
      Exit::unavailable, fmt::format("the server's answer has no valid '{}'; use the same release as the server", member), {}};
}

// Reads single members, for a document whose other members differ between releases. Check failure() before using the values.
class MemberReader {
 public:
  template <class Document, class T>
  T read(const boost::json::object& body, T Document::* wanted) {
    T out{};
    boost::mp11::mp_for_each<doc::Members<Document>>([&](auto described) {
      if constexpr (std::is_same_v<std::remove_const_t<decltype(described.pointer)>, T Document::*>) {
        if (described.pointer != wanted) return;
        std::string member = doc::member_name(described.name);
        const boost::json::value* const found = body.if_contains(member);
        if (!read_value(found != nullptr ? *found : boost::json::value(), out, member)) failure_ = invalid_answer(member);
      }
    });
    return out;
  }
  const Answer* failure() const { return failure_.exit == Exit::ok ? nullptr : &failure_; }

 private:
  Answer failure_{Exit::ok, "", {}};
};

// Absent if the request has failed or the body does not fit. `answer` then says why.
template <class T>
std::optional<T> read_answer(Answer& answer) {
  if (answer.exit != Exit::ok) return std::nullopt;
  T out;
  std::string member;
  if (read_value(answer.body, out, member)) return out;
  answer = invalid_answer(member);
  return std::nullopt;
}

}  // namespace gabion::admin
