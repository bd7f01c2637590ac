// A model of metadata in many groups, as far as orphans depend on it: manifests that are held by keys and loans, what waits to be
// erased, the oldest ring that a group still takes blocks of, and the cluster's state. Changes happen at once, when they are
// called; everything that is asked through the interface takes its time, and a group may be out of reach. One thread.
#pragma once

#include <map>
#include <set>
#include <string>

#include "common/disk/drive_full.h"
#include "tests/support/fakes/bare_metadata.h"
#include "tests/support/sim/sim.h"

namespace gabion::test {

class ModelMetadata final : public BareMetadata {
 public:
  using Manifest = metadata::Manifest;
  using ManifestId = metadata::ManifestId;
  using GroupId = metadata::GroupId;
  struct Held {
    Manifest manifest;
    std::set<std::string> holders;
  };
  struct Group {
    std::uint64_t oldest_ring = 0;
    std::map<ManifestId, Held> manifests;
    std::map<ManifestId, metadata::Doomed> doomed;
    TimePoint out_of_reach = TimePoint::min();  // until then
    TimePoint full = TimePoint::min();          // likewise
    std::optional<std::uint64_t> index_epoch;   // absent: the block index is incomplete
    std::set<ManifestId> unindexed;             // whose rows the index has lost
  };

  explicit ModelMetadata(sim::SimWorld& world) : world_(world) { groups_[metadata::kRootGroup]; }

  bool is_always_full = false;  // no group can write its index, so every walk scans the manifests and the queue

  std::map<GroupId, Group>& all() { return groups_; }
  VersionedClusterState& state() { return state_; }
  std::uint64_t state_epoch() const { return state_.state.ring_epoch(); }
  ManifestId fresh_id(GroupId group) { return metadata::manifest_id(group, ++last_index_); }

  // False: refused, as blocks placed by a ring that was dropped are.
  bool put(GroupId group, ManifestId id, const Manifest& manifest, const std::string& key) {
    Group& to = groups_.at(group);
    if (manifest.ring_epoch() < to.oldest_ring) return false;
    to.manifests[id] = {manifest, {key}};
    return true;
  }
  // False: it is not there any more.
  bool hold(GroupId group, ManifestId id, const std::string& holder) {
    const auto found = groups_.at(group).manifests.find(id);
    if (found == groups_.at(group).manifests.end()) return false;
    found->second.holders.insert(holder);
    return true;
  }
  void adopt(GroupId group, ManifestId id, const Manifest& manifest, const std::string& key) {
    Held& held = groups_.at(group).manifests[id];
    held.manifest = manifest;
    held.holders.insert(key);
  }
  void drop(GroupId group, ManifestId id, const std::string& holder) {
    Group& from = groups_.at(group);
    const auto found = from.manifests.find(id);
    if (found == from.manifests.end() || found->second.holders.erase(holder) == 0 || !found->second.holders.empty()) return;
    metadata::Doomed& entry = from.doomed[id];
    entry.Clear();
    entry.set_manifest(id);
    entry.set_doomed_us(world_.clock().wall());
    *entry.mutable_blocks() = found->second.manifest.blocks();
    from.manifests.erase(found);
  }
  // The new group is a clone.
  GroupId split(GroupId parent) {
    const GroupId child = groups_.rbegin()->first + 1;
    groups_[child] = Group(groups_.at(parent));
    return child;
  }

  // --- Metadata ---
  task<Result<std::vector<GroupId>>> groups(Context) override {
    co_await pass_time();
    std::vector<GroupId> out;
    for (const auto& [id, group] : groups_) out.push_back(id);
    co_await pass_time();
    co_return out;
  }
  task<Result<std::vector<ListedManifest>>> manifests(Context, GroupId group, ManifestId after, std::size_t) override {
    co_await pass_time();
    CO_CHECK(reach(group));
    std::vector<ListedManifest> out;
    const auto& all = groups_.at(group).manifests;
    for (auto it = all.upper_bound(after); it != all.end() && out.size() < kPage; ++it) {
      out.push_back({it->first, it->second.manifest});
    }
    co_await pass_time();
    co_return out;
  }
  task<Result<std::vector<metadata::Doomed>>> doomed(Context, GroupId group, ManifestId after, std::size_t) override {
    co_await pass_time();
    CO_CHECK(reach(group));
    std::vector<metadata::Doomed> out;
    const auto& all = groups_.at(group).doomed;
    for (auto it = all.upper_bound(after); it != all.end() && out.size() < kPage; ++it) out.push_back(it->second);
    co_await pass_time();
    co_return out;
  }
  task<Result<metadata::CommandResult>> commit(Context, metadata::Command command) override {
    if (!command.has_index_blocks()) co_return not_faked();
    co_await pass_time();
    CO_CHECK(reach(command.group()));
    Group& group = groups_.at(command.group());
    if (is_always_full || world_.clock().now() < group.full) co_return drive_full("a metadata drive");
    if (group.index_epoch < command.index_blocks().epoch() && world_.rng().below(4) == 0) {
      group.index_epoch = command.index_blocks().epoch();
      group.unindexed.clear();
    }
    metadata::CommandResult result;
    result.set_more(group.index_epoch < command.index_blocks().epoch());
    co_return result;
  }
  task<Result<metadata::BlockPage>> blocks(Context, GroupId id, metadata::BlockRequest request) override {
    co_await pass_time();
    CO_CHECK(reach(id));
    metadata::BlockPage page;
    page.set_usable(groups_.at(id).index_epoch >= request.epoch());
    if (!page.usable()) co_return page;
    for (const std::string& block : indexed_blocks(groups_.at(id), request)) {
      if (page.ids_size() == kPage) {
        page.set_next(block);
        break;
      }
      page.add_ids(block);
    }
    co_return page;
  }
  task<Result<VersionedClusterState>> cluster_state(Context) override {
    co_await pass_time();
    auto out = state_;
    co_await pass_time();
    co_return out;
  }

  std::set<std::string> live_blocks() const {
    std::set<std::string> out;
    for (const auto& [id, group] : groups_) {
      for (const auto& [manifest, held] : group.manifests) {
        for (const metadata::Block& block : held.manifest.blocks()) out.insert(block.id());
      }
    }
    return out;
  }
  task<void> pass_time() { return world_.clock().sleep(Duration(world_.rng().below(kSlowness))); }

 private:
  static constexpr std::size_t kPage = 8;
  static constexpr std::uint64_t kSlowness = 150'000'000;

  static std::set<std::string> indexed_blocks(const Group& group, const metadata::BlockRequest& request) {
    std::set<std::string> out;
    const auto add = [&](ManifestId id, const auto& blocks) {
      for (const metadata::Block& block : blocks) {
        if (group.unindexed.contains(id) || block.id() < request.from()) continue;
        const std::uint64_t prefix = load_be64(block.id().data());
        for (int i = 0; i < request.ranges_size(); i += 2) {
          if (request.ranges(i) <= prefix && prefix <= request.ranges(i + 1)) out.insert(block.id());
        }
      }
    };
    for (const auto& [id, held] : group.manifests) add(id, held.manifest.blocks());
    for (const auto& [id, entry] : group.doomed) add(id, entry.blocks());
    return out;
  }
  Result<void> reach(GroupId group) const {
    if (world_.clock().now() < groups_.at(group).out_of_reach) return Error(Errc::unavailable, "the group does not answer");
    return {};
  }

  sim::SimWorld& world_;
  std::map<GroupId, Group> groups_;
  VersionedClusterState state_;
  std::uint64_t last_index_ = 0;
};

}  // namespace gabion::test
