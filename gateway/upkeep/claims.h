// Claims divides work among the nodes. Each piece has a record in group 0, which its worker writes again now and then: with how
// far it is, so that another can go on. A record that stays as it is for long is of a node that is gone, and free to take; by
// the monotonic clock of whoever looks, so it does no harm when the clocks of nodes differ. For a moment two may believe that a
// piece is theirs: only one of them can write the record again, and what they do must be safe until then. For one task.
// `metadata` and `clock` outlive it.
#pragma once

#include <map>
#include <string>

#include "common/clock.h"
#include "common/context.h"
#include "common/periodic.h"
#include "common/result.h"
#include "common/task.h"
#include "metadata/record_follower.h"

namespace gabion::gateway::upkeep {

class Claims {
 public:
  // Workers write their records several times as often.
  static constexpr Duration kPatience = std::chrono::seconds(60);
  static constexpr Duration kRenewal = std::chrono::seconds(10);

  struct Claim {
    std::string value;
    std::uint64_t revision = 0;  // 0: there is none
    TimePoint heard;             // when this node learnt of the revision
  };

  // The records whose keys begin with `prefix`; here they are called by what follows.
  Claims(metadata::Metadata& metadata, Clock& clock, std::string prefix)
      : records_(metadata.follower()), clock_(clock), prefix_(std::move(prefix)) {}

  task<Result<void>> catch_up(Context ctx);
  const std::map<std::string, Claim, std::less<>>& all() const { return claims_; }
  Claim find(std::string_view name) const;
  bool is_given_up(const Claim& claim) const { return clock_.now() - claim.heard >= kPatience; }

  // What the record becomes if it is still at `revision`; conflict: somebody else has written it.
  task<Result<void>> write(Context ctx, std::string name, std::uint64_t revision, std::string value);
  task<Result<void>> erase(Context ctx, std::string name, std::uint64_t revision);

 private:
  void take(const metadata::RecordFollower::Records& records, metadata::RecordFollower::Version version);

  metadata::RecordFollower& records_;
  Clock& clock_;
  const std::string prefix_;
  metadata::RecordFollower::Version seen_;
  std::map<std::string, Claim, std::less<>> claims_;
};

// Post is a piece of work that one node does for as long as it lives, with a record of its own among the claims. For one task.
class Post {
 public:
  Post(Claims& claims, Clock& clock, std::uint32_t node, std::string name)
      : claims_(claims), clock_(clock), self_(std::to_string(node)), name_(std::move(name)) {}

  // Whether it is this node's. Where nobody has it, it becomes so. Asked often enough, it stays so. The claims have caught up.
  task<Result<bool>> is_mine(Context ctx);
  // No other node has it, as far as the claims know.
  bool is_free() const;
  // Another node goes on at once.
  task<void> leave();
  // For work that has ended for good.
  task<Result<void>> erase(Context ctx);

 private:
  Claims& claims_;
  Clock& clock_;
  const std::string self_, name_;
  std::uint64_t revision_ = 0;  // of the record by which it is this node's; 0: it never was
};

// A Post that shares its prefix with no other record.
struct Lease {
  Lease(metadata::Metadata& metadata, Clock& clock, std::uint32_t node, std::string prefix, std::string name)
      : claims(metadata, clock, std::move(prefix)), post(claims, clock, node, std::move(name)) {}
  task<Result<bool>> hold(Context ctx);  // as Post::is_mine(), after catching up

  Claims claims;
  Post post;
};

// Periodic work for the node that holds the record `prefix` + `name`. Without work, no node writes that record.
Where under_lease(metadata::Metadata& metadata, Clock& clock, std::uint32_t node, std::string prefix, std::string name,
                  std::function<bool()> has_work);

}  // namespace gabion::gateway::upkeep
