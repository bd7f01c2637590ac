#include "gateway/iam_api/session_tags.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "common/text.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::size_t kSessionTagsMax = 50;
constexpr std::size_t kSessionTagKeyMax = 128;
constexpr std::size_t kSessionTagValueMax = 256;

std::size_t characters_in(std::string_view utf8) {
  return static_cast<std::size_t>(std::ranges::count_if(utf8, [](char c) { return (c & 0xc0) != 0x80; }));
}

}  // namespace

ApiResult<> add_session_tags(const Call& call, SessionClaims& claims, MoreFacts& facts) {
  std::set<std::string> keys;
  const auto add = [&](const std::string& key, const std::string& value) {
    SessionClaims::Pair& pair = *claims.add_tags();
    pair.set_key(key);
    pair.set_value(value);
    facts.add("aws:RequestTag/" + key, value);
    facts.add("aws:TagKeys", key);
    return keys.insert(to_lower(key)).second;
  };
  for (const auto& [key, value] : call.caller->transitive_tags) {
    add(key, value);
    claims.add_transitive_keys(to_lower(key));
  }
  for (const Tag& tag : call.tags()) {
    if (tag.key().empty() || characters_in(tag.key()) > kSessionTagKeyMax || characters_in(tag.value()) > kSessionTagValueMax) {
      return ApiError(kValidationError, "The key of a session tag has 1 to 128 characters, its value at most 256.");
    }
    if (to_lower(tag.key()).starts_with("aws:")) return ApiError(kValidationError, "Tag keys that begin with aws: are reserved.");
    if (add(tag.key(), tag.value())) continue;
    return ApiError(kValidationError,
                    fmt::format("The session tag {} is given twice, or is inherited as a transitive tag. Tag keys "
                                "are case insensitive.",
                                tag.key()));
  }
  if (keys.size() > kSessionTagsMax) return ApiError(kValidationError, "A session has at most 50 tags.");
  for (const std::string& key : call.parameters.list("TransitiveTagKeys")) {
    if (!keys.contains(to_lower(key)))
      return ApiError(kValidationError, fmt::format("The transitive key {} is no session tag.", key));
    claims.add_transitive_keys(to_lower(key));
    facts.add("sts:TransitiveTagKeys", key);
  }
  return {};
}

}  // namespace gabion::gateway::iam::api
