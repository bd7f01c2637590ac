// The secrets that visitors present: the token in a link's URL, and the session that they get for its code.
// Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/clock.h"
#include "common/rng.h"

namespace gabion::gateway::links {

inline constexpr std::string_view kLinkPrefix = "/_s/";
inline constexpr std::string_view kSessionCookie = "gabion_link";
inline constexpr WallMicros kSessionLifetime = 6 * 3'600'000'000ULL;

std::string random_bytes(Rng& rng, std::size_t count);

// 22 letters and digits: 128 random bits.
std::string new_token(Rng& rng);
// The link's id: 32 hexadecimal digits of a hash. Absent if the text cannot be a token.
std::optional<std::string> id_of_token(std::string_view token);
bool is_link_id(std::string_view text);

// `key` is Record.session_key.
std::string new_session(std::string_view key, WallMicros expires, Rng& rng);
// When a session that was made with this key ends; absent for any other text.
std::optional<WallMicros> session_end(std::string_view key, std::string_view session);

// A listing's own page token spells the name of an entry that the visitor may not see, so visitors get it encrypted. An empty one
// stays empty.
std::string seal_page_token(std::string_view key, std::string_view token, Rng& rng);
std::optional<std::string> open_page_token(std::string_view key, std::string_view sealed);

// Encrypts what a visitor brings back later, and may neither read nor change.
std::string seal_for_visitor(std::string_view key, std::string_view purpose, std::string_view text, Rng& rng);
std::optional<std::string> open_from_visitor(std::string_view key, std::string_view purpose, std::string_view sealed);

// The value of kSessionCookie in a Cookie header; empty if it is not there.
std::string_view session_cookie(std::string_view header);

}  // namespace gabion::gateway::links
