// The names that storage classes may have: those of AWS. They are ordered by how seldom objects
// are meant to be read, and lifecycle rules move objects that way only.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace gabion {

inline constexpr std::string_view kStandardClass = "STANDARD";  // where the metadata names a class, this one is empty
inline constexpr std::string_view kReducedClass = "REDUCED_REDUNDANCY";
inline constexpr std::array<std::string_view, 8> kStorageClasses = {
    kStandardClass, kReducedClass, "STANDARD_IA", "INTELLIGENT_TIERING", "ONEZONE_IA", "GLACIER_IR", "GLACIER", "DEEP_ARCHIVE"};

// Clients restore objects of these before they read them, so only a remote class may have such a name.
constexpr bool is_archive_class(std::string_view name) { return name == "GLACIER" || name == "DEEP_ARCHIVE"; }

// The place in that order; as many as there are names: there is no such class.
constexpr std::size_t class_rank(std::string_view name) {
  if (name.empty()) return 0;
  return static_cast<std::size_t>(std::find(kStorageClasses.begin(), kStorageClasses.end(), name) - kStorageClasses.begin());
}

// As clients and operators see the name.
constexpr std::string_view class_text(std::string_view name) { return name.empty() ? kStandardClass : name; }

}  // namespace gabion
