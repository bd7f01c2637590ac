// A Stamp names the original of a replica. It travels in a header of the write and is stored with the replica, so that a sender
// can ask what a target already has. It reveals no more than a version id does. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/clock.h"
#include "common/crypto/opaque_ids.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::objects {

// In a write: it is a replica. In an answer: the stamp of the version, if kAskStampHeader was sent.
inline constexpr std::string_view kStampHeader = "x-gabion-replica";
inline constexpr std::string_view kAskStampHeader = "x-gabion-ask-replica";
// In the answer to a HeadBucket with kAskStampHeader: Stamp.origin of the bucket's own versions.
inline constexpr std::string_view kOriginHeader = "x-gabion-replica-origin";
// Other servers keep the stamp as this user metadata. Gabion drops it from a write that has kStampHeader.
inline constexpr std::string_view kStampMetadata = "gabion-replica";

struct Stamp {
  Stamp() = default;
  static std::optional<Stamp> parse(std::string_view text);
  std::string text() const;  // "TIME.ORIGIN.VERSION"
  // The origin is left out, as it changes when a cluster is restored.
  bool names_same_version(const Stamp& other) const { return time == other.time && version == other.version; }

  WallMicros time = 0;  // when the original was written. It never decreases among the versions of a key
  std::string origin;   // its bucket
  std::string version;  // its sequence
};

// In another server's answer to a HEAD with kAskStampHeader.
template <class Answer>
std::optional<Stamp> stamp_in(const Answer& head) {
  const std::string_view told = head.header(std::string(kStampHeader));
  return Stamp::parse(told.empty() ? head.header(std::string("x-amz-meta-").append(kStampMetadata)) : told);
}

// Of a replica the stamp that it came with, and of any other version its own.
Stamp stamp_of(const OpaqueIds& ids, std::uint64_t bucket, const metadata::Version& version);
// Whether `a` is of a later version than `b`. Equal times are ordered only within a bucket of this cluster.
bool is_later(const OpaqueIds& ids, const Stamp& a, const Stamp& b);

}  // namespace gabion::gateway::objects
