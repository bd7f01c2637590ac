// What a node's backup work uses. All of it outlives that work, which runs on one thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "common/metrics.h"
#include "common/stop_flag.h"
#include "gateway/data/block_store.h"
#include "gateway/data/keys/key_records.pb.h"
#include "maintenance/backup/backups.h"

namespace gabion::backup {

// Gives a backup's configuration: the same bytes as long as nothing changes.
using Snapshots = std::function<task<Result<std::string>>(Context)>;

// A configuration snapshot without what the order has destroyed. `newest` tells which tenants still exist.
using Redact =
    std::function<Result<std::string>(std::string_view snapshot, std::string_view newest, const gateway::data::Destruction&)>;

// After a rollback, revokes again what was revoked between the two configuration snapshots: see restore/lost_revocations.h.
using RepeatRevocations = std::function<task<Result<void>>(Definition, std::string first, std::string last,
                                                           WallMicros created_after, WallMicros created_before)>;

struct Work {
  Backups& backups;
  metadata::Metadata& metadata;
  gateway::data::BlockStore& blocks;
  gateway::data::KeyStore& keys;
  Clock& clock;
  std::uint32_t self = 0;
  Duration interval{};    // between two flushes
  std::size_t lanes = 1;  // buckets of one backup that are written at once
  std::function<Snapshots(const Definition&)> snapshots;
  Redact redact;
  Counter& versions;
  Counter& bytes;
  RepeatRevocations repeat_revocations = nullptr;  // nullptr: nothing is revoked

  // For one step in the metadata.
  Context soon() const {
    Context ctx;
    ctx.deadline = clock.now() + std::chrono::seconds(15);
    return ctx;
  }
};

}  // namespace gabion::backup
