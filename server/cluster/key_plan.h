// Decides which ways to its key a node keeps, and what one of its drives then reveals. The first rule is that the key outlasts
// every loss that the data survives. See docs/design/encryption.md.
#pragma once

#include <string>
#include <vector>

#include "erasure/codec.h"
#include "metadata/cluster/heartbeat.pb.h"
#include "metadata/records.pb.h"
#include "server/config/config.h"
#include "server/keys/key_slots.h"

namespace gabion::serve {

struct KeyFacts {
  struct Drive {
    DriveId id;
    std::string device;
  };
  std::vector<Drive> present;
  std::vector<DriveId> staying, out;  // as the cluster lists them, without those that are replaced or being drained
  std::size_t configured = 0;         // counts while the cluster lists none
  erasure::Profile code;              // the fewest data shards and the most parity shards of all classes
  bool has_peers = false;
  bool has_second_way = false;    // the recovery code is saved, or a peer is on another machine
  bool has_master_key = true;     // on the drives
  std::string master_key_device;  // of its file, if there is one
  std::string host_key_file;      // empty: there is no folder for it
  std::string host_device;        // empty: the folder is temporary, or its device is not known
};

// Sets `staying`, `out`, `code` and `has_peers`.
void add_cluster_facts(KeyFacts& facts, const metadata::ClusterState& state, NodeId node);

struct KeyPlan {
  SlotPlan slots;  // without master keys and notes
  metadata::cluster::DriveExposure::Cause exposure = metadata::cluster::DriveExposure::NONE;
};
// Pure.
KeyPlan plan_key(const KeyFacts& facts);

// Plans with the host key in the host's state folder, or else in `earlier_file`, or else without one, and writes it. Blocks.
KeyPlan plan_key_on_host(KeyFacts facts, const SecretKey& key, const Config& config, const std::string& earlier_file);

}  // namespace gabion::serve
