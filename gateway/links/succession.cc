#include "gateway/links/succession.h"

#include <algorithm>

#include "gateway/iam/directory.h"
#include "gateway/links/allowance.h"
#include "gateway/links/subtree.h"

namespace gabion::gateway::links {
namespace {

// The leaver with only the rights that hold for every visit. Limits that the successor has too are left out: they stay in force.
// Policies that have changed since the departure grant nothing.
iam::IdentityPtr strictest_identity(const iam::IdentityPtr& leaver, const iam::Identity& successor, bool has_changed) {
  if (!leaver) return nullptr;
  auto who = std::make_shared<iam::Identity>(*leaver);
  for (iam::PolicyPtr& policy : who->policies) {
    policy = policy->for_delegation(std::ranges::count(successor.policies, policy) != 0);
    if (has_changed) policy = policy->denials();
  }
  if (who->boundary) who->boundary = who->boundary->for_delegation(who->boundary == successor.boundary);
  return who;
}

Succession::Judgement ended_link(const Death& death) {
  if (death.cause == Cause::target_deleted)
    return {Succession::Obstacle::ended, "Its file or folder is deleted. If you restore that, repeat the handover.", {}};
  // The usual advice does not help here: a leaver's groups count as they were at the departure.
  const bool is_removed = death.cause == Cause::creator_removed;
  return {Succession::Obstacle::ended,
          is_removed ? "The creator lost the role that the link needs. Make a new link." : death.reason,
          {}};
}

bool reaches_all_at(const objects::Layer& layer, const objects::Call& call, const objects::Entry& top, const std::string& path,
                    Record::Right right) {
  if (!is_folder(top)) return layer.objects.allows(call, "s3:GetObject", path, &top.version());
  if (right == Record::UPLOAD) return layer.buckets.allows_below(call, "s3:PutObject", path);
  return layer.buckets.allows_below(call, "s3:GetObject", path) && layer.objects.allows(call, "s3:ListBucket", {});
}

}  // namespace

Succession::Succession(const Service& service, const iam::TenantView& tenant, const iam::User& leaver, std::string_view successor)
    : service_(service),
      tenant_(iam::with_leaver_present(tenant, leaver), service.directory.secrets(), &tenant),
      departure_(leaver.has_at_departure() ? leaver.at_departure().departure() : UINT64_MAX),
      drift_(iam::policy_drift(tenant_, *tenant_.user(leaver.id()))),
      successor_(tenant_.identity(successor)),
      leaver_(strictest_identity(tenant_.identity(leaver.id()), *successor_, drift_.has_changed)) {}

task<Outcome<>> Succession::enter(TrialVisit& trial, const objects::Call& disk, iam::IdentityPtr who,
                                  const objects::Members& members) const {
  trial.identity = std::move(who);
  trial.bucket = disk.bucket;
  CO_CHECK(co_await service_.layer.buckets.admit(trial));
  trial.bucket.members = std::make_shared<const objects::Members>(members);
  trial.state.rights_read = TimePoint::max();  // or the object layer would restore the disk's settings
  co_return Outcome<>();
}

task<Outcome<Succession::Judgement>> Succession::judge_for_leaver(const objects::Call& disk, const objects::Members& members,
                                                                  const Record& link) const {
  if (link.has_expires_us() && link.expires_us() <= service_.layer.clock().wall()) co_return ended_link(Death(Cause::expired));
  if (is_used_up(link)) co_return ended_link(Death(Cause::used_up));
  Judgement limited{Obstacle::leaver_limited, {}, {}};
  const bool has_new_disk_policy = members.policy_changed() >= departure_;
  std::string lost_limit = drift_.lost_limit;
  if (lost_limit.empty() && members.deny_changed() >= departure_)
    lost_limit = "the disk's policy was changed after the departure";
  if (!lost_limit.empty()) limited = {Obstacle::policy_changed, lost_limit, {}};
  if (!leaver_) co_return limited;
  const auto who = std::make_shared<iam::Identity>(*leaver_);
  if (!link.creator().access_key().empty()) {
    const auto& keys = tenant_.user(who->id)->at_departure().keys();
    const auto key = std::ranges::find(keys, link.creator().access_key(), &iam::AccessKey::id);
    if (key == keys.end()) co_return ended_link(Death(Cause::key_revoked));
    if (!key->policy().empty()) {
      const auto narrowing = policy::parse_large(key->policy());
      if (!narrowing) co_return limited;
      who->session.push_back((*narrowing)->for_delegation());
    }
  }
  TrialVisit trial(disk, service_.settings);
  CO_CHECK(co_await enter(trial, disk, who, members));
  if (trial.bucket.policy) trial.bucket.policy = trial.bucket.policy->for_delegation();
  if (trial.bucket.policy && has_new_disk_policy) trial.bucket.policy = trial.bucket.policy->denials();
  CO_TRY(const Verdict verdict, co_await judge_in_disk(service_.layer, trial, tenant_, link));
  if (verdict.death) co_return verdict.death->cause == Cause::denied ? limited : ended_link(*verdict.death);
  if (!lost_limit.empty()) co_return limited;
  const auto reaches = [&](const std::string& path) {
    return reaches_all_at(service_.layer, trial, verdict.top, path, link.right());
  };
  // It may have been moved out from under a Deny since the departure.
  const bool may_have_moved = departure_ != UINT64_MAX && !link.path().empty();
  co_return reaches(verdict.top.path()) && (!may_have_moved || reaches(link.path())) ? Judgement() : limited;
}

task<Outcome<Succession::Judgement>> Succession::judge(const objects::Call& disk, const objects::Members& members,
                                                       Record link) const {
  const std::string id = std::exchange(*link.mutable_id(), {});  // without it, judge_in_disk() changes nothing
  CO_TRY(Judgement out, co_await judge_for_leaver(disk, members, link));
  if (out.obstacle != Obstacle::none) co_return out;
  TrialVisit trial(disk, service_.settings);
  CO_CHECK(co_await enter(trial, disk, successor_, members));
  FormerCreator& leaver = *link.add_former_creators();
  *leaver.mutable_creator() = link.creator();
  if (link.has_membership()) *leaver.mutable_membership() = link.membership();
  const Creator former = std::exchange(*link.mutable_creator(), Creator());
  CO_CHECK(co_await set_creator(service_, trial, link));
  // Policies about sessions must see the link as they did.
  link.mutable_creator()->set_session_access_key(former.session_access_key());
  link.mutable_creator()->set_session_issued_us(former.session_issued_us());
  if (!former.session_access_key().empty()) trial.identity = as_session(*successor_, former, trial);
  CO_TRY(const Verdict verdict, co_await judge_in_disk(service_.layer, trial, tenant_, link));
  if (verdict.death && verdict.death->cause == Cause::disk_rules)
    co_return Judgement{Obstacle::disk_rules, verdict.death->reason, {}};
  const objects::Role needed = link.right() == Record::UPLOAD ? objects::ROLE_EDITOR : objects::ROLE_READER;
  const bool works_from_elsewhere = trial.used_address() && static_cast<int>(link.membership().role()) >= needed;
  if (verdict.death && !works_from_elsewhere) co_return Judgement{Obstacle::successor_denied, {}, {}};
  link.set_id(id);
  out.passed = std::move(link);
  co_return out;
}

task<Outcome<bool>> Succession::admits_successor(const objects::Call& disk, const objects::Members& members) const {
  TrialVisit trial(disk);
  CO_CHECK(co_await enter(trial, disk, successor_, members));
  // The successor's own request, not a visitor's.
  const objects::StatedFact type(trial, "s3:authtype", "REST-HEADER"), mfa(trial, "aws:multifactorauthpresent", "true");
  co_return service_.layer.disks.role(trial) != objects::ROLE_NONE || trial.used_address();
}

}  // namespace gabion::gateway::links
