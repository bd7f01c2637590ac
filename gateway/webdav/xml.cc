#include "gateway/webdav/xml.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <optional>
#include <pugixml.hpp>
#include <utility>

#include "common/encoding.h"
#include "common/markup.h"

namespace gabion::gateway::webdav {
namespace {

constexpr std::string_view kXmlSpace = "http://www.w3.org/XML/1998/namespace";
constexpr std::string_view kXmlnsSpace = "http://www.w3.org/2000/xmlns/";

// Letters that every edition of XML allows in names. Common parsers still follow the fourth, which is the stricter one.
constexpr std::pair<char32_t, char32_t> kNameLetters[] = {
    {'A', 'Z'},     {'_', '_'},     {'a', 'z'},     {0xc0, 0xd6},     {0xd8, 0xf6},     {0xf8, 0x131},    {0x3a3, 0x3ce},
    {0x391, 0x3a1}, {0x410, 0x44f}, {0x5d0, 0x5ea}, {0x3041, 0x3094}, {0x30a1, 0x30fa}, {0x4e00, 0x9fa5}, {0xac00, 0xd7a3}};
constexpr std::pair<std::string_view, char> kEntities[] = {{"lt", '<'}, {"gt", '>'}, {"amp", '&'}, {"quot", '"'}, {"apos", '\''}};

// Prefixes and their namespaces, the innermost last.
using Bindings = std::vector<std::pair<std::string, std::string>>;

Bindings initial_bindings() { return {{"", ""}, {"xml", std::string(kXmlSpace)}}; }

const std::string* bound_space(const Bindings& bindings, std::string_view prefix) {
  const auto found = std::find_if(bindings.rbegin(), bindings.rend(), [&](const auto& each) { return each.first == prefix; });
  return found == bindings.rend() ? nullptr : &found->second;
}

Failure malformed_xml(std::string_view why) { return {s3::kMalformedXML, fmt::format("The XML is not acceptable: {}.", why)}; }

bool is_xml_character(char32_t c) {
  return c == '\t' || c == '\n' || c == '\r' || (c >= 0x20 && c < 0xd800) || (c >= 0xe000 && c < 0xfffe) ||
         (c >= 0x10000 && c <= 0x10ffff);
}

// Removes the first character of valid UTF-8.
char32_t take_character(std::string_view& text) {
  const auto lead = static_cast<unsigned char>(text.front());
  const std::size_t length = lead < 0x80 ? 1 : lead < 0xe0 ? 2 : lead < 0xf0 ? 3 : 4;
  char32_t c = length == 1 ? lead : lead & (0xffU >> (length + 1));
  for (const char next : text.substr(1, length - 1)) c = c << 6 | (static_cast<unsigned char>(next) & 0x3fU);
  text.remove_prefix(length);
  return c;
}

void append_character(std::string& out, char32_t c) {
  const unsigned following = c < 0x80 ? 0 : c < 0x800 ? 1 : c < 0x10000 ? 2 : 3;
  out += static_cast<char>(following == 0 ? c : 0xff80U >> following | c >> (6 * following));
  for (unsigned i = following; i > 0; --i) out += static_cast<char>(0x80U | (c >> (6 * (i - 1)) & 0x3fU));
}

bool is_xml_text(std::string_view text) {
  if (!is_valid_utf8(text)) return false;
  while (!text.empty()) {
    if (!is_xml_character(take_character(text))) return false;
  }
  return true;
}

bool is_local_name(std::string_view name) {
  if (name.empty() || name.size() > kXmlNameBytesMax || !is_valid_utf8(name)) return false;
  for (bool first = true; !name.empty(); first = false) {
    const char32_t c = take_character(name);
    const bool is_letter = std::ranges::any_of(kNameLetters, [&](const auto& run) { return c >= run.first && c <= run.second; });
    if (!is_letter && (first || (c != '-' && c != '.' && (c < '0' || c > '9')))) return false;
  }
  return true;
}

// Of the text between '&' and ';'.
std::optional<char32_t> referenced_character(std::string_view reference) {
  for (const auto& [name, c] : kEntities) {
    if (reference == name) return c;
  }
  if (!reference.starts_with('#')) return std::nullopt;
  const bool is_hex = reference.starts_with("#x");
  const char* const end = reference.data() + reference.size();
  std::uint32_t code = 0;
  const auto parsed = std::from_chars(reference.data() + (is_hex ? 2 : 1), end, code, is_hex ? 16 : 10);
  if (parsed.ec != std::errc() || parsed.ptr != end || !is_xml_character(code)) return std::nullopt;
  return code;
}

// pugixml would pass unknown entities and references to forbidden characters through.
Outcome<std::string> decode_text(std::string_view raw, bool has_references) {
  if (!is_xml_text(raw)) return malformed_xml("it has a character that XML does not allow");
  std::string out;
  for (auto at = raw.find('&'); has_references && at != std::string_view::npos; at = raw.find('&')) {
    const auto end = raw.find(';', at);
    const auto c = end == std::string_view::npos ? std::nullopt : referenced_character(raw.substr(at + 1, end - at - 1));
    if (!c) return malformed_xml("it refers to an unknown entity or character");
    append_character(out.append(raw.substr(0, at)), *c);
    raw.remove_prefix(end + 1);
  }
  out.append(raw);
  return out;
}

class Resolver {
 public:
  Outcome<XmlNode> element(const pugi::xml_node& source, std::size_t depth) {
    if (depth > kXmlNestingMax) return malformed_xml(fmt::format("it is nested more than {} deep", kXmlNestingMax));
    items_ += 1 + static_cast<std::size_t>(std::distance(source.attributes_begin(), source.attributes_end()));
    if (items_ > kXmlItemsMax) return malformed_xml(fmt::format("it has more than {} elements and attributes", kXmlItemsMax));
    const std::size_t outer = bindings_.size();
    for (const pugi::xml_attribute& attribute : source.attributes()) {
      if (is_declaration(attribute.name())) TRY_OK(declare(attribute));
    }
    XmlNode out;
    TRY(out.name, resolve(source.name(), out.prefix));
    for (const pugi::xml_attribute& attribute : source.attributes()) {
      if (!is_declaration(attribute.name())) TRY_OK(add_attribute(attribute, out));
    }
    for (const pugi::xml_node& child : source) {
      if (child.type() == pugi::node_element) {
        TRY(XmlNode inner, element(child, depth + 1));
        out.children.push_back(std::move(inner));
        continue;
      }
      TRY(const std::string text, decode_text(child.value(), child.type() == pugi::node_pcdata));
      if (out.children.empty() || out.children.back().is_element()) out.children.emplace_back();
      out.children.back().text += text;
    }
    bindings_.resize(outer);
    return out;
  }

