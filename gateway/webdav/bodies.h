// The request bodies of PROPFIND, PROPPATCH and LOCK. Unknown elements are ignored (RFC 4918, section 17). Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "common/bytes.h"
#include "gateway/webdav/xml.h"

namespace gabion::gateway::webdav {

inline constexpr std::size_t kXmlBodyBytesMax = 64 * KiB;
inline constexpr std::size_t kNamedPropertiesMax = 256;
inline constexpr std::size_t kLockOwnerBytesMax = 1 * KiB;

struct PropertyQuery {
  enum class Kind { all, names, listed };
  PropertyQuery() = default;

  Kind kind = Kind::all;
  std::vector<XmlName> names;  // each once; with `all`, those of DAV:include
};

struct PropertyUpdate {
  PropertyUpdate() = default;

  XmlName name;
  std::string markup;  // of the whole element; empty: the property is removed
  std::string text;    // directly inside it
};

struct LockWish {
  LockWish() = default;

  bool shared = false;
  std::string owner;  // the DAV:owner element; may be empty
};

// True if there is nothing but white space.
bool is_blank(std::string_view body);
Outcome<PropertyQuery> parse_propfind(std::string_view body);
// In the order of the document.
Outcome<std::vector<PropertyUpdate>> parse_proppatch(std::string_view body);
Outcome<LockWish> parse_lockinfo(std::string_view body);

}  // namespace gabion::gateway::webdav
