// Denials keeps a restore in place from taking data out from under a Deny, by an earlier path or by earlier tags. It knows the
// policies of the bucket and of its tenant's users and roles. Thread-safe after load(); its arguments outlive it.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "gateway/objects/deny_rules.h"
#include "maintenance/backup/restore/pass.h"

namespace gabion::backup::restore {

class Denials {
 public:
  Denials(const Services& services, const metadata::Bucket& target) : services_(services), target_(target) {}

  // Returns a failure for each file or folder that must stay where it is.
  task<Result<Yield>> load(Tracker& tracker, const Source& source);
  // Whether the restore must leave this path alone: it is at or below the earlier or the present path of such a node.
  bool freezes(std::string_view path) const;
  // Gives `saved` the present values of the tags that a policy with a Deny depends on.
  void keep_tags(const metadata::Version& live, metadata::Version& saved) const;

 private:
  struct Displaced {
    std::string then, now;
    bool is_live = false;
  };

  task<Result<void>> read_policies();
  // The paths by node.
  task<Result<std::map<std::string, std::string>>> read_trash() const;
  void freeze(const Displaced& node);
  bool depends_on_frozen(const Displaced& node) const;

  const Services& services_;
  const metadata::Bucket& target_;
  gateway::objects::DenyRules rules_;
  std::set<std::string, std::less<>> frozen_;
};

}  // namespace gabion::backup::restore
