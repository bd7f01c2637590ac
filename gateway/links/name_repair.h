// NameRepair renames the files that visitors have stored under a name that steers sync clients, which earlier releases allowed.
// After each start of a gateway, it reads the folders of the upload links once, as their creators. The service must outlive it.
#pragma once

#include "common/periodic.h"
#include "gateway/links/service.h"
#include "gateway/links/store.h"

namespace gabion::gateway::links {

class NameRepair final : public Periodic {
 public:
  NameRepair(const Service& service, Clock& clock);

 private:
  task<Result<void>> step(Context ctx) override;
  // Fails only by a fault of the server.
  task<Result<void>> repair_link(Context ctx, const IndexEntry& entry);

  const Service& service_;
  Clock& clock_;
  std::string done_until_;  // the name of the last index entry that is done
  bool is_done_ = false;
};

}  // namespace gabion::gateway::links
