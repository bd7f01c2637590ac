#include "gateway/aws/xml.h"

#include <array>
#include <charconv>
#include <pugixml.hpp>

#include "common/characters.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::s3 {
namespace {

bool needs_escape(char c) {
  const auto byte = static_cast<unsigned char>(c);
  return byte < 0x20 || byte >= 0x7f || c == '&' || c == '<' || c == '>' || c == '"';
}

void append_escaped(std::string& out, char c) {
  switch (c) {
    case '&': out.append("&amp;"); return;
    case '<': out.append("&lt;"); return;
    case '>': out.append("&gt;"); return;
    case '"': out.append("&quot;"); return;
    default: break;
  }
  static constexpr char kHex[] = "0123456789ABCDEF";
  const auto v = static_cast<unsigned char>(c);
  out.append("&#x");
  if (v >= 16) out.push_back(kHex[v >> 4]);
  out.push_back(kHex[v & 15]);
  out.push_back(';');
}

std::string_view local_name(std::string_view name) {
  const auto colon = name.find(':');
  return colon == std::string_view::npos ? name : name.substr(colon + 1);
}

// Whether there is a reference to NUL, which the parser would end a text at, or to a number that UTF-8 has no bytes for.
bool refers_to_no_character(std::string_view body) {
  for (auto at = body.find("&#"); at != std::string_view::npos; at = body.find("&#", at + 1)) {
    std::string_view rest = body.substr(at + 2);
    const bool hex = rest.starts_with('x');
    if (hex) rest.remove_prefix(1);
    std::uint32_t code = 0;  // and stays so when it is too large
    const char* const end = std::from_chars(rest.data(), rest.data() + rest.size(), code, hex ? 16 : 10).ptr;
    if (end == rest.data() || end == rest.data() + rest.size() || *end != ';') continue;
    if (code == 0 || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) return true;
  }
  return false;
}

std::string_view name_of(XmlWriter::Namespace space) {
  switch (space) {
    case XmlWriter::Namespace::s3: return kXmlNamespace;
    case XmlWriter::Namespace::iam: return "https://iam.amazonaws.com/doc/2010-05-08/";
    case XmlWriter::Namespace::sts: return "https://sts.amazonaws.com/doc/2011-06-15/";
    case XmlWriter::Namespace::none: break;
  }
  return {};
}

// Walks the tree without recursion: its depth is the client's choice.
bool too_deep(const pugi::xml_node& root) {
  std::size_t depth = 0;
  pugi::xml_node node = root;
  while (true) {
    if (node.first_child()) {
      node = node.first_child();
      if (++depth > kXmlDepthMax) return true;
      continue;
    }
    while (node != root && !node.next_sibling()) {
      node = node.parent();
      --depth;
    }
    if (node == root) return false;
    node = node.next_sibling();
  }
}

// No deeper than parse() lets a document be.
void append_element(XmlWriter& xml, const XmlElement& element) {
  const auto children = element.children();
  const std::string text = element.text();
  xml.open(element.name());
  if (children.empty() || text.find_first_not_of(" \t\r\n") != std::string::npos) append_xml_text(xml.buffer(), text);
  for (const XmlElement& child : children) append_element(xml, child);
  xml.close(element.name());
}

}  // namespace

void append_xml_text(std::string& out, std::string_view text) {
  std::size_t from = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (!needs_escape(text[i])) [[likely]] continue;
    const Character next = first_character(text.substr(i));
    if (next.bytes == 1 || !next.is_xml()) {
      out.append(text.substr(from, i - from));
      if (next.is_xml()) append_escaped(out, text[i]);
      else out.append(kReplacementCharacter);
      from = i + next.bytes;
    }
    i += next.bytes - 1;
  }
  out.append(text.substr(from));
}

XmlWriter::XmlWriter(std::string_view root, Namespace space, std::size_t reserve) : root_(root) {
  out_.reserve(reserve);
  out_.append("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<").append(root);
  if (space != Namespace::none) out_.append(" xmlns=\"").append(name_of(space)).append("\"");
  out_.push_back('>');
}

