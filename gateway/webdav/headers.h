// The values of WebDAV's request headers. An empty value stands for an absent header. Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/webdav/errors.h"

namespace gabion::gateway::webdav {

inline constexpr std::uint64_t kLockSecondsMax = 3600;
inline constexpr std::string_view kLockTokenScheme = "opaquelocktoken:";  // some clients look for it
inline constexpr std::size_t kIfEtagsMax = 16;                            // each may need a lookup

enum class Depth { zero, one, infinity };
Outcome<Depth> parse_depth(std::string_view value);
Outcome<bool> parse_overwrite(std::string_view value);
// The seconds that are granted for a Timeout header: from 1 to kLockSecondsMax.
std::uint64_t parse_timeout(std::string_view value);

struct BasicCredentials {
  std::string user, password;  // without surrounding white space
};
std::optional<BasicCredentials> parse_basic(std::string_view authorization);

// Whether an If-Match or If-None-Match value has "*" or this tag, which is without quotes and may be empty.
bool lists_etag(std::string_view value, std::string_view etag, bool accepts_weak);

// The token in a Lock-Token header, with or without brackets.
std::string_view parse_lock_token(std::string_view value);

// The If header (RFC 4918, section 10.4) holds if all conditions of any of its lists do.
struct IfCondition {
  bool negated = false;
  bool is_etag = false;
  std::string value;  // a lock token, or an entity tag as it was sent
};
struct IfList {
  std::string_view url;  // into the header; empty: the list is about the request's own URL
  std::vector<IfCondition> conditions;
};
Outcome<std::vector<IfList>> parse_if(std::string_view value);

}  // namespace gabion::gateway::webdav
