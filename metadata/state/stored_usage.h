// StoredUsage is a row of the state: how much a writer has in a bucket, by storage class, and for how long. Pure.
//
// Whatever is stored, a version or a part of an upload, counts from when it was stored until it is removed. The sum of bytes
// times microseconds over everything, up to a time t, is
//
//     ended + bytes * t - begun
//
// `begun` sums up, over what is there, bytes times when each was stored; `ended`, over what is there no more, bytes times how
// long each was. So a row tells the sum for any time without being touched as time goes by, a command changes a few numbers,
// and what goes to another group in a split takes its whole past along.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "metadata/metadata.h"

namespace gabion::metadata {

using ByteMicros = unsigned __int128;

struct StoredClass {
  std::string name;  // empty: STANDARD
  std::uint64_t bytes = 0;         // of versions and parts
  std::uint64_t objects = 0;       // versions
  std::uint64_t upload_bytes = 0;  // of `bytes`, those of parts
  ByteMicros begun = 0;
  ByteMicros ended = 0;
};

struct StoredUsage {
  std::string owner;
  WallMicros latest = 0;             // of all times that are summed up
  std::vector<StoredClass> classes;  // ascending by name

  StoredClass& of(std::string_view storage_class);  // made when there is none
};

std::string encode_usage(const StoredUsage& usage);
Result<StoredUsage> decode_usage(std::string_view row);
// As readers of the metadata see it.
BucketUsage shown_usage(BucketId bucket, std::string_view writer, const StoredUsage& usage);

}  // namespace gabion::metadata