 private:
  static bool is_declaration(std::string_view name) { return name == "xmlns" || name.starts_with("xmlns:"); }

  Outcome<> declare(const pugi::xml_attribute& attribute) {
    const std::string_view name = attribute.name();
    const std::string_view prefix = name == "xmlns" ? "" : name.substr(6);
    TRY(std::string space, decode_text(attribute.value(), true));
    if (space.size() > kXmlNameBytesMax) return malformed_xml(fmt::format("a namespace has over {} bytes", kXmlNameBytesMax));
    const bool is_reserved = prefix == "xmlns" || space == kXmlnsSpace || (prefix == "xml") != (space == kXmlSpace);
    const bool is_uri = space.find_first_of(" \t\r\n{}") == std::string::npos;
    if (is_reserved || !is_uri || (name != "xmlns" && (space.empty() || !is_local_name(prefix)))) {
      return malformed_xml("a namespace declaration is invalid");
    }
    bindings_.emplace_back(prefix, std::move(space));
    return {};
  }

  Outcome<XmlName> resolve(std::string_view qualified, std::string& prefix) const {
    const auto colon = qualified.find(':');
    const std::string_view local = colon == std::string_view::npos ? qualified : qualified.substr(colon + 1);
    if (colon != std::string_view::npos) prefix = qualified.substr(0, colon);
    if (colon == 0 || !is_local_name(local)) return malformed_xml("a name is too long or has an unsupported character");
    const std::string* space = bound_space(bindings_, prefix);
    if (space == nullptr) return malformed_xml("a namespace prefix is not declared");
    return XmlName{*space, std::string(local)};
  }

