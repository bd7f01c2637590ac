#include "server/admin/health/job_waits.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <span>

#include "maintenance/blocks/coding.h"
#include "metadata/cluster/fence.h"
#include "metadata/cluster/jobs.h"
#include "server/admin/abridged_list.h"

namespace gabion::serve {
namespace {

// The causes of one job's wait.
class JobWaits {
 public:
  JobWaits(const metadata::ClusterState& state, const std::vector<NodeReport>& reports, const ClusterView& view)
      : state_(state), reports_(reports), view_(view) {}

  std::string explain(const metadata::Job& job, const JobView& seen) {
    const bool has_counted_all = seen.blocks_done >= seen.blocks_total;
    if (seen.kind == JobKind::rebalance) {
      if (waits_for_drives(job)) add_absent();
      if (has_counted_all) add_uploads(job);
    } else if (seen.kind == JobKind::scrub) {
      if (metadata::cluster::all_finished(job)) add_metadata_checks();
      add_absent_workers(seen);
    } else if (add_earlier_work(job)) {
      return causes_.front();
    } else if (seen.kind == JobKind::reencode && seen.failed_blocks != 0) {
      add_absent();
    }
    if (seen.kind == JobKind::scrub || seen.kind == JobKind::orphans) {
      add("the index rebuild of {}", drives([](const DriveView& drive) { return drive.rebuilding_index; }));
    }
    std::vector<std::string> full = drives_without_room(view_, seen);
    if (full.empty() && seen.kind == JobKind::rebalance) {
      full = drives([](const DriveView& drive) { return drive.up && drive.full && drive.places != 0; });
    }
    add("room on {}", full);
    std::vector<std::string> groups;
    for (const RaftGroupView& group : view_.groups) {
      if (group.lost) groups.push_back(std::to_string(group.group));
    }
    add("a leader of metadata group {}", groups);
    return fmt::format("{}", fmt::join(causes_, "; "));
  }

 private:
  void add(fmt::format_string<std::string> text, std::span<const std::string> names) {
    constexpr std::size_t kNamedMax = 8;
    if (!names.empty()) causes_.push_back(fmt::format(text, abridged_list(names, kNamedMax)));
  }

  template <class Predicate>
  std::vector<std::string> nodes(Predicate matches) const {
    std::vector<std::string> names;
    for (const NodeView& node : view_.nodes) {
      if (matches(node)) names.push_back(to_string(node.id));
    }
    return names;
  }

  template <class Predicate>
  std::vector<std::string> drives(Predicate matches) const {
    std::vector<std::string> names;
    for (const DriveView& drive : view_.drives) {
      if (!drive.out && !drive.metadata_only && matches(drive)) names.push_back(drive.name);
    }
    return names;
  }

  bool waits_for_drives(const metadata::Job& job) const {
    const auto waits = [&](const JobReport& report) { return report.job == job.id() && report.waits_for_drives; };
    return std::ranges::any_of(reports_,
                               [&](const NodeReport& node) { return node.up && std::ranges::any_of(node.jobs, waits); });
  }

  // A node that is out is needed only for blocks that cannot be read without it, so those that are down are named first.
  void add_absent() {
    const auto is_node_up = [&](NodeId id) {
      return std::ranges::any_of(view_.nodes, [id](const NodeView& node) { return node.id == id && node.up; });
    };
    std::vector<std::string> down = nodes([](const NodeView& node) { return node.chunkserver && !node.up && !node.out; });
    for (std::string& name : drives([&](const DriveView& drive) { return !drive.up && is_node_up(drive.node); })) {
      down.push_back(std::move(name));
    }
    add("{} (down)", down);
    add("the broken links of {}", nodes([](const NodeView& node) { return !node.out && !node.cut_from.empty(); }));
    if (down.empty()) add("{} (marked out)", nodes([](const NodeView& node) { return node.chunkserver && node.awaited; }));
  }

  // Only the node itself can scrub its drives.
  void add_absent_workers(const JobView& seen) {
    add("{} (down)", nodes([&](const NodeView& node) {
          const auto worker = std::ranges::find(seen.workers, node.id, &WorkerView::node);
          return !node.up && worker != seen.workers.end() && !worker->finished;
        }));
  }

  void add_uploads(const metadata::Job& job) {
    std::vector<std::string> names;
    for (const NodeReport& node : reports_) {
      if (node.up && node.oldest_write_ring != 0 && node.oldest_write_ring < job.epoch()) names.push_back(to_string(node.node));
    }
    add("earlier uploads through {}", names);
  }

  void add_metadata_checks() {
    add("the check of the metadata on {} (down)",
        nodes([](const NodeView& node) { return node.metadata && !node.up && !node.out; }));
  }

  // Of a re-encoding or an orphan scan. True if it cannot begin.
  bool add_earlier_work(const metadata::Job& job) {
    const bool protects = job.kind() == metadata::JOB_REENCODE && job.id() != state_.narrowing().job();
    const bool is_fenced = job.epoch() == 0 ? state_.previous_rings().empty() : metadata::cluster::fence_stands(state_, job);
    if (!protects && is_fenced) return false;
    const auto moving = std::ranges::find_if(state_.jobs(), [](const metadata::Job& other) {
      return other.kind() == metadata::JOB_REBALANCE && metadata::cluster::active(other);
    });
    if (moving != state_.jobs().end()) {
      causes_.push_back(fmt::format("the rebalance J-{}", moving->id()));
    } else if (!protects) {
      add_uploads(job);
      if (causes_.empty() && is_rebalance_unfinished()) causes_.emplace_back("a complete rebalance: gabion admin ring rebalance");
    }
    return !causes_.empty();
  }

  bool is_rebalance_unfinished() const {
    const auto last = std::ranges::find(view_.jobs.rbegin(), view_.jobs.rend(), JobKind::rebalance, &JobView::kind);
    return last != view_.jobs.rend() && (last->state == JobState::cancelled || last->failed_blocks != 0);
  }

  const metadata::ClusterState& state_;
  const std::vector<NodeReport>& reports_;
  const ClusterView& view_;
  std::vector<std::string> causes_;
};

}  // namespace

void explain_waiting_jobs(const metadata::ClusterState& state, const std::vector<NodeReport>& reports, ClusterView& view) {
  for (JobView& seen : view.jobs) {
    const auto job = std::ranges::find(state.jobs(), seen.id, &metadata::Job::id);
    if (seen.state != JobState::running || job == state.jobs().end()) continue;
    seen.waiting_for = JobWaits(state, reports, view).explain(*job, seen);
    if (!seen.waiting_for.empty()) seen.seconds_left.reset();
  }
}

std::vector<std::string> drives_without_room(const ClusterView& view, const JobView& job) {
  constexpr std::uint64_t kLargestShard = 4 * MiB;
  std::vector<std::string> names;
  const bool rebuilds = std::ranges::any_of(view.drives, [](const DriveView& drive) { return drive.out && !drive.replaced; });
  const bool adds_data = job.kind == JobKind::reencode || (job.kind == JobKind::rebalance && rebuilds);
  if (!adds_data || job.state != JobState::running) return names;
  for (const DriveView& drive : view.drives) {
    if (!drive.up || drive.out || drive.draining || drive.metadata_only || !drive.known()) continue;
    if (drive.available < gateway::data::room_for_uploads(drive.capacity) + kLargestShard) names.push_back(drive.name);
  }
  return names;
}

}  // namespace gabion::serve
