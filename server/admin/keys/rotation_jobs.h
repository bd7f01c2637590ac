// Puts the rotations of the master key and of the cluster CA into the list of jobs. It serves no path.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "server/admin/admin_part.h"
#include "server/admin/cluster_view.h"

namespace gabion::serve {

class RotationJobs final : public AdminPart {
 public:
  // `master_key_step` is empty while the master key is not being rotated.
  explicit RotationJobs(std::function<std::string()> master_key_step) : master_key_step_(std::move(master_key_step)) {}

  bool serves(std::string_view) const override { return false; }
  task<Result<boost::json::object>> answer(Context, std::string, std::string path, boost::json::object) override {
    co_return Error(Errc::not_found, "there is no route " + path);
  }
  task<Result<void>> report(Context, ClusterView& view) override {
    if (const std::string step = master_key_step_(); !step.empty()) {
      view.service_jobs.push_back({"rotation", "master-key", "running", "step " + step, "gabion admin cluster master-key"});
    }
    if (view.authority.changing) {
      view.service_jobs.push_back({"rotation", "authority", "running", "the cluster CA", "gabion admin cluster status"});
    }
    co_return Result<void>();
  }

 private:
  std::function<std::string()> master_key_step_;
};

}  // namespace gabion::serve
