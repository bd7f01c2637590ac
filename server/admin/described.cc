#include "server/admin/described.h"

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

boost::json::value time_json(Time time) { return boost::json::string(iso_date(time.micros)); }

}  // namespace doc
}  // namespace gabion::serve
