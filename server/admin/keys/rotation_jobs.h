// Puts the rotations of the master key and of the cluster CA into the list of jobs, and the scheduled deletion of a tenant's
// key into the health. It serves no path.
#pragma once

#include <fmt/format.h>

#include <functional>
#include <string>
#include <utility>

#include "common/text.h"
#include "gateway/data/keys/keys.h"
#include "server/admin/admin_part.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

class RotationJobs final : public AdminPart {
 public:
  // `master_key_step` is empty while the master key is not being rotated.
  RotationJobs(const gateway::data::KeyStore& keys, std::function<std::string()> master_key_step)
      : keys_(keys), master_key_step_(std::move(master_key_step)) {}

  task<Result<void>> report(Context, ClusterView& view) override {
    if (const std::string step = master_key_step_(); !step.empty()) {
      view.service_jobs.push_back({"rotation", "master-key", "running", "step " + step, "gabion admin cluster master-key"});
    }
    if (view.authority.changing) {
      view.service_jobs.push_back({"rotation", "authority", "running", "the cluster CA", "gabion admin cluster status"});
    }
    const auto known = keys_.known();
    for (const auto& [id, key] : known->keys) {
      const std::string& tenant = key->record.tenant();
      if (key->record.state() != gateway::data::KEY_PENDING_DELETION || name_of(key->record) != tenant) continue;
      view.reported.push_back(
          {Health::warn, "TENANT_KEY_ENDING",
           fmt::format("the data of the tenant {} is unreadable, and its key will be destroyed at {}", tenant,
                       iso_date(key->record.delete_at_us())),
           fmt::format("to keep the data: gabion admin kms cancel-deletion {0}, then gabion admin kms enable {0}", tenant)});
    }
    co_return Result<void>();
  }

 private:
  const gateway::data::KeyStore& keys_;
  std::function<std::string()> master_key_step_;
};

}  // namespace gabion::serve
