#include "server/local/kept_membership.h"

#include <algorithm>

namespace gabion::serve {

KeptMembership::KeptMembership(Clock& clock, Executor writes, const NodeKey& key, Disks disks)
    : Periodic(clock, {"membership",
                       "cannot save the cluster state on any drive",
                       std::chrono::minutes(1),
                       {},
                       Duration::zero(),
                       log::Level::error}),
      writes_(std::move(writes)),
      key_(key),
      disks_(std::move(disks)) {}

std::vector<NodeId> KeptMembership::other_nodes() const {
  std::vector<NodeId> others;
  for (const metadata::NodeInfo& node : record_.state().nodes()) {
    if (!node.out() && !node.fenced() && node.id() != record_.node()) others.push_back(NodeId{node.id()});
  }
  return others;
}

bool KeptMembership::follow(const metadata::Metadata::VersionedClusterState& current) {
  if (current.version <= record_.version()) return false;
  known_state_.set(current);
  const auto was_removed = [&](const std::string& path) {
    const auto is_at = [&](const metadata::DriveInfo& drive) { return drive.node() == record_.node() && drive.path() == path; };
    return std::ranges::any_of(record_.state().drives(), is_at) && std::ranges::none_of(current.state.drives(), is_at);
  };
  auto& added = *record_.mutable_added_drives();
  added.erase(std::remove_if(added.begin(), added.end(), was_removed), added.end());
  *record_.mutable_state() = current.state;
  record_.set_version(current.version);
  save_soon();
  return true;
}

void KeptMembership::save_soon() {
  is_changed_ = true;
  wake();
}

task<Result<void>> KeptMembership::save() {
  auto write = [disks = disks_(), key = key_, record = record_] { return write_membership(disks, key, record); };
  co_return co_await offload(writes_, std::move(write));
}

task<Result<void>> KeptMembership::step(Context) {
  if (!std::exchange(is_changed_, false)) co_return Result<void>();
  const Result<void> saved = co_await save();
  is_changed_ = is_changed_ || !saved;
  co_return saved;
}

task<void> KeptMembership::stop() {
  co_await Periodic::stop();
  note_outcome(co_await save());
}

}  // namespace gabion::serve
