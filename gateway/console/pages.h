// The pages of the console, as HTML: whole documents that work without scripts. Pure functions; all texts are escaped here.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/clock.h"

namespace gabion::gateway::console {

// What every page within says.
struct Frame {
  Frame() = default;
  std::string tenant, user;
  std::string form_key;  // proves that a form is ours
};

struct BucketRow {
  BucketRow() = default;
  std::string name;
  WallMicros created = 0;
  std::optional<std::uint64_t> bytes, objects;  // nullopt: not known, or not his to know
};

struct KeyRow {
  KeyRow() = default;
  std::string id, description;
  bool enabled = true;
  WallMicros created = 0, used = 0;  // used: 0 for never
};

struct Overview {
  Overview() = default;
  std::string arn;
  bool second_factor = false;  // was shown for this session
  WallMicros now = 0, until = 0;
  std::optional<std::vector<BucketRow>> buckets;  // nullopt: he may not list them
  bool more_buckets = false;
  std::optional<std::vector<KeyRow>> keys;        // likewise
};

std::string sign_in_page(std::string_view tenant, std::string_view user, std::string_view problem);
std::string overview_page(const Frame& frame, const Overview& overview);
// `must`: he can do nothing else before.
std::string password_page(const Frame& frame, bool must, std::string_view problem);
std::string message_page(std::string_view title, std::string_view text);
std::string_view style_sheet();

}  // namespace gabion::gateway::console
