// The documents of the admin API about metadata groups and their key ranges: see described.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "server/admin/cluster_view.h"
#include "server/admin/described.h"
#include "server/admin/range_view.h"

namespace gabion::serve {

BOOST_DESCRIBE_ENUM(RaftRole, voter, standby, spare)
BOOST_DESCRIBE_ENUM(SplitState, pending, removing, done)
BOOST_DESCRIBE_ENUM(MoveState, moving, done)

}  // namespace gabion::serve

namespace gabion::serve::doc {

struct RaftMember {
  std::string node;
  RaftRole role{};
  bool leader = false;
  std::optional<std::uint64_t> matched, behind;
};
BOOST_DESCRIBE_STRUCT(RaftMember, (), (node, role, leader, matched, behind))

struct RaftGroup {
  std::uint64_t group = 0;
  std::string leader;  // empty: none is known
  std::uint64_t term = 0, last_index = 0, committed = 0, applied = 0;
  std::vector<RaftMember> members;
};
BOOST_DESCRIBE_STRUCT(RaftGroup, (), (group, leader, term, last_index, committed, applied, members))

struct RaftStatus {
  std::vector<RaftGroup> items;
};
BOOST_DESCRIBE_STRUCT(RaftStatus, (), (items))

struct TransferRequest {
  std::string to;
  std::optional<std::uint64_t> group;
};
BOOST_DESCRIBE_STRUCT(TransferRequest, (), (to, group))

struct Transferred {
  std::uint64_t group = 0;
  std::string leader;
};
BOOST_DESCRIBE_STRUCT(Transferred, (), (group, leader))

struct Boundary {
  std::string bucket;
  std::uint64_t bucket_id = 0;
  std::string key;
};
BOOST_DESCRIBE_STRUCT(Boundary, (), (bucket, bucket_id, key))

// An absent boundary stands for everything before or after.
struct Bounds {
  std::optional<Boundary> start, end;
};
BOOST_DESCRIBE_STRUCT(Bounds, (), (start, end))

struct Range : Bounds {
  std::uint64_t group = 0;
  std::string leader;
  std::vector<std::string> members;
  std::optional<std::uint64_t> objects;
  bool removing = false;
  std::optional<std::uint64_t> bytes, writes_per_second;  // estimates, made while ranges are automatic
  std::optional<std::vector<std::string>> moving_to;
};
BOOST_DESCRIBE_STRUCT(Range, (Bounds), (group, leader, members, objects, removing, bytes, writes_per_second, moving_to))

struct RangePolicy {
  bool automatic = false;
  std::uint64_t split_bytes = 0, split_writes_per_second = 0, split_after_seconds = 0;
};
BOOST_DESCRIBE_STRUCT(RangePolicy, (), (automatic, split_bytes, split_writes_per_second, split_after_seconds))

struct RangePolicyChange {
  bool automatic = false;
  std::optional<std::uint64_t> split_bytes, split_writes_per_second, split_after_seconds;
};
BOOST_DESCRIBE_STRUCT(RangePolicyChange, (), (automatic, split_bytes, split_writes_per_second, split_after_seconds))

struct MoveRequest {
  std::uint64_t group = 0;
  std::string from, to;
};
BOOST_DESCRIBE_STRUCT(MoveRequest, (), (group, from, to))

struct ReplicaMove {
  std::uint64_t group = 0;
  std::vector<std::string> members;  // that the group should have; empty: any three metadata nodes
  MoveState state{};
};
BOOST_DESCRIBE_STRUCT(ReplicaMove, (), (group, members, state))

struct SplitPoint {
  std::uint64_t group = 0, from = 0;
  Boundary at;
};
BOOST_DESCRIBE_STRUCT(SplitPoint, (), (group, from, at))

struct Split : SplitPoint {
  SplitState state{};
};
BOOST_DESCRIBE_STRUCT(Split, (SplitPoint), (state))

struct RangeList {
  std::vector<Range> items;
  std::vector<Split> splits;
  int groups_max = 0, replicas_max = 0;
  RangePolicy policy;
};
BOOST_DESCRIBE_STRUCT(RangeList, (), (items, splits, groups_max, replicas_max, policy))

struct SplitRange : Bounds {
  std::optional<std::uint64_t> objects;
};
BOOST_DESCRIBE_STRUCT(SplitRange, (Bounds), (objects))

struct SplitPlan : SplitPoint {
  std::string id;
  SplitRange range;
  int groups_after = 0, groups_max = 0;
};
BOOST_DESCRIBE_STRUCT(SplitPlan, (SplitPoint), (id, range, groups_after, groups_max))

struct SplitPlanRequest {
  std::string bucket;
  std::optional<std::string> key;
};
BOOST_DESCRIBE_STRUCT(SplitPlanRequest, (), (bucket, key))

struct SplitRequest : SplitPlanRequest {
  std::string plan_id;
};
BOOST_DESCRIBE_STRUCT(SplitRequest, (SplitPlanRequest), (plan_id))

// --- Operations ---

inline constexpr Operation<RaftStatus> kGetRaft{"GET", "raft", "GetRaft", "The metadata groups and their replicas."};
inline constexpr Operation<Transferred, TransferRequest> kTransferLeader{"POST", "raft/transfer", "TransferLeader",
                                                                         "Make another node the leader of a group."};
inline constexpr Operation<RangeList> kListRanges{"GET", "ranges", "ListRanges", "The key ranges and their groups."};
inline constexpr Operation<SplitPlan, SplitPlanRequest> kPlanSplit{"POST", "ranges/plans", "PlanSplit",
                                                                   "Show what splitting a range would do."};
inline constexpr Operation<Split, SplitRequest> kStartSplit{"POST", "ranges/splits", "StartSplit", "Split a range as planned."};
inline constexpr Operation<Split> kGetSplit{"GET", "ranges/splits/{group}", "GetSplit", "The split that creates this group."};
inline constexpr Operation<RangePolicy, RangePolicyChange> kSetRangePolicy{
    "POST", "ranges/policy", "SetRangePolicy", "Turn automatic splits and moves on or off, and set their limits."};
inline constexpr Operation<ReplicaMove, MoveRequest> kStartMove{"POST", "ranges/moves", "StartMove",
                                                                "Move a replica of a group to another node."};
inline constexpr Operation<ReplicaMove> kGetMove{"GET", "ranges/moves/{group}", "GetMove",
                                                 "Whether a group has its wanted members."};

}  // namespace gabion::serve::doc
