// A link acts as its creator, with the rights that the creator has at the time of each use. A visit, the creation of a link and
// the list of links all ask act_as_creator(), so they agree on whether a link works. Thread-safe. References must outlive the
// tasks.
#pragma once

#include <optional>

#include "gateway/links/link.pb.h"
#include "gateway/links/links.h"
#include "gateway/links/service.h"

namespace gabion::gateway::links {

// Stores the caller and its membership in the link. AccessDenied for a caller that cannot be identified later with the same
// limits: a role, a federated user, or a session with a policy of its own.
task<Outcome<>> set_creator(const Service& service, const objects::Call& call, Record& link);

// The user in the session that made a link, without its second factor, which visitors have not shown. Sets the call's access key.
iam::IdentityPtr as_session(const iam::Identity& user, const Creator& creator, objects::Call& call);

// Whether the caller may itself do to the node what a link with this right allows.
bool may_share(const objects::Layer& layer, const objects::Call& call, const objects::Entry& node, Record::Right right);

// Whether the rules of Call::bucket let the caller make links. kLinkNotAllowed.
Outcome<> check_creator(const Service& service, const objects::Call& call);

struct Verdict {
  Verdict() = default;

  std::optional<Death> death;  // absent: the link works, as far as neither its expiry nor its counts end it
  objects::Entry top;          // the link's file or folder, if it works
};

// Gives `call` the creator's identity and opens the link's disk in it. Fails only by a fault of the server.
task<Outcome<Verdict>> act_as_creator(const Service& service, objects::Call& call, const Record& link);
// Its part in the open disk, for a call that has the identity already.
task<Outcome<Verdict>> judge_in_disk(const objects::Layer& layer, objects::Call& call, const iam::TenantView& tenant,
                                     const Record& link);

// What policies see of every visit. One that forbids presigned URLs forbids links too.
policy::Values find_visit_fact(std::string_view key);

// A visit that only asks: it is not limited, metered or logged. It belongs to one task.
class TrialVisit final : public objects::Call {
 public:
  // It arrives as `model` does, which must outlive it.
  explicit TrialVisit(const objects::Call& model) : Call(model.context), arrival_(model.transport()) {
    version_ids = model.version_ids;
  }
  // It comes from the address of `member`, by the URL that links have.
  TrialVisit(const objects::Call& member, const Settings& settings);

  objects::Transport transport() const override { return arrival_; }
  objects::Summary summary() const override { return {}; }
  objects::AccessDetails access_details() const override { return {}; }
  policy::Values find_fact(std::string_view key) const override { return find_visit_fact(key); }
  void note_policy_use(std::string_view condition_key) const override { used_address_ |= condition_key == "aws:SourceIp"; }

  // Whether a policy has read the visitor's address.
  bool used_address() const { return used_address_; }

 private:
  objects::Transport arrival_;
  mutable bool used_address_ = false;
};

}  // namespace gabion::gateway::links
