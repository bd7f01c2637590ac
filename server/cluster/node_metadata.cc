#include "server/cluster/node_metadata.h"

#include <algorithm>
#include <iterator>

#include "metadata/state/bound_rows.h"
#include "server/config/descriptors.h"
#include "server/config/machine.h"
#include "server/config/pool_sizes.h"

#include "common/async.h"
#include "metadata/cluster/layout.h"
#include "metadata/cluster/members.h"
#include "metadata/cluster/merges.h"

namespace gabion::serve {
namespace {

constexpr Duration kHandOver = std::chrono::seconds(2);

// The metadata log knows drives by their IDs only.
Error with_drive_paths(const Error& error, const LocalDrives& drives) {
  std::string text = error.message;
  for (const auto& drive : drives.all()) {
    const std::string id = drive->id().to_hex();
    if (const auto at = text.find(id); at != std::string::npos) text.insert(at + id.size(), " (" + drive->open.path + ")");
  }
  return error.with_message(std::move(text));
}

}  // namespace

NodeMetadata::NodeMetadata(Options options)
    : options_(options),
      block_cache_(metadata::make_block_cache(options.config.metadata_cache_bytes, growing_cache_max(options.config))),
      appliers_("apply", pool_sizes(options.config).appliers), transport_(options.port) {
  metadata::StateFetcher::Options fetch;
  fetch.peers = &options_.port;
  fetch.background = checkpoint_.executor();
  fetch.clock = &options_.clock;
  fetch.cancelled = [this] { return stopping_.load(); };
  fetcher_ = std::make_unique<metadata::StateFetcher>(std::move(fetch));
  metadata::StateSource::Options source;
  source.pin = [this](metadata::GroupId group) { return pin(group); };
  source.executor = options_.background;
  source.background = options_.readers;
  source.clock = &options_.clock;
  source.rng = &options_.rng;
  source_ = std::make_unique<metadata::StateSource>(std::move(source));
  metrics_.add_to(options_.registry);
  options_.registry.add("gabion_metadata_foreign_rows_total", "Metadata reads that returned the row of another key.", "",
                        metadata::foreign_rows());
}

NodeMetadata::~NodeMetadata() = default;

metadata::MetadataDrive NodeMetadata::describe(LocalDrive& drive, NodeId self) {
  metadata::MetadataDrive out(drive.id(), &drive.files, drive.open.path, drive.log->executor(),
                              {&drive.calls, drive.readers.get_executor(), drive.asking->executor(), &drive.files});
  out.name = metadata::cluster::drive_name(self, drive.open.path);
  return out;
}

Result<void> NodeMetadata::open_member(NodeId self, const ClusterId& cluster, Start start) {
  metadata::LocalMetadataOptions options;
  for (const auto& drive : options_.drives.all()) {
    if (drive->open.identity.metadata && !drive->open.is_late) options.drives.push_back(describe(*drive, self));
  }
  if (options.drives.empty()) return Error(Errc::unavailable, "none of the metadata drives is present");
  options.self = self;
  options.cluster = cluster;
  options.left_behind = options_.left_behind;
  options.founders.clear();
  if (start != Start::join) options.founders.push_back({self, metadata::raft::MemberRole::voter});
  options.transport = &transport_;
  options.fetch = fetcher_.get();
  options.commit = commit_.executor();
  options.appliers = appliers_.executors();
  options.readers = options_.readers;
  options.background = checkpoint_.executor();
  options.clock = &options_.clock;
  options.rng = &options_.rng;
  options.metrics = &metrics_;
  options.exists = [this](metadata::GroupId group) {
    const std::shared_lock lock(mutex_);
    return exist_.contains(group);
  };
  options.start_of = [this](metadata::GroupId group) { return std::string(range_of(group).start()); };
  options.placement_of = [this](metadata::GroupId group) { return range_of(group); };
  options.is_confirmed_by = options_.is_confirmed_by;
  options.allow_new = start != Start::restart;
  options.rocks.key = options_.key;
  options.rocks.block_cache = block_cache_;
  options.rocks.write_buffer_bytes = options_.config.metadata_write_buffer_bytes;
  options.entry_memory_bytes = options_.config.raft_entry_bytes;
  options.rocks.table_bytes = options_.config.metadata_table_bytes;
  options.rocks.open_files = static_cast<int>(options_.config.metadata_open_files);
  options.rocks.table_descriptors = descriptor_budget(options_.config).metadata_files;
  auto opened = block_on(options_.background, metadata::LocalMetadata::open(std::move(options)));
  if (!opened) return with_drive_paths(opened.error(), options_.drives);
  member_ = *std::move(opened);
  transport_.set_receiver([member = member_.get()](NodeId from, metadata::GroupId group, std::string message) {
    member->receive(from, group, std::move(message));
  });
  options_.port.router().add({rpc::Method::raft_message}, transport_);
  return {};
}

void NodeMetadata::open_router(NodeId self) {
  self_ = self;
  root_ = make_way(metadata::kRootGroup);
  metadata::RoutedMetadataOptions options;
  options.group = [this](metadata::GroupId id) -> metadata::ClusterMetadata& { return group(id); };
  options.clock = &options_.clock;
  options.rng = &options_.rng;
  routed_ = std::make_unique<metadata::RoutedMetadata>(std::move(options));
  if (member_) answer_others();
}

void NodeMetadata::answer_others() {
  service_ = std::make_unique<metadata::MetadataService>(
      [member = member_.get()](metadata::GroupId id) { return member->find(id); },
      [member = member_.get()](metadata::GroupId id) {
        const metadata::LocalGroup* const here = member->find(id);
        return here == nullptr ? NodeId{} : here->leader();
      });
  options_.port.router().add({rpc::Method::metadata_commit, rpc::Method::metadata_read}, *service_);
  options_.port.router().add({rpc::Method::snapshot_open, rpc::Method::snapshot_read}, *source_);
}

std::unique_ptr<metadata::ClusterMetadata> NodeMetadata::make_way(metadata::GroupId id) {
  metadata::ClusterMetadataOptions options;
  options.group = id;
  options.self = self_;
  if (member_) {
    metadata::LocalGroup& local = member_->member(id);
    options.local = &local;
    options.local_leader = [&local] { return local.leader(); };
    options.local_term = [&local] { return local.witness_term(); };
  }
  options.stopping = [this] { return stopping_.load(); };
  options.peers = &options_.port;
  options.clock = &options_.clock;
  options.rng = &options_.rng;
  return std::make_unique<metadata::ClusterMetadata>(std::move(options));
}

metadata::ClusterMetadata& NodeMetadata::group(metadata::GroupId id) {
  if (id == metadata::kRootGroup) return *root_;
  {
    const std::shared_lock lock(mutex_);
    if (const auto known = ways_.find(id); known != ways_.end()) return *known->second;
  }
  const std::unique_lock lock(mutex_);
  auto& way = ways_[id];
  if (!way) {
    way = make_way(id);
    way->set_members(nodes_to_ask(id));
  }
  return *way;
}

void NodeMetadata::follow(const metadata::Metadata::VersionedClusterState& current) {
  std::vector<NodeId> members;
  for (const metadata::NodeInfo& node : current.state.nodes()) {
    if (node.metadata() && !node.out()) members.push_back(NodeId{node.id()});
  }
  routed_->follow(current);
  root_->set_members(members);
  {
    const std::unique_lock lock(mutex_);
    for (const metadata::RangeInfo& range : current.state.ranges()) {
      exist_[range.group()] = range;
      for (const metadata::GroupId absorbed : range.absorbed()) exist_[absorbed] = metadata::cluster::ended_placement();
    }
    for (const metadata::PendingSplit& split : current.state.splits()) {
      metadata::RangeInfo& child = exist_[split.child()];
      child.set_start(split.at());
      *child.mutable_members() = exist_[split.parent()].members();
    }
    members_ = std::move(members);
    for (const auto& [id, way] : ways_) way->set_members(nodes_to_ask(id));
  }
  if (member_) member_->follow_placement();
}

metadata::RangeInfo NodeMetadata::range_of(metadata::GroupId id) const {
  const std::shared_lock lock(mutex_);
  const auto found = exist_.find(id);
  return found != exist_.end() ? found->second : metadata::RangeInfo();
}

// Until a group has settled on its wanted members, any other node may still lead it.
std::vector<NodeId> NodeMetadata::nodes_to_ask(metadata::GroupId id) const {
  const auto range = exist_.find(id);
  if (range == exist_.end() || range->second.settled_index() == metadata::raft::kGroupEnded) return members_;
  const std::vector<NodeId> wanted = metadata::cluster::wanted_members(range->second);
  std::vector<NodeId> nodes = wanted;
  if (range->second.settled_index() != 0) return nodes;
  std::ranges::copy_if(members_, std::back_inserter(nodes), [&](NodeId node) { return std::ranges::count(wanted, node) == 0; });
  return nodes;
}

std::vector<NodeId> NodeMetadata::members() const {
  const std::shared_lock lock(mutex_);
  return members_;
}

std::vector<metadata::raft::RaftGroup*> NodeMetadata::groups() const {
  std::vector<metadata::raft::RaftGroup*> all;
  if (!member_) return all;
  for (const metadata::LocalGroup* const group : member_->groups()) all.push_back(&group->raft());
  return all;
}

task<Result<metadata::PinnedState>> NodeMetadata::pin(metadata::GroupId group) {
  if (!member_) co_return Error(Errc::not_found, "this node has no state for the group");
  co_return co_await member_->pin(group);
}

task<void> NodeMetadata::hand_over() {
  if (member_) co_await member_->hand_over(kHandOver);
}

task<void> NodeMetadata::stop() {
  begin_stop();
  co_await source_->stop();
  if (member_) co_await member_->stop();
}

}  // namespace gabion::serve
