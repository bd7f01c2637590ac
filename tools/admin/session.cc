#include "tools/admin/session.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "common/characters.h"
#include "common/encoding.h"
#include "common/span_text.h"
#include "common/text.h"
#include "common/typed.h"

namespace gabion::admin {

int Session::show(const Answer& answer, const std::function<std::string(const boost::json::object&)>& text) {
  if (answer.exit != Exit::ok) return fail(answer);
  if (!options.json) return print(text(answer.body));
  terminal.out(printable_json(boost::json::serialize(answer.body)) + "\n");
  return static_cast<int>(Exit::ok);
}

int Session::print(const std::string& text) {
  terminal.out(printable_lines(terminal.out_is_terminal ? aligned_fields(text) : text));
  return static_cast<int>(Exit::ok);
}

void Session::warn_of(const std::vector<std::string>& notes) {
  for (const std::string& one : notes) terminal.err("warning: " + printable(one) + "\n");
}

int Session::show_table(const Answer& answer, const std::function<Table(const boost::json::object&)>& table) {
  return answer.exit != Exit::ok || options.json ? show(answer, nullptr) : print(table(answer.body));
}

int Session::fail(const Answer& answer) {
  if (options.json && !answer.body.empty()) terminal.out(printable_json(boost::json::serialize(answer.body)) + "\n");
  return fail(answer.exit, answer.message);
}

int Session::fail(Exit exit, std::string_view message) {
  const std::string_view prefix = exit == Exit::refused ? "REFUSED " : "";
  terminal.err(fmt::format("gabion admin: {}{}\n", prefix, message));
  return static_cast<int>(exit);
}

int Session::not_confirmed(std::string_view outcome, std::string_view flag) {
  if (terminal.can_ask) return fail(Exit::no_change, outcome);
  return fail(Exit::no_change, fmt::format("{}; pass {} to confirm without a terminal", outcome, flag));
}

void Session::note(std::string_view text) {
  if (!options.quiet) terminal.err(text);
}

std::string Session::size(std::uint64_t bytes) const { return options.bytes ? std::to_string(bytes) : format_size(bytes); }

std::string Session::size_of(const boost::json::object& object, std::string_view name) const {
  return is_told(object, name) ? size(number_of(object, name)) : "-";
}

std::string filled_path(std::string_view pattern, PathNames names) {
  std::string out(pattern);
  for (const std::string_view name : names) {
    const std::size_t open = out.find('{');
    out.replace(open, out.find('}') + 1 - open, percent_encode(name, Slash::encode));
  }
  return out;
}

Answer get_pages(Session& session, const std::string& path) {
  Answer all = session.client.get(path);
  for (std::string next = text_of(all.body, "next"); all.exit == Exit::ok && !next.empty();) {
    Answer page = session.client.get(path + "/pages/" + percent_encode(next, Slash::encode));
    if (page.exit != Exit::ok) return page;
    for (const auto& item : list_of(page.body, "items")) all.body["items"].as_array().push_back(item);
    next = text_of(page.body, "next");
  }
  all.body.erase("next");
  return all;
}

bool is_told(const boost::json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  return value == nullptr || !value->is_null();
}

std::string or_dash(std::string text) { return text.empty() ? "-" : text; }

std::string text_of(const boost::json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  return value == nullptr || !value->is_string() ? std::string() : std::string(value->get_string());
}

std::uint64_t number_of(const boost::json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  boost::system::error_code code;
  const auto number = value == nullptr ? 0 : value->to_number<std::uint64_t>(code);
  return code ? 0 : number;
}

bool flag_of(const boost::json::object& object, std::string_view name) {
  const auto* value = object.if_contains(name);
  return value != nullptr && value->is_bool() && value->get_bool();
}

const boost::json::object& object_of(const boost::json::object& object, std::string_view name) {
  static const boost::json::object kNone;
  const auto* value = object.if_contains(name);
  return value == nullptr || !value->is_object() ? kNone : value->get_object();
}

const boost::json::array& list_of(const boost::json::object& object, std::string_view name) {
  static const boost::json::array kNone;
  const auto* value = object.if_contains(name);
  return value == nullptr || !value->is_array() ? kNone : value->get_array();
}

std::string joined(const boost::json::array& texts, std::string_view separator) {
  std::string out;
  for (const auto& text : texts) {
    if (!text.is_string()) continue;
    if (!out.empty()) out += separator;
    out += std::string_view(text.get_string());
  }
  return out;
}

std::string joined(const std::vector<std::string>& texts, std::string_view separator) {
  return fmt::to_string(fmt::join(texts, separator));
}

std::string lines_of(const boost::json::object& body) {
  std::string out;
  for (const auto& member : body) {
    if (member.key() == "apiVersion" || member.key() == "kind") continue;
    std::string value = member.value().is_string()  ? std::string(member.value().get_string())
                        : member.value().is_array() ? joined(member.value().get_array(), ", ")
                                                    : boost::json::serialize(member.value());
    if (value.starts_with('{') && printable(value) != value) {  // a policy of several lines
      boost::system::error_code code;
      const auto document = boost::json::parse(value, code);
      if (!code) value = printable_json(boost::json::serialize(document));
    }
    out += fmt::format("{}\t{}\n", printable(member.key()), printable(value));
  }
  return out;
}

std::string number_and_noun(std::uint64_t count, std::string_view noun) {
  return fmt::format("{} {}{}", count, noun, count == 1 ? "" : "s");
}

std::string percent(double part) { return fmt::format("{:.1f}%", part * 100); }

std::string ago(std::string_view date, WallMicros now) {
  const auto then = parse_iso_date(date);
  if (!then) return "-";
  return span_text((now - std::min(now, *then)) / 1'000'000) + " ago";
}

std::string progress_bar(double part, std::size_t cells) {
  const auto full = static_cast<std::size_t>(std::clamp(part, 0.0, 1.0) * static_cast<double>(cells) + 0.5);
  std::string out;
  for (std::size_t i = 0; i < cells; ++i) out += i < full ? "█" : "░";
  return out;
}

}  // namespace gabion::admin
