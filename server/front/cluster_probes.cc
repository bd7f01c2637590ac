#include "server/front/cluster_probes.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/data/placement.h"
#include "server/admin/admin_api.h"
#include "server/admin/json_texts.h"
#include "server/admin/paths.h"
#include "server/storage/storage.h"

namespace gabion::serve {
namespace {

using DriveMap = gateway::data::Placement::View;

constexpr Duration kQuorumCheckTimeout = std::chrono::seconds(3), kStopCheckTimeout = std::chrono::seconds(10);
constexpr Duration kStopCheckInterval = std::chrono::seconds(1), kStopCheckPoll = std::chrono::milliseconds(100);

bool has_read_quorum(const DriveMap& view, erasure::Profile profile) {
  if (view.up_count() == view.drives.size()) return true;
  for (std::uint32_t partition = 0; partition < view.ring->partitions(); ++partition) {
    const auto row = view.ring->row(partition, profile.total());
    const auto down = std::ranges::count_if(row, [&view](std::size_t drive) { return !view.up(drive); });
    if (static_cast<unsigned>(down) > profile.parity) return false;
  }
  return true;
}

bool has_write_quorum(const DriveMap& view, erasure::Profile profile) {
  std::vector<std::optional<std::size_t>> usable;
  for (std::size_t drive = 0; drive < view.drives.size(); ++drive) {
    if (view.takes_shards(drive)) usable.emplace_back(drive);
  }
  const gateway::data::BlockLayout layout(profile, 1, false);
  return usable.size() >= gateway::data::Targets::drives_needed(layout, view.drives.size()) && view.spread(usable);
}

}  // namespace

task<bool> ClusterProbes::passes(gateway::http::Probe probe) {
  if (probe == gateway::http::Probe::ready && !storage_.succeeds_node()) co_return true;
  if (probe == gateway::http::Probe::ready || probe == gateway::http::Probe::settled) co_return co_await has_settled();
  if (probe == gateway::http::Probe::maintenance) co_return co_await may_stop();
  const auto view = storage_.blocks().core().deps.placement.view();
  if (!has_read_quorum(*view, storage_.profile())) co_return false;
  if (probe == gateway::http::Probe::writes && !has_write_quorum(*view, storage_.profile())) co_return false;
  // A node that is no voter does not notice by itself that the leader has gone.
  const Context ctx{.deadline = clock_.now() + kQuorumCheckTimeout};
  const auto state = co_await storage_.metadata().cluster_state(lagging(ctx));
  co_return state.has_value();
}

// Only a check that begins after the call counts: the caller may just have stopped another node.
task<bool> ClusterProbes::may_stop() {
  for (std::uint64_t wanted = 0;;) {
    {
      const std::lock_guard lock(mutex_);
      if (wanted == 0) wanted = checks_begun_ + 1;
      if (checks_ended_ >= wanted) co_return may_stop_;
      if (checks_ended_ == checks_begun_ && clock_.now() >= next_check_) {
        ++checks_begun_;
        next_check_ = clock_.now() + kStopCheckInterval;
        break;
      }
    }
    co_await clock_.sleep(kStopCheckPoll);
  }
  const bool is_safe = co_await ask_leader(to_string(storage_.self()));
  const std::lock_guard lock(mutex_);
  ++checks_ended_;
  may_stop_ = is_safe;
  co_return is_safe;
}

// Once since the start, the cluster could have lost any node, or waiting could not have helped. The leader does not wait, so that
// some node always serves.
task<bool> ClusterProbes::has_settled() {
  if (storage_.leads()) has_settled_ = true;
  {
    const std::lock_guard lock(mutex_);
    if (has_settled_ || clock_.now() < next_settled_check_) co_return has_settled_;
    next_settled_check_ = clock_.now() + kStopCheckInterval;
  }
  AdminRequest request;
  request.method = "GET";
  request.path = fmt::format("{}cluster", kAdminPrefix);
  const Context ctx{.deadline = clock_.now() + kQuorumCheckTimeout};
  const auto status = answered_body(co_await storage_.admin_api().answer(ctx, std::move(request)));
  if (!status) co_return false;
  const auto in_status = [&](std::string_view name) { return status->contains(name) ? status->at(name) : boost::json::value(); };
  const auto count = [&](std::string_view name) {
    const auto number = unsigned_in(*status, name, 0);
    return number ? *number : 0;
  };
  const boost::json::value redundancy = in_status("redundancy");
  // The cluster does without what it has marked out.
  const std::uint64_t nodes = count("nodes") - count("awaitedNodes"), drives = count("drives") - count("awaitedDrives");
  if (nodes == 1 || nodes == 2) has_settled_ = true;
  if (has_settled_ || !redundancy.is_object() || redundancy.at("known") != true) co_return has_settled_;
  if (redundancy.at("survivesNodes") == 0) {
    // A storage class may not survive the loss of a node at all. A predecessor still counts as up for some seconds.
    const bool is_whole = count("nodesUp") == nodes && count("drivesUp") == drives && count("repairWaitingBlocks") == 0;
    if (is_whole && !storage_.succeeds_node()) has_settled_ = true;
  } else if (co_await ask_leader(text_or_none(*status, "leader"))) {  // unlike the status, this waits for heartbeats
    has_settled_ = true;
  }
  co_return has_settled_;
}

task<bool> ClusterProbes::ask_leader(std::string node) {
  AdminRequest request;
  request.method = "POST";
  request.path = fmt::format("{}nodes/ok-to-stop", kAdminPrefix);
  request.body = fmt::format(R"({{"nodes":["{}"]}})", node);
  const Context ctx{.deadline = clock_.now() + kStopCheckTimeout};
  const AdminAnswer answer = co_await storage_.admin_api().answer(ctx, std::move(request));
  const auto body = answered_body(answer);
  co_return body && body->contains("ok") && body->at("ok") == true;
}

}  // namespace gabion::serve
