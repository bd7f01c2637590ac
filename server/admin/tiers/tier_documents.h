// The documents of the admin API about remote classes.
#pragma once

#include "server/admin/described.h"

namespace gabion::serve::doc {

BOOST_DEFINE_ENUM_CLASS(TierState, active, recalling, recalled, removed)

struct TierVerification {
  bool running = false;  // the other members are of the one before
  std::optional<Time> finished;
  std::uint64_t blocks = 0, blocks_read = 0, unchecked_blocks = 0, lost_objects = 0;
};
BOOST_DESCRIBE_STRUCT(TierVerification, (), (running, finished, blocks, blocks_read, unchecked_blocks, lost_objects))

struct Tier {
  std::string name, remote, remote_class;
  TierState state = TierState::active;
  std::uint64_t keep_deleted_seconds = 0;
  std::uint64_t objects = 0, bytes = 0;
  std::uint64_t remote_bytes = 0, remote_stored_bytes = 0;  // the second after compression
  std::uint64_t waiting_objects = 0, failing_objects = 0;
  std::vector<std::string> problems;
  TierVerification verification;
  std::vector<std::string> notes;  // what the probe of this request found lacking
};
BOOST_DESCRIBE_STRUCT(Tier, (),
                      (name, remote, remote_class, state, keep_deleted_seconds, objects, bytes, remote_bytes, remote_stored_bytes,
                       waiting_objects, failing_objects, problems, verification, notes))

struct TierList {
  std::vector<Tier> items;
};
BOOST_DESCRIBE_STRUCT(TierList, (), (items))

struct TierSettings {
  std::string remote;  // REMOTE/BUCKET[/PREFIX]
  std::optional<std::string> remote_class;
  std::optional<std::uint64_t> keep_deleted_seconds;
};
BOOST_DESCRIBE_STRUCT(TierSettings, (), (remote, remote_class, keep_deleted_seconds))

struct TierVerifyOrder {
  std::optional<std::uint64_t> read_percent;
};
BOOST_DESCRIBE_STRUCT(TierVerifyOrder, (), (read_percent))

struct TierRecallOrder {
  std::optional<std::string> tenant, bucket;
};
BOOST_DESCRIBE_STRUCT(TierRecallOrder, (), (tenant, bucket))

inline constexpr Operation<TierList> kListTiers{"GET", "tiers", "ListTiers", "The storage classes on other S3 servers."};
inline constexpr Operation<Tier> kGetTier{"GET", "tiers/{name}", "GetTier", "One remote class."};
inline constexpr Operation<Tier, TierSettings> kSetTier{"POST", "tiers/{name}", "SetTier",
                                                        "Define a remote class, or change it."};
inline constexpr Operation<Tier, TierVerifyOrder> kVerifyTier{"POST", "tiers/{name}/verify", "VerifyTier",
                                                              "Start to check its blocks."};
inline constexpr Operation<Tier, TierRecallOrder> kRecallTier{"POST", "tiers/{name}/recall", "RecallTier",
                                                              "Start to bring its objects back."};
inline constexpr Operation<Tier> kAcceptTier{"POST", "tiers/{name}/accept", "AcceptTier",
                                             "Take its remote as it is after a mismatch."};
inline constexpr Operation<TierList> kAbandonTier{"POST", "tiers/{name}/abandon", "AbandonTier",
                                                  "Leave the garbage of a removed class at its remote."};

}  // namespace gabion::serve::doc
