// What is stored and where it may be: the input of redundancy.h and of the health problems about data. Plain values.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "common/ids.h"
#include "erasure/codec.h"
#include "metadata/cluster/survival.h"
#include "ring/ring.h"

namespace gabion::serve {

// Data of one storage class that is coded in one way.
struct CodingView {
  std::string storage_class;
  erasure::Profile profile;
  bool copies = false;          // small blocks, stored as parity + 1 copies
  std::uint64_t bytes = 0;      // an estimate
  erasure::Profile wanted;      // of new blocks of the class
  bool underprotected = false;  // `wanted` is safer
};

struct PendingRepair {
  BlockId block;
  std::uint64_t shards = 0;  // bit i: shard i is not on its drive
  std::uint32_t group = 0;
  std::uint64_t manifest = 0;
  // Of a block that was looked for on the drives: how many shards it needs, and a drive for each one that was found.
  unsigned needed = 0;
  std::vector<DriveId> holders = {};
};

struct StoredView {
  bool counted = false;  // false: data with other profiles than those in `codings` may exist
  std::vector<CodingView> codings;
  std::vector<ring::Ring> rings;  // the current one, then older ones by which blocks may still be placed
  bool repairs_known = false;     // false: more repairs may be pending than those in `repairs`
  std::vector<PendingRepair> repairs;
  metadata::cluster::Levels levels;
  erasure::Profile best_code;   // for this layout
  bool automatic_code = false;  // STANDARD follows the cluster
  // The list of lost objects.
  std::uint64_t unavailable_objects = 0, damaged_objects = 0;
  bool more_lost = false;  // than the list holds
};

// What the workers of the latest scrub have reported when they finished: see ScrubReport in maintenance/health/health.proto.
struct ScrubView {
  std::uint64_t bad_shards = 0, unread_shards = 0;
  std::vector<std::string> unread_drives;
  std::uint64_t verified_objects = 0, decrypted_objects = 0, destroyed_objects = 0, suspect_objects = 0, lost_objects = 0;
  std::uint64_t failed_listings = 0;
  std::vector<std::string> metadata_problems = {};
};

}  // namespace gabion::serve