  Outcome<> add_attribute(const pugi::xml_attribute& source, XmlNode& to) const {
    XmlAttribute attribute;
    TRY(attribute.name, resolve(source.name(), attribute.prefix));
    if (attribute.prefix.empty()) attribute.name.space.clear();
    TRY(attribute.value, decode_text(source.value(), true));
    if (std::ranges::count(to.attributes, attribute.name, &XmlAttribute::name) != 0) {
      return malformed_xml("an attribute occurs twice");
    }
    to.attributes.push_back(std::move(attribute));
    return {};
  }

  Bindings bindings_ = initial_bindings();
  std::size_t items_ = 0;
};

// White space other than blanks becomes a reference, which parsers do not normalize.
void append_escaped(std::string& out, std::string_view text) {
  for (const char c : text) {
    if (c == '&' || c == '<' || c == '>' || c == '"' || c == '\r' || c == '\n' || c == '\t') {
      out += fmt::format("&#{};", static_cast<int>(c));
    } else {
      out += c;
    }
  }
}

void append_attribute(std::string& out, std::string_view name, std::string_view value) {
  append_escaped(out.append(" ").append(name).append("=\""), value);
  out += '"';
}

std::string qualified_name(const std::string& prefix, const std::string& local) {
  return prefix.empty() ? local : prefix + ":" + local;
}

void append_node(std::string& out, const XmlNode& node, Bindings& bindings) {
  if (!node.is_element()) return append_escaped(out, node.text);
  const std::size_t outer = bindings.size();
  const auto bind = [&](const std::string& prefix, const std::string& space) {
    if (const std::string* bound = bound_space(bindings, prefix); bound != nullptr && *bound == space) return;
    bindings.emplace_back(prefix, space);
    append_attribute(out, prefix.empty() ? "xmlns" : "xmlns:" + prefix, space);
  };
  const std::string name = qualified_name(node.prefix, node.name.local);
  out.append("<").append(name);
  bind(node.prefix, node.name.space);
  for (const XmlAttribute& attribute : node.attributes) {
    if (!attribute.prefix.empty()) bind(attribute.prefix, attribute.name.space);
    append_attribute(out, qualified_name(attribute.prefix, attribute.name.local), attribute.value);
  }
  out += node.children.empty() ? "/>" : ">";
  for (const XmlNode& child : node.children) append_node(out, child, bindings);
  if (!node.children.empty()) out.append("</").append(name).append(">");
  bindings.resize(outer);
}

}  // namespace

const XmlNode* XmlNode::dav_child(std::string_view local) const {
  const auto found = std::ranges::find_if(children, [&](const XmlNode& child) { return child.name.is_dav(local); });
  return found == children.end() ? nullptr : &*found;
}

std::string XmlNode::inner_text() const {
  std::string out;
  for (const XmlNode& child : children) out += child.text;
  return out;
}

Outcome<XmlNode> parse_xml(std::string_view document) {
  // The document type is parsed only to be refused.
  constexpr unsigned kFlags = (pugi::parse_default & ~pugi::parse_escapes) | pugi::parse_ws_pcdata | pugi::parse_doctype;
  pugi::xml_document tree;
  const pugi::xml_parse_result parsed = tree.load_buffer(document.data(), document.size(), kFlags);
  if (!parsed) return malformed_xml(fmt::format("it is not well-formed at offset {}", parsed.offset));
  if (tree.first_child() != tree.last_child()) return malformed_xml("it has a document type or several roots");
  return Resolver().element(tree.document_element(), 1);
}

std::string to_markup(const XmlNode& element) {
  std::string out;
  Bindings bindings = initial_bindings();
  append_node(out, element, bindings);
  return out;
}

std::string empty_element(const XmlName& name) {
  XmlNode element;
  element.name = name;
  if (!name.space.empty()) element.prefix = name.space == kDav ? "D" : name.space == kXmlSpace ? "xml" : "Z";
  return to_markup(element);
}

std::string xml_text(std::string_view text) {
  std::string escaped = escape_markup(text);
  return is_xml_text(escaped) ? escaped : percent_encode(text, Slash::keep);
}

}  // namespace gabion::gateway::webdav
