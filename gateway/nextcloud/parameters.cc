#include "gateway/nextcloud/parameters.h"

#include <boost/json.hpp>
#include <utility>

#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::nextcloud {
namespace {

Outcome<> add_form_fields(std::string_view form, Parameters& out) {
  for (const std::string_view field : split(form, '&')) {
    if (field.empty()) continue;
    const std::size_t equals = field.find('=');
    const auto name = percent_decode(field.substr(0, equals), Plus::space);
    auto value = percent_decode(equals == std::string_view::npos ? std::string_view() : field.substr(equals + 1), Plus::space);
    if (!name || !value) return webdav::bad_request("A parameter has a malformed percent escape.");
    out[*name] = *std::move(value);
  }
  return {};
}

Outcome<> add_json_members(std::string_view text, Parameters& out) {
  boost::system::error_code error;
  const boost::json::value document = boost::json::parse(text, error);
  if (error || !document.is_object()) return webdav::bad_request("The body is not a JSON object.");
  for (const auto& member : document.get_object()) {
    const boost::json::value& value = member.value();
    if (value.is_null()) continue;
    out[std::string(member.key())] = value.is_string() ? std::string(value.get_string()) : boost::json::serialize(value);
  }
  return {};
}

}  // namespace

Outcome<Parameters> parse_parameters(std::string_view query, std::string_view body) {
  Parameters out;
  TRY_OK(add_form_fields(query, out));
  TRY_OK(trim(body).starts_with('{') ? add_json_members(body, out) : add_form_fields(body, out));
  return out;
}

Outcome<std::string> parse_tree_path(std::string_view text) {
  Segments names;
  for (const std::string_view name : split(text, '/')) {
    if (!name.empty()) names.emplace_back(name);
  }
  return tree_path(names);
}

}  // namespace gabion::gateway::nextcloud
