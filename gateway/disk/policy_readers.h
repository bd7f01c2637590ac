// PolicyReaders tells whom the bucket policy of a disk lets read or change a file, by asking as each principal that it names. It
// belongs to one request, which must outlive it.
#pragma once

#include <string>
#include <vector>

#include "gateway/links/creator.h"

namespace gabion::gateway::disk {

class PolicyReaders {
 public:
  PolicyReaders(const objects::Layer& layer, const objects::Call& call);

  // Those but the caller whom some statement lets read or change something. nullptr is an anonymous caller.
  const std::vector<iam::IdentityPtr>& candidates() const { return candidates_; }
  // By policies alone, from the caller's address. `path` is as the caller sees it. Any name stands for the files of a folder.
  bool admits(iam::IdentityPtr who, const std::string& path, const metadata::Version& version);

 private:
  const objects::Layer& layer_;
  const objects::Call& call_;
  links::TrialVisit trial_;
  std::vector<iam::IdentityPtr> candidates_;
};

}  // namespace gabion::gateway::disk
