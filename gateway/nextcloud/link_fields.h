// Share links as Nextcloud's sharing API has them. Pure.
#pragma once

#include <boost/json/object.hpp>
#include <cstdint>
#include <string_view>

#include "gateway/links/links.h"
#include "gateway/nextcloud/parameters.h"

namespace gabion::gateway::nextcloud {

// The id of a share, which Android reads as a 32-bit integer. Two links can have the same.
std::uint32_t share_number(std::string_view link_id);

// Without the node and the origin.
Outcome<links::NewLink> parse_new_share(const Parameters& sent);
// The iOS app sends all fields back, and those that are as `link` has them change nothing.
Outcome<links::LinkChange> parse_share_change(const Parameters& sent, const links::Link& link);

// `path` is as from tree_path().
boost::json::object share_json(const links::CreatedLink& shown, std::string_view path, std::uint64_t file_id,
                               std::string_view user);

}  // namespace gabion::gateway::nextcloud