void XmlWriter::open(std::string_view tag) { out_.append("<").append(tag).push_back('>'); }

void XmlWriter::close(std::string_view tag) { out_.append("</").append(tag).push_back('>'); }

void XmlWriter::text(std::string_view tag, std::string_view value) {
  open(tag);
  append_xml_text(out_, value);
  close(tag);
}

void XmlWriter::number(std::string_view tag, std::uint64_t value) {
  std::array<char, 20> digits;
  const auto end = std::to_chars(digits.data(), digits.data() + digits.size(), value).ptr;
  open(tag);
  out_.append(digits.data(), end);
  close(tag);
}

void XmlWriter::boolean(std::string_view tag, bool value) {
  open(tag);
  out_.append(value ? "true" : "false");
  close(tag);
}

void XmlWriter::date(std::string_view tag, WallMicros at) {
  open(tag);
  append_iso_date(out_, at);
  close(tag);
}

std::string XmlWriter::finish() && {
  close(root_);
  return std::move(out_);
}

XmlElement::XmlElement(const pugi::xml_node& node) : node_(node.internal_object()) {}

std::string_view XmlElement::name() const {
  return local_name(pugi::xml_node(static_cast<pugi::xml_node_struct*>(node_)).name());
}

std::string XmlElement::attribute(std::string_view wanted) const {
  for (const auto& attribute : pugi::xml_node(static_cast<pugi::xml_node_struct*>(node_)).attributes()) {
    if (local_name(attribute.name()) == wanted) return attribute.value();
  }
  return {};
}

std::string XmlElement::text() const {
  std::string out;
  for (const auto& child : pugi::xml_node(static_cast<pugi::xml_node_struct*>(node_))) {
    if (child.type() == pugi::node_pcdata || child.type() == pugi::node_cdata) out.append(child.value());
  }
  return out;
}

std::vector<XmlElement> XmlElement::children() const {
  std::vector<XmlElement> out;
  for (const auto& child : pugi::xml_node(static_cast<pugi::xml_node_struct*>(node_))) {
    if (child.type() == pugi::node_element) out.push_back(XmlElement(child));
  }
  return out;
}

XmlElement XmlElement::child(std::string_view wanted) const {
  for (const auto& child : pugi::xml_node(static_cast<pugi::xml_node_struct*>(node_))) {
    if (child.type() == pugi::node_element && local_name(child.name()) == wanted) return XmlElement(child);
  }
  return {};
}

XmlDocument::XmlDocument() : text_(std::make_unique<std::string>()), document_(std::make_unique<pugi::xml_document>()) {}
XmlDocument::XmlDocument(XmlDocument&&) noexcept = default;
XmlDocument& XmlDocument::operator=(XmlDocument&&) noexcept = default;
XmlDocument::~XmlDocument() = default;

S3Result<XmlDocument> XmlDocument::parse(std::string body, std::string_view root) {
  if (!is_valid_utf8(body) || body.find('\0') != std::string::npos || refers_to_no_character(body)) return S3Error(kMalformedXML);
  XmlDocument out;
  *out.text_ = std::move(body);
  // A key may be a single space, so white space counts. The document type is parsed only to be refused.
  constexpr unsigned kFlags = pugi::parse_default | pugi::parse_ws_pcdata | pugi::parse_doctype;
  const auto parsed =
      out.document_->load_buffer_inplace(out.text_->data(), out.text_->size(), kFlags, pugi::encoding_utf8);
  if (!parsed || too_deep(*out.document_)) return S3Error(kMalformedXML);
  std::size_t elements = 0;
  for (const auto& node : *out.document_) {
    if (node.type() == pugi::node_doctype) return S3Error(kMalformedXML);
    if (node.type() == pugi::node_element) ++elements;
  }
  if (elements != 1 || out.root().name() != root) return S3Error(kMalformedXML);
  return out;
}

std::string XmlDocument::canonical() const {
  XmlWriter xml(root().name());
  for (const XmlElement& child : root().children()) append_element(xml, child);
  return std::move(xml).finish();
}

XmlElement XmlDocument::root() const { return XmlElement(document_->document_element()); }

}  // namespace gabion::gateway::s3
