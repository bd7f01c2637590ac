// Texts in JSON: of a peer's answer, whose mistakes count as absence, and of a request, whose mistakes are told.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"

namespace gabion::serve {

// Empty when there is no such member or it is not a text.
std::string text_or_none(const boost::json::object& from, std::string_view name);

// Empty when there is no such member; `invalid` when it is not a text.
Result<std::string> text_in(const boost::json::object& from, std::string_view name);

// False when there is no such member; `invalid` when it is not a boolean.
Result<bool> flag_in(const boost::json::object& from, std::string_view name);

// `otherwise` when there is no such member; `invalid` when it is not a whole number of at least 0.
Result<std::uint64_t> unsigned_in(const boost::json::object& from, std::string_view name, std::uint64_t otherwise);

// `invalid` if the body has a member that is not among the names.
Result<void> check_member_names(const boost::json::object& body, const std::vector<std::string>& names);

}  // namespace gabion::serve
