// The path and query of a Swift request. As in Swift, the path is decoded before it is split, and a malformed percent escape
// stands for itself. The core validates the names. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gabion::gateway::swift::front {

std::string decode_leniently(std::string_view text);

struct Path {
  // nullopt unless it is /v1/ACCOUNT[/CONTAINER[/OBJECT]], with an optional slash after the account or container.
  static std::optional<Path> parse(std::string_view encoded);
  // The encoded path of this account's container, and of an object in it unless `object_name` is empty.
  std::string encode(std::string_view container_name, std::string_view object_name) const;

  std::string decoded;  // all of it
  std::string account, container, object;
};

class Query {
 public:
  explicit Query(std::string_view encoded);

  // The first value of a parameter.
  std::optional<std::string> find(std::string_view name) const;
  bool has(std::string_view name) const { return find(name).has_value(); }

 private:
  std::vector<std::pair<std::string, std::string>> parameters_;
};

// Swift's spellings of true: "true", "1", "yes", "on", "t" and "y", in any case.
bool is_true(std::string_view value);

}  // namespace gabion::gateway::swift::front
