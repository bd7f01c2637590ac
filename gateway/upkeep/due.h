// What the lifecycle rules of a bucket want done, to which version or upload, and when. Pure functions. Days count from the
// midnight that follows, so a version expires N days after the end of the day (UTC) in which it was made.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/userguide/intro-lifecycle-rules.html,
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/lifecycle-expire-general-considerations.html
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "common/clock.h"
#include "gateway/upkeep/lifecycle.pb.h"
#include "metadata/metadata.h"

namespace gabion::gateway::upkeep {

inline constexpr WallMicros kDay = 86'400'000'000;

// The first midnight later than `days` after `from`. `day` is how long a day is: shorter ones are for trials.
WallMicros midnight_after(WallMicros from, std::uint32_t days, WallMicros day);

struct CurrentVersion {
  WallMicros modified = 0;
  bool delete_marker = false;
};

// A version of an object, as far as rules look at it. A view.
struct Subject {
  std::string_view key;
  std::uint64_t size = 0;
  WallMicros modified = 0;
  WallMicros superseded = 0;  // when a newer version took its place; 0: it is the current one
  bool delete_marker = false;
  bool alone = false;         // its key has no other version
  bool is_folder = false;     // of a disk: its delete marker is all that the trash has of an empty folder
  bool is_below_marker = false;  // it was the last version before a deletion
  WallMicros written = 0;        // see DiskEntry.written_us
  std::string_view storage_class = {};  // empty: STANDARD
  std::size_t newer_noncurrent = 0;  // versions of the key that are neither current nor delete markers
  const google::protobuf::RepeatedPtrField<metadata::Pair>* tags = nullptr;  // nullptr: not known, so any filter may want them
  const metadata::ObjectLink* link = nullptr;  // of a symlink or large object, whose `size` is not that of its content
  std::optional<CurrentVersion> current = {};  // of a noncurrent version's key, if it is known
};

enum class Action {
  none,
  expire,  // as a client deletes an object: where versions are kept, a delete marker hides it
  remove,  // this version, for good
};
Action action_due(const Rules& rules, const Subject& subject, WallMicros now, WallMicros day);

// The storage class that the version is to be in by now; empty: the one that it is in. Objects never move back to one that is
// meant for being read more often, and small ones stay unless the rule says a size. Source:
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/lifecycle-transition-general-considerations.html
std::string_view class_due(const Rules& rules, const Subject& subject, WallMicros now, WallMicros day);

struct Deadline {
  WallMicros at = 0;
  std::string rule;  // its id
};
// When the current version will expire that `subject` is, and when an upload will be aborted; nullopt: never.
std::optional<Deadline> expiry_of(const Rules& rules, const Subject& subject, WallMicros day);
std::optional<Deadline> abortion_of(const Rules& rules, std::string_view key, WallMicros initiated, WallMicros day);

// What all keys begin with that the enabled rules are about which `concerned` wants; nullopt: there are none.
std::optional<std::string> common_prefix(const Rules& rules, bool (*concerned)(const Rule&));
bool is_about_versions(const Rule& rule);
bool is_about_uploads(const Rule& rule);
bool is_about_classes(const Rule& rule);

}  // namespace gabion::gateway::upkeep
