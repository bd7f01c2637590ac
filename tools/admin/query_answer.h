// The XML that AWS's query APIs answer, as JSON: flat but for lists, and with names that begin in lower case. nullopt: it is no
// such answer. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <optional>
#include <string>
#include <string_view>

namespace gabion::admin {

// As every document of --json begins.
boost::json::object query_document(std::string_view kind);

std::optional<boost::json::object> query_result(std::string_view action, std::string xml);
// {"error": {"code": ..., "message": ...}}, as the admin API has it.
std::optional<boost::json::object> query_error(std::string xml);

}  // namespace gabion::admin
