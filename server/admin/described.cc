#include "server/admin/described.h"

#include <algorithm>

#include "common/text.h"

namespace gabion::serve {

boost::json::object document(std::string_view kind) {
  boost::json::object out;
  out["apiVersion"] = kApiVersion;
  out["kind"] = kind;
  return out;
}

namespace doc {

std::optional<std::string> text_if_set(const std::string& text) { return text.empty() ? std::nullopt : std::optional(text); }

std::string member_name(std::string_view identifier) {
  std::string out;
  bool starts_word = false;
  for (const char c : identifier) {
    if (c != '_') out.push_back(starts_word && c >= 'a' && c <= 'z' ? static_cast<char>(c - 'a' + 'A') : c);
    starts_word = c == '_';
  }
  return out;
}

std::string enumerator_name(std::string_view identifier) {
  std::string out(identifier);
  std::ranges::replace(out, '_', '-');
  return out;
}

boost::json::value time_json(Time time) { return boost::json::string(iso_date(time.micros)); }

}  // namespace doc
}  // namespace gabion::serve
