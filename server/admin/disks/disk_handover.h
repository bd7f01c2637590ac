// The part of a handover that concerns one disk. References must outlive the task.
#pragma once

#include <vector>

#include "gateway/links/succession.h"
#include "server/admin/disks/handover_documents.h"

namespace gabion::serve {

struct HandoverParties {
  const gateway::links::Service& links;
  const gateway::objects::Call& call;  // of the administrator
  const gateway::iam::TenantView& tenant;
  const gateway::iam::User &leaver, &successor;
  const gateway::links::Succession succession;

  // The user has returned, and takes back the links of an earlier handover.
  bool is_return() const { return &leaver == &successor; }
};

using HandoverItems = std::vector<doc::HandoverItem>;

doc::HandoverItem handover_item(doc::HandoverKind type, doc::HandoverState state, std::string name, std::string detail);

// Adds what is to be done to `items`, or with `applies` does it. A failure becomes a blocked item, so that other disks still
// pass.
task<void> hand_over_disk(const HandoverParties& parties, const metadata::Bucket& disk, bool applies, HandoverItems& items);

}  // namespace gabion::serve
