// Compares the current versions of a replicated bucket with its target, one page of both listings at a time. It changes nothing
// and keeps no state, so any node can do it. The arguments outlive the task.
#pragma once

#include <string>
#include <vector>

#include "client/s3/client.h"
#include "common/crypto/opaque_ids.h"
#include "maintenance/replication/overview.h"

namespace gabion::remotes {
class Remotes;
}

namespace gabion::replication {

struct ComparedPage {
  ComparedPage() = default;
  std::uint64_t listed = 0;               // entries of the longer listing
  std::vector<std::string> missing;       // keys whose current version the target had, and has lost
  bool lacks_own = false;                 // one of those versions was written there
  std::vector<std::string> undone;        // keys whose current version there is a change that a restore has undone here
  std::vector<std::string> newer;         // or a write that a recovery has lost here
  std::vector<std::string> undone_there;  // keys whose current version here is a change that a restore of the target has undone
  std::string next;                       // `after` of the next page; empty: there is none
  std::string refusal;                    // why the target cannot be listed
};

task<Result<ComparedPage>> compare_page(Context ctx, metadata::Metadata& metadata, remotes::Remotes& remotes,
                                        const OpaqueIds& ids, const Standing& standing, std::string after);

// Takes the audit one page further, or looks at its page again.
task<Result<Audit>> audit_page(Context ctx, metadata::Metadata& metadata, s3client::Client& client, const OpaqueIds& ids,
                               const metadata::Bucket& bucket, const Route& route, Audit audit);

}  // namespace gabion::replication
