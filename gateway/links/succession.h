// Succession decides whether a leaver's link may pass to a successor. It may if it would work had the leaver stayed, if the
// successor could make it, and if its visitors gain nothing by the change. For one task; what it is given must outlive it.
#pragma once

#include <memory>
#include <string>

#include "gateway/iam/departures.h"
#include "gateway/iam/tenant_view.h"
#include "gateway/links/creator.h"

namespace gabion::gateway::links {

class Succession {
 public:
  enum class Obstacle {
    none,
    ended,           // it would not work for the leaver either
    leaver_limited,  // by a policy that does not bind the successor
    policy_changed,  // so what the link served before the departure is unknown
    successor_denied,
    disk_rules,
  };
  struct Judgement {
    Obstacle obstacle = Obstacle::none;
    std::string reason;  // with `ended`, `policy_changed` and `disk_rules`
    Record passed;       // with `none`: the link as the successor's
  };

  // `successor`: the id of an enabled user.
  Succession(const Service& service, const iam::TenantView& tenant, const iam::User& leaver, std::string_view successor);

  // `disk` is a call in the open disk. The successor is judged as if the disk had these members.
  task<Outcome<Judgement>> judge(const objects::Call& disk, const objects::Members& members, Record link) const;
  // Whether the successor could list the disk, at least from some addresses.
  task<Outcome<bool>> admits_successor(const objects::Call& disk, const objects::Members& members) const;

 private:
  task<Outcome<>> enter(TrialVisit& trial, const objects::Call& disk, iam::IdentityPtr who,
                        const objects::Members& members) const;
  task<Outcome<Judgement>> judge_for_leaver(const objects::Call& disk, const objects::Members& members, const Record& link) const;

  const Service& service_;
  const iam::TenantView tenant_;   // with the leaver present
  const std::uint64_t departure_;  // see iam.Tenant.departures; UINT64_MAX: the leaver is still enabled
  const iam::PolicyDrift drift_;
  const iam::IdentityPtr successor_;
  const iam::IdentityPtr leaver_;  // see strictest_identity(). nullptr: a policy is damaged
};

}  // namespace gabion::gateway::links
