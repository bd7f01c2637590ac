// What a URL of Nextcloud's dialect names. Pure.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/webdav/errors.h"

namespace gabion::gateway::nextcloud {

using objects::Failure;
using objects::Outcome;
using Segments = std::vector<std::string>;

// Clients take another address for another server, so it can never change.
inline constexpr std::string_view kPrefix = "/_nc";

bool has_prefix(std::string_view path);
bool is_nextcloud_app(std::string_view user_agent);
// For a user who has typed the address of the server or of its web application: the path with kPrefix, if an app requests it in
// order to sign in. The sign-in then gives the app the right address.
std::optional<std::string> add_missing_prefix(std::string_view path);
// The decoded names after kPrefix, of an absolute path or URL. Its host and query, empty names and "index.php" do not count.
Outcome<Segments> parse_url(std::string_view url);
// The names that "*" and a final "..." stand for, if the segments fit a pattern such as "remote.php/dav/files/*/...".
std::optional<Segments> match_segments(std::string_view pattern, std::span<const std::string> segments);
// A path in the user's tree, without a slash at either end. Fails for a name that no disk can have.
Outcome<std::string> tree_path(std::span<const std::string> names);
// The same for a URL below "remote.php/dav/files/USER" or "remote.php/webdav", as in a Destination header.
Outcome<std::string> parse_file_url(std::string_view url);

}  // namespace gabion::gateway::nextcloud
