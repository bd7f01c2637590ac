// XML with namespaces, as WebDAV needs it. The parser expands no entities, and accepts only what can be written back as
// well-formed XML, because other users' clients will parse it. Plain values; pure functions.
#pragma once

#include <compare>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/webdav/errors.h"

namespace gabion::gateway::webdav {

inline constexpr std::string_view kDav = "DAV:";
inline constexpr std::string_view kXmlDeclaration = "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n";
inline constexpr std::size_t kXmlNestingMax = 32;
inline constexpr std::size_t kXmlItemsMax = 2000;     // elements and attributes
inline constexpr std::size_t kXmlNameBytesMax = 256;  // also of a namespace

struct XmlName {
  bool is_dav(std::string_view wanted) const { return space == kDav && local == wanted; }
  auto operator<=>(const XmlName&) const = default;

  std::string space, local;
};

struct XmlAttribute {
  XmlName name;
  std::string prefix, value;
};

// An element, or text if it has no name.
struct XmlNode {
  bool is_element() const { return !name.local.empty(); }
  // The first child of this name in the DAV: namespace, or nullptr.
  const XmlNode* dav_child(std::string_view local) const;
  // The text directly inside.
  std::string inner_text() const;

  XmlName name;
  std::string prefix, text;
  std::vector<XmlAttribute> attributes;  // without namespace declarations
  std::vector<XmlNode> children;
};

// The root element of a document in UTF-8 or UTF-16.
Outcome<XmlNode> parse_xml(std::string_view document);
// The element with declarations of all its namespaces, for a document without a default namespace.
std::string to_markup(const XmlNode& element);
std::string empty_element(const XmlName& name);
// Any bytes as element content. What XML cannot hold is replaced.
std::string xml_text(std::string_view text);

}  // namespace gabion::gateway::webdav
