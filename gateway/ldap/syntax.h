// The texts that configure a directory: its URL, the filter for users, and distinguished names. Pure.
// Sources: RFC 4514 (names), RFC 4515 (filters).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "common/result.h"
#include "gateway/http/address.h"

namespace gabion::gateway::ldap {

// "ldaps://HOST[:PORT]" or "ldap://HOST[:PORT]".
Result<http::Address> parse_url(std::string_view url);
// The servers of one directory, separated by spaces or commas.
Result<std::vector<std::string>> split_urls(std::string text);

// Text that a filter matches literally.
std::string escape_value(std::string_view text);
// Replaces each %s.
std::string fill_filter(std::string_view filter, std::string_view value);
// The attribute in the filter's first "(ATTRIBUTE=%s)", which holds the names of users.
Result<std::string> name_attribute(std::string_view filter);

// The nearest entry that has both at or below it. Both are spelled as the server spells them.
std::string_view common_ancestor(std::string_view first, std::string_view second);
// From the first dc= component on; the whole name if it has none.
std::string_view domain_of(std::string_view dn);

}  // namespace gabion::gateway::ldap
