// Calls the admin API by the constants of *_documents.h, and reads its answers into the structs from which the server wrote them.
// A Reply is lenient, so that another release is no reason to stop. Where an exit code depends on a member, use MemberReader or
// read_answer(): one that is missing or has another type is an error, and does not count as 0.
#pragma once

#include <fmt/format.h>

#include "common/text.h"
#include "server/admin/described.h"
#include "tools/admin/session.h"

namespace gabion::admin {

namespace doc = serve::doc;

template <class T>
T read_leniently(const boost::json::object& body) {
  T out;
  doc::Reader(doc::Reading::lenient).read_members(body, out);
  return out;
}

template <class T>
struct Reply : Answer {
  Reply(Answer answer) : Answer(std::move(answer)), value(read_leniently<T>(body)) {}
  T value;
};

// For read_answer(), and for a response that is one of two documents.
template <class Response, class Request>
Answer answer_to(Session& session, const doc::Operation<Response, Request>& operation, PathNames names = {},
                 const std::type_identity_t<Request>& request = {}) {
  const std::string path = filled_path(operation.path, names);
  return operation.method == "GET" ? session.client.get(path) : session.client.post(path, doc::to_json(request).get_object());
}

template <class Response, class Request>
Reply<Response> call(Session& session, const doc::Operation<Response, Request>& operation, PathNames names = {},
                     const std::type_identity_t<Request>& request = {}) {
  return answer_to(session, operation, names, request);
}

// One list with the items of all pages.
template <class List>
Reply<List> call_pages(Session& session, const doc::Operation<List>& first_page, PathNames names) {
  return get_pages(session, filled_path(first_page.path, names));
}

// As Session::show(). `print(session, value)` returns a text or a Table.
template <class T, class Print>
int show(Session& session, const Reply<T>& reply, Print print) {
  return reply.exit != Exit::ok || session.options.json ? session.show(reply, nullptr)
                                                        : session.print(print(session, reply.value));
}

inline std::string count_text(std::optional<std::uint64_t> count) { return count ? std::to_string(*count) : "-"; }

inline std::string size_text(const Session& session, doc::Nullable<std::uint64_t> bytes) {
  return bytes.value ? session.size(*bytes.value) : "-";
}

inline std::string ago(std::optional<doc::Time> time, WallMicros now) { return time ? ago(iso_date(time->micros), now) : "-"; }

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
        doc::Reader reader(doc::Reading::exact);
        if (!reader.read_member(body, described.name, out)) failure_ = invalid_answer(reader.member);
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
  doc::Reader reader(doc::Reading::exact);
  if (reader.read_members(answer.body, out)) return out;
  answer = invalid_answer(reader.member);
  return std::nullopt;
}

}  // namespace gabion::admin
