// Parses the request target of the Swift API, and the object paths in its headers. Pure functions.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gateway/swift/errors.h"
#include "gateway/swift/web/target.h"

namespace gabion::gateway::swift {

// /v1/ACCOUNT[/CONTAINER[/OBJECT]]?QUERY, decoded.
struct Target {
  Target() = default;
  // The first parameter of this name, or nullptr.
  const std::string* find(std::string_view name) const;
  std::string_view get(std::string_view name) const;  // empty when absent

  std::string account;  // empty: the path is /info
  std::string container;
  std::string object;
  std::vector<std::pair<std::string, std::string>> query;
};

// 412 for a path that is not UTF-8 or has no account, 404 for an empty segment, 400 for a name that is too long.
Outcome<Target> parse_target(std::string_view target);

struct ObjectPath {
  ObjectPath() = default;
  ObjectPath(std::string in_container, std::string name) : container(std::move(in_container)), object(std::move(name)) {}
  std::string text() const { return container + "/" + object; }
  friend auto operator<=>(const ObjectPath&, const ObjectPath&) = default;

  std::string container;
  std::string object;
};

// From decoded "CONTAINER/OBJECT" or "/CONTAINER/OBJECT". nullopt if a name is empty, too long or not UTF-8.
std::optional<ObjectPath> parse_object_path(std::string_view text);
bool is_container_name(std::string_view name);

using front::decode_leniently;
using front::is_true;

std::string quote(std::string_view text);  // percent-encodes, and keeps '/'
// An entity tag without its quotes, if it has any.
std::string_view bare_etag(std::string_view etag);

}  // namespace gabion::gateway::swift
