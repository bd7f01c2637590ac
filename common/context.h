// Context travels with every request, by value, as the first parameter of asynchronous functions: one absolute deadline
// set at the edge, a trace id that appears in every log line, and a priority. Trivially copyable.
#pragma once

#include <cstdint>

#include "common/clock.h"
#include "common/logical_time.h"

namespace gabion {

enum class Priority : std::uint8_t { interactive, background };

struct Context {
  TimePoint deadline = TimePoint::max();
  std::uint64_t trace = 0;
  Priority priority = Priority::interactive;
  // Its gateway serves other tenants too: long work is to be done in pieces, between which they get theirs done.
  bool shared = false;
  // The caller checks the shard bytes that it reads against their AES-GCM tags; the transport need not authenticate them.
  bool caller_verifies = false;
  // For polling: a metadata read may be answered without a message where heartbeats say that nothing has changed. See lagging().
  bool may_lag = false;
  // One of several writes that a bulk request runs at once. If it is told to slow down, it is repeated alone.
  bool batched = false;
  // Whose request it is, where tenants share what is scarce: tenant_number() of gateway/limits. 0: the cluster's own work.
  std::uint32_t tenant = 0;
  // block_tag() of a shard for the same drive that follows this one without waiting for it, so the two may share a sync. 0: none.
  std::uint32_t next_block = 0;
  // By which ring it was decided where shards are put and which are removed; 0: by the one that this node acts by.
  std::uint64_t ring_epoch = 0;
  // If set, a metadata read need only include what was acknowledged before this moment, instead of before the read.
  LogicalTime reads_since = {};
  // Of one metadata read: the calling node, and the Raft term of its replica after the read began. Term 0: it has none.
  std::uint32_t witness = 0;
  std::uint64_t witness_term = 0;
};

inline constexpr Duration kLagMax = std::chrono::milliseconds(750);

// Reads of records, directory changes, the cluster's state and its groups then include what was committed kLagMax before the
// call, and what this node has committed. changed_buckets() may report a change a few seconds late. Other reads never lag.
inline Context lagging(Context ctx) {
  ctx.may_lag = true;
  return ctx;
}

}  // namespace gabion
