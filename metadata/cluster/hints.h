// Hints spare nodes the polling of metadata that has not changed. The leader of each group reports in its heartbeat when a bucket
// last changed, the controller reads the revisions of group 0, and the replies to heartbeats carry both to every node. So an idle
// group gets no requests. Without recent hints, nodes ask.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>

#include "common/clock.h"
#include "metadata/cluster/heartbeat.pb.h"
#include "metadata/metadata.h"

namespace gabion::metadata::cluster {

// The controller's side, for one leadership. Not thread-safe.
class HintBoard {
 public:
  static constexpr Duration kSilenceMax = std::chrono::seconds(2);  // of a group, before it is unknown

  void hear(const Heartbeat& heartbeat, TimePoint now);
  // From a linearizable read that began at `asked`. The cluster has so many groups.
  void set_revisions(const Revisions& revisions, std::size_t groups, TimePoint asked);
  // For a node that has the update `seen`, or none (0). Adds nothing before set_revisions().
  void add_to(HeartbeatReply& reply, std::uint64_t seen, TimePoint now) const;

 private:
  struct Group {
    std::uint64_t term = 0;
    std::uint64_t quiet_after = 0;  // as in HintUpdate
    std::uint64_t sequence = 0;     // of its last change
    bool no_repairs = false;
    TimePoint heard;
  };
  void set(Group& group, std::uint64_t quiet_after);

  std::map<GroupId, Group> groups_;
  std::uint64_t sequence_ = 1;
  std::optional<Revisions> revisions_;
  TimePoint asked_;
  bool no_repairs_ = false;
};

// A node's side. Thread-safe. The clock outlives it.
class Hints {
 public:
  explicit Hints(const Clock& clock) : clock_(clock) {}

  // The reply to a heartbeat that was sent at `sent`, with Heartbeat.hints_seen from seen().
  void hear(const HeartbeatReply& reply, TimePoint sent);
  std::uint64_t seen() const;
  // This node may have changed group 0: revisions that were read before now are not used.
  void note_commit();

  // Not older than kLagMax; nullopt: there are none so recent.
  std::optional<Revisions> revisions() const;
  // Whether Metadata::directory_changes() and changed_buckets() would report nothing.
  bool is_directory_quiet(std::uint64_t since) const;
  bool is_quiet(GroupId group, std::uint64_t since) const;
  bool may_have_repairs() const;
  // The position of a real answer. A greater one is never taken for quiet: it may be from a log that was lost.
  void confirm_directory(std::uint64_t position);
  void confirm(GroupId group, std::uint64_t position);

 private:
  // The positions from which nothing has changed.
  struct Quiet {
    std::uint64_t after = 0;  // as in HintUpdate
    std::uint64_t confirmed = 0;
    void set(std::uint64_t quiet_after);
    bool covers(std::uint64_t since) const { return after != 0 && after - 1 <= since && since <= confirmed; }
  };
  // With the mutex.
  bool has_revisions() const;
  bool has_groups() const;

  const Clock& clock_;
  mutable std::mutex mutex_;  // guards the rest
  std::uint64_t seen_ = 0;    // 0: the others are not valid
  TimePoint read_at_;         // the revisions are of this moment or a later one
  TimePoint committed_at_ = TimePoint::min();
  Revisions revisions_;
  Quiet directory_;
  std::map<GroupId, Quiet> groups_;
  bool no_repairs_ = false;
};

}  // namespace gabion::metadata::cluster
