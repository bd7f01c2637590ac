#include "gateway/webdav/bodies.h"

#include <fmt/format.h>

#include <algorithm>

namespace gabion::gateway::webdav {
namespace {

Outcome<XmlNode> parse_root(std::string_view body, std::string_view name) {
  TRY(XmlNode root, parse_xml(body));
  if (!root.name.is_dav(name)) return bad_request(fmt::format("The root element must be {} in the DAV: namespace.", name));
  return root;
}

Failure too_many_properties() {
  return bad_request(fmt::format("A request can name at most {} properties.", kNamedPropertiesMax));
}

const XmlAttribute* language_of(const XmlNode& element) {
  const auto is_language = [](const XmlAttribute& each) { return each.prefix == "xml" && each.name.local == "lang"; };
  const auto found = std::ranges::find_if(element.attributes, is_language);
  return found == element.attributes.end() ? nullptr : &*found;
}

// A property keeps the xml:lang that is in scope for it.
void inherit_language(const XmlNode& parent, XmlNode& child) {
  const XmlAttribute* language = language_of(parent);
  if (language != nullptr && language_of(child) == nullptr) child.attributes.push_back(*language);
}

Outcome<> add_updates(XmlNode& instruction, std::vector<PropertyUpdate>& updates) {
  for (XmlNode& list : instruction.children) {
    if (!list.name.is_dav("prop")) continue;
    inherit_language(instruction, list);
    for (XmlNode& property : list.children) {
      if (!property.is_element()) continue;
      if (updates.size() == kNamedPropertiesMax) return too_many_properties();
      PropertyUpdate& update = updates.emplace_back();
      update.name = property.name;
      if (instruction.name.is_dav("remove")) continue;
      inherit_language(list, property);
      update.markup = to_markup(property);
      update.text = property.inner_text();
    }
  }
  return {};
}

}  // namespace

bool is_blank(std::string_view body) { return body.find_first_not_of(" \t\r\n") == std::string_view::npos; }

Outcome<PropertyQuery> parse_propfind(std::string_view body) {
  PropertyQuery query;
  if (is_blank(body)) return query;
  TRY(const XmlNode root, parse_root(body, "propfind"));
  const XmlNode* listed = root.dav_child("prop");
  const bool wants_all = root.dav_child("allprop") != nullptr, wants_names = root.dav_child("propname") != nullptr;
  if (int{listed != nullptr} + int{wants_all} + int{wants_names} != 1) {
    return bad_request("A propfind element needs exactly one of prop, allprop and propname.");
  }
  query.kind = wants_all ? PropertyQuery::Kind::all : wants_names ? PropertyQuery::Kind::names : PropertyQuery::Kind::listed;
  if (wants_all) listed = root.dav_child("include");
  if (listed == nullptr) return query;
  for (const XmlNode& property : listed->children) {
    if (!property.is_element() || std::ranges::count(query.names, property.name) != 0) continue;
    if (query.names.size() == kNamedPropertiesMax) return too_many_properties();
    query.names.push_back(property.name);
  }
  return query;
}

Outcome<std::vector<PropertyUpdate>> parse_proppatch(std::string_view body) {
  TRY(XmlNode root, parse_root(body, "propertyupdate"));
  std::vector<PropertyUpdate> updates;
  for (XmlNode& instruction : root.children) {
    if (!instruction.name.is_dav("set") && !instruction.name.is_dav("remove")) continue;
    inherit_language(root, instruction);
    TRY_OK(add_updates(instruction, updates));
  }
  if (updates.empty()) return bad_request("A propertyupdate element must set or remove a property.");
  return updates;
}

Outcome<LockWish> parse_lockinfo(std::string_view body) {
  TRY(const XmlNode root, parse_root(body, "lockinfo"));
  const XmlNode* scope = root.dav_child("lockscope");
  const XmlNode* type = root.dav_child("locktype");
  if (type == nullptr || type->dav_child("write") == nullptr) return bad_request("The locktype must be write.");
  LockWish wish;
  wish.shared = scope != nullptr && scope->dav_child("shared") != nullptr;
  if (scope == nullptr || wish.shared == (scope->dav_child("exclusive") != nullptr)) {
    return bad_request("The lockscope must be exclusive or shared.");
  }
  if (const XmlNode* owner = root.dav_child("owner")) wish.owner = to_markup(*owner);
  if (wish.owner.size() > kLockOwnerBytesMax) {
    return bad_request(fmt::format("The owner of a lock can have at most {} bytes.", kLockOwnerBytesMax));
  }
  return wish;
}

}  // namespace gabion::gateway::webdav
