#include "metadata/local/local_metadata.h"

#include <algorithm>
#include <bit>

#include "common/check.h"
#include "common/log.h"
#include "metadata/state/keys.h"
#include "metadata/store/rocks_state.h"

namespace gabion::metadata {
namespace {

// A member that is about to apply a split makes its state itself; whoever did not by then gets it from another one.
constexpr Duration kUnknownPatience = std::chrono::seconds(3);
constexpr Duration kOpeningPoll = std::chrono::milliseconds(10);
constexpr Duration kOpeningRetry = std::chrono::seconds(1);
constexpr Duration kRenewalRetry = std::chrono::minutes(1);

// Adds the place and the remedy to the error of a damaged log.
Error explain_damage(Error error, const std::vector<MetadataDrive>& drives) {
  if (error.code != Errc::corrupt) return error;
  std::string folders;
  for (const MetadataDrive& drive : drives) {
    if (drive.disk != nullptr) folders += fmt::format("{}{}/metadata/log", folders.empty() ? "" : ", ", drive.path);
  }
  error.message += fmt::format(
      "; there is no sound copy in {}. Keep the drives, and bring back any other metadata drive of this node. Otherwise replace "
      "the node if the rest of its cluster works (docs/operate/recover-from-failures.md), or restore a backup "
      "(docs/operate/disaster-recovery.md)",
      folders);
  return error;
}

std::unique_ptr<StateStorages> make_states(LocalMetadataOptions& options) {
  if (options.states) return std::move(options.states);
  std::vector<RocksDrives::Place> places;
  for (const MetadataDrive& drive : options.drives) places.push_back({drive.disk, drive.path});
  return std::make_unique<RocksStates>(std::move(places), options.rocks, *options.rng);
}

std::vector<raft::Member> founders_of(const SplitRange& split) {
  std::vector<raft::Member> founders;
  for (const std::uint32_t voter : split.voters()) founders.push_back({NodeId{voter}, raft::MemberRole::voter});
  return founders;
}

}  // namespace

void LocalMetadataMetrics::add_to(MetricsRegistry& registry) const {
  registry.add("gabion_metadata_commands_total", "Commands committed.", "", group.commands);
  registry.add("gabion_metadata_rounds_total", "Batches of commands committed.", "", group.rounds);
  registry.add("gabion_metadata_round_seconds", "Time from starting a batch to its completion.", "", group.round_seconds);
  registry.add("gabion_metadata_checkpoints_total", "Checkpoints of the state.", "", group.checkpoints);
  registry.add("gabion_metadata_entry_bytes", "Memory of recent log entries, of all groups.", "", group.entry_bytes);
  registry.add("gabion_metadata_moves_total", "Moves of the state away from a failed drive.", "", moves);
}

LocalMetadata::LocalMetadata(LocalMetadataOptions options)
    : options_(std::move(options)), states_(make_states(options_)), root_(&member(kRootGroup)) {
  for (const MetadataDrive& drive : options_.drives) {
    watched_.push_back(drive.watched);
    drives_.push_back(drive);
  }
}

LocalMetadata::~LocalMetadata() {
  GABION_CHECK(stopped_ || !started_, "the metadata service is destroyed while it runs");
}

task<Result<std::unique_ptr<LocalMetadata>>> LocalMetadata::open(LocalMetadataOptions options) {
  GABION_CHECK(options.clock != nullptr && options.rng != nullptr && options.metrics != nullptr, "an option is missing");
  GABION_CHECK(!options.drives.empty(), "metadata needs a drive");
  std::unique_ptr<LocalMetadata> metadata(new LocalMetadata(std::move(options)));
  CO_CHECK(co_await run_on(metadata->options_.commit, metadata->start()));
  co_return metadata;
}

task<Result<void>> LocalMetadata::start() {
  LogOptions log;
  for (const MetadataDrive& drive : options_.drives)
    log.drives.emplace_back(drive.id, drive.disk, drive.executor, drive.watched.calls);
  log.required = options_.required_log_replicas;
  log.can_spare = [this](std::size_t drive) {
    if (started_) return can_continue_without(drive);
    // Nothing watches the drives yet, so the start would wait for ever for one that has just turned read-only.
    return log_ != nullptr && log_->healthy_count() > 1 && watched_[drive].sickness() > Sickness::slow;
  };
  log.left_behind = options_.left_behind;
  log.keeps_duplicate = [this] { return root_->is_open() && root_->state().has_duplicate(); };
  log.key = options_.rocks.key;
  log.allow_new = options_.allow_new;
  log.segment_bytes = options_.log_segment_bytes;
  auto mirrored = co_await MirroredLog::open(std::move(log), *options_.rng);
  if (!mirrored) co_return explain_damage(mirrored.error(), options_.drives);
  log_ = *std::move(mirrored);
  raft::RaftNodeOptions node;
  node.self = options_.self;
  node.executor = options_.commit;
  node.clock = options_.clock;
  node.rng = options_.rng;
  node.log = log_.get();
  node.transport = options_.transport;
  node.metrics = &options_.metrics->group;
  node.timing = options_.timing;
  node.unknown_group = [this](GroupId group, NodeId from) { on_unknown(group, from); };
  node.is_confirmed_by = options_.is_confirmed_by;
  node.checkpoint_log_bytes = options_.checkpoint_log_bytes;
  node.entry_memory_bytes = options_.entry_memory_bytes;
  auto loaded = co_await raft::RaftNode::open(std::move(node));
  if (!loaded) co_return explain_damage(loaded.error(), options_.drives);
  node_ = *std::move(loaded);
  auto opened = co_await open_known();
  if (!opened) co_await node_->stop();
  started_ = opened.has_value();
  for (const GroupId id : node_->dropped()) uncleared_.insert(id);
  if (started_ && !uncleared_.empty()) follow_placement();
  co_return opened;
}

// The older ones first: applying what their logs have may make younger ones known, and the states of those that lost theirs.
// One that cannot be opened takes no other with it.
task<Result<void>> LocalMetadata::open_known() {
  std::vector<raft::Member> founders;
  if (options_.allow_new && !node_->knows(kRootGroup)) founders = options_.founders;
  CO_CHECK(co_await open_group(kRootGroup, std::move(founders)));
  for (;;) {
    const auto known = node_->known();
    const auto next = std::find_if(known.begin(), known.end(), [this](GroupId id) {
      return find(id) == nullptr && !coming_.contains(id);
    });
    if (next == known.end()) co_return Result<void>();
    if (!co_await open_group(*next, {})) open_soon(*next, false, {});
  }
}

task<Result<void>> LocalMetadata::open_group(GroupId id, std::vector<raft::Member> founders) {
  if (find(id) != nullptr || !opening_.insert(id).second) co_return Result<void>();
  auto opened = co_await member(id).open(states_->of(id), *log_, *node_, std::move(founders));
  opening_.erase(id);
  unknown_.erase(id);
  // Also for the older groups, which could not be copied until this one was open: see may_copy().
  const auto needs_copy = [](const LocalGroup* group) { return group->state().copy_needed(); };
  if (opened && std::ranges::any_of(groups(), needs_copy)) node_->checkpoint_soon();
  if (!opened || id == kRootGroup) co_return opened;
  if (member(id).state().applied() < raft::kBaseIndex) {
    ++joined_;
    spawn(options_.commit, gate_, "the first copies of a replica", copy_first_state(id));
  }
  if (placed(id) == Placed::elsewhere) follow_placement();
  co_return opened;
}

void LocalMetadata::open_soon(GroupId id, bool campaign, std::vector<raft::Member> founders) {
  if (!coming_.insert(id).second) return;
  spawn(options_.commit, gate_, "a group that is to be opened", open_later(id, campaign, std::move(founders)));
}

task<void> LocalMetadata::open_later(GroupId id, bool campaign, std::vector<raft::Member> founders) {
  for (std::string said; !stopped_; co_await options_.clock->sleep(kOpeningRetry)) {
    if (preparing_.contains(id)) continue;
    const auto opened = co_await open_group(id, founders);
    if (opened && campaign) node_->campaign(id);
    if (opened) break;
    if (std::exchange(said, opened.error().message) != opened.error().message) {
      LOG(error, "metadata", "cannot open a metadata group", field("group", id), field("error", said));
    }
    if (node_->is_unusable(id)) co_return;
  }
  coming_.erase(id);
}

// --- Groups that come while the node runs ---

// Either this node was added to the group, or it was away when the group was split off, and got the state of the parent from
// behind that. Its vote may be needed before it has anything of the group, and only who knows itself as a voter gives one; it
// counts where the others know this node as one as well. See NodeGroup::has_base().
void LocalMetadata::on_unknown(GroupId id, NodeId from) {
  if (!started_ || coming_.contains(id) || preparing_.contains(id) || !options_.exists || !options_.exists(id)) return;
  const Placed where = placed(id);
  if (dropping_.contains(id) || uncleared_.contains(id) || where == Placed::elsewhere) return;
  const TimePoint now = options_.clock->now();
  if (!node_->is_dropped(id) && comes_by_split(id)) {
    unknown_.erase(id);
    return;
  }
  const bool is_moving_here = where == Placed::here && parent_of(id) == nullptr;
  if (!is_moving_here && now - unknown_.emplace(id, now).first->second < kUnknownPatience) return;
  LOG(info, "metadata", "this node joined another metadata group", field("group", id));
  open_soon(id, false, {{options_.self, raft::MemberRole::voter}, {from, raft::MemberRole::voter}});
}

// The replica here that still owns the group's keys, because it has not applied the split.
const LocalGroup* LocalMetadata::parent_of(GroupId id) const {
  if (!options_.start_of) return nullptr;
  const std::string start = options_.start_of(id);
  for (const LocalGroup* group : groups()) {
    const auto view = group->state().current();
    if (view != nullptr && view->range->group == group->id() && view->range->owns(start)) return group;
  }
  return nullptr;
}

// A member here has not got to the split yet, and makes the state then: the more members do that the better. One that does not
// hear of a leader may have been removed, and never get there.
bool LocalMetadata::comes_by_split(GroupId id) const {
  const LocalGroup* const parent = parent_of(id);
  if (parent == nullptr || placed(parent->id()) == Placed::elsewhere) return false;
  const raft::GroupStatus status = parent->raft().status();
  return status.leader != NodeId{} && std::ranges::count(status.members, options_.self, &raft::Member::node) != 0;
}

task<Result<void>> LocalMetadata::prepare(SplitRange split, StateStorage& storage, std::size_t drive) {
  const auto& voters = split.voters();
  if (std::find(voters.begin(), voters.end(), static_cast<std::uint32_t>(options_.self)) == voters.end()) {
    co_return Result<void>();
  }
  // The split is applied again after a restart, and the child has moved away since.
  if (dropping_.contains(split.child()) || node_->is_dropped(split.child())) co_return Result<void>();
  preparing_.insert(split.child());
  auto made = co_await make_child(split, storage, drive);
  preparing_.erase(split.child());
  co_return made;
}

// What the drive has already, as after a crash, is left as it is. A child that is open there without a state gets it from its
// leader.
task<Result<void>> LocalMetadata::make_child(SplitRange split, StateStorage& storage, std::size_t drive) {
  const GroupId child = split.child();
  while (opening_.contains(child)) co_await options_.clock->sleep(kOpeningPoll);
  StateStorage& place = states_->of(child);
  CO_TRY(const bool made, co_await offload(options_.readers, [&split, &storage, &place, drive] {
    const auto change = [&split](KvStore& store) { return become_child(store, split, raft::kBaseIndex); };
    return storage.split_off(drive, place, change, raft::kBaseIndex);
  }));
  LocalGroup* const open = find(child);
  if (made && open != nullptr) open->state().note_copy(drive, raft::kBaseIndex);
  if (open != nullptr || node_->knows(child)) co_return Result<void>();
  co_return co_await node_->found(child, founders_of(split));
}

// Who leads the parent knows first, and is the first who can be elected.
void LocalMetadata::divided(GroupId parent, GroupId child) {
  LocalGroup* const from = find(parent);
  if (!started_ || from == nullptr || !node_->knows(child) || node_->is_dropped(child)) return;
  if (find(child) == nullptr) open_soon(child, from->raft().status().leads, {});
}

bool LocalMetadata::may_copy(GroupId parent) const {
  const auto known = node_->known();
  return std::none_of(known.begin(), known.end(), [this, parent](GroupId id) {
    if (id <= parent) return false;
    const LocalGroup* const younger = find(id);
    return younger == nullptr || younger->state().is_first_copy_due();
  });
}

// --- Drives, and the end ---

task<Result<void>> LocalMetadata::fail_drive(DriveId drive, std::string why) {
  if (const auto i = index_of(drive)) co_return co_await run_on(options_.commit, fail_now(*i, std::move(why)));
  co_return Error(Errc::not_found, "this drive holds no metadata");
}

task<Result<void>> LocalMetadata::add_drive(MetadataDrive drive) { return run_on(options_.commit, add_now(std::move(drive))); }

task<Result<void>> LocalMetadata::add_now(MetadataDrive drive) {
  const LogDrive of_log(drive.id, drive.disk, drive.executor, drive.watched.calls);
  CO_CHECK(co_await log_->check_new(of_log));
  while (!opening_.empty()) co_await options_.clock->sleep(kOpeningPoll);
  if (const auto known = index_of(drive.id); known && is_released(*known)) {
    states_->readmit_drive(*known);
    released_ &= ~(std::uint64_t{1} << *known);
    co_return Result<void>();
  }
  if (drives_.size() == kMetadataDrivesMax) co_return Error(Errc::too_large, "too many drives were added since the start");
  CO_CHECK(states_->add_drive(*drive.disk, drive.path));
  log_->add(of_log);
  watched_.push_back(drive.watched);
  drives_.push_back(std::move(drive));
  for (LocalGroup* group : groups()) group->state().add_drive();
  co_return Result<void>();
}

// The older groups first: where a younger one is lost, its parent makes its state again.
task<Result<void>> LocalMetadata::fail_now(std::size_t drive, std::string why) {
  if (!gate_.enter()) co_return Error(Errc::cancelled, "the metadata service is stopping");
  const auto all = groups();
  for (LocalGroup* group : all) group->state().note_lost(drive, why);
  co_await node_->fail_log_drive(drive, why);
  options_.metrics->moves.add();
  Result<void> result;
  for (LocalGroup* group : all) {
    if (auto failed = co_await group->state().fail_drive(drive, why); !failed) result = failed;
  }
  gate_.leave();
  co_return result;
}

task<void> LocalMetadata::checkpoint() {
  const auto made = co_await run_on(options_.commit, node_->checkpoint());
  if (!made) LOG(error, "metadata", "cannot checkpoint the metadata state", field("error", made.error().message));
}

task<Result<void>> LocalMetadata::forget_erased(std::vector<ManifestId> manifests) {
  return run_on(options_.commit, forget_now(std::move(manifests)));
}

task<Result<void>> LocalMetadata::forget_now(std::vector<ManifestId> manifests) {
  if (!gate_.enter()) co_return Error(Errc::cancelled, "the metadata service is stopping");
  std::map<GroupId, std::weak_ptr<KvStore>> purging;  // only the open store knows what it is to purge
  for (const LocalGroup* group : groups()) {
    if (const auto view = group->state().current()) purging[group->id()] = view->store;
  }
  Result<void> done = check_nothing_moves();
  if (done) done = co_await offload(options_.readers, [this, &manifests] { return purge(manifests); });
  if (done) done = co_await node_->forget();
  for (std::size_t i = 0; i < drives_.size() && done; ++i) {
    if (drives_[i].disk == nullptr || watched_[i].sickness() == Sickness::down) continue;
    if (is_released(i) && !is_releasing_) continue;
    if (log_->suspended(i)) {
      done = Error(Errc::exhausted, fmt::format("drive {} has an old copy of the metadata", drive_name(i)));
    } else if (const auto space = drives_[i].disk->space(); space && space->available_bytes < RocksKv::kPurgeRoom) {
      done = Error(Errc::exhausted, "a metadata drive has no space for compaction");
    }
  }
  for (LocalGroup* group : groups()) {
    if (done && (purging[group->id()].expired() || group->state().is_damaged())) {
      done = Error(Errc::unavailable, "a state is damaged, or was replaced meanwhile");
    }
    const auto copies = group->state().status();
    for (std::size_t i = 0; i < copies.size() && done; ++i) {
      const bool is_in_use = copies[i].healthy || (copies[i].suspended && log_->healthy(i));
      if (is_in_use && (copies[i].suspended || !copies[i].error.empty())) done = Error(Errc::unavailable, copies[i].error);
    }
  }
  gate_.leave();
  co_return done;
}

// With the next flush of each state.
Result<void> LocalMetadata::purge(const std::vector<ManifestId>& manifests) {
  std::vector<std::string> rows;
  for (const ManifestId id : manifests) rows.push_back(keys::manifest(id));
  for (LocalGroup* group : groups()) {
    const auto view = group->state().current();
    if (view == nullptr) return Error(Errc::unavailable, "a state is being replaced");
    if (group->id() != kRootGroup) {
      const auto records = view->store->iterate(Table::other, keys::successor(keys::all_records()));
      records->seek(keys::all_records());
      TRY_OK(records->status());
      if (records->valid()) return Error(Errc::unavailable, "a group that was split off group 0 still has a copy of its records");
    }
    for (const std::string& row : rows) {
      TRY(const Row there, view->store->get(Table::manifests, row, ReadMode::wait));
      if (there) return Error(Errc::unavailable, "a group has not applied the deletion yet");
    }
    if (!rows.empty()) view->store->purge(Table::manifests, rows);
  }
  return {};
}

task<void> LocalMetadata::hand_over(Duration within) { return run_on(options_.commit, node_->hand_over(within)); }

task<void> LocalMetadata::stop() { co_await run_on(options_.commit, stop_now()); }

task<void> LocalMetadata::stop_now() {
  if (std::exchange(stopped_, true)) co_return;
  stopping_.set();
  co_await gate_.close();
  for (LocalGroup* group : groups()) co_await group->close();
  co_await node_->stop();
  co_await log_->close();
  // A question of StateHost::room() may still be under way.
  for (std::size_t i = 0; i < watched_.size(); ++i) {
    if (watched_[i].calls != nullptr) co_await offload(watched_[i].asking, [] {});
  }
}

LocalGroup& LocalMetadata::member(GroupId id) {
  const std::lock_guard lock(mutex_);
  auto& group = groups_[id];
  if (group) return *group;
  LocalGroup::Options options;
  options.state.readers = options_.readers;
  options.state.background = options_.background;
  if (!options_.appliers.empty()) options.state.applier = options_.appliers[id % options_.appliers.size()];
  options.state.clock = options_.clock;
  options.state.cluster = options_.cluster;
  options.state.group = id;
  options.state.watched = &watched_;
  options.state.fetch = options_.fetch;
  options.state.splits = this;
  options.state.has_one_drive = [this] {
    return watched_.size() == 1 + static_cast<std::size_t>(std::popcount(released_.load()));
  };
  options.commit = options_.commit;
  options.moves = &options_.metrics->moves;
  options.avoid_full_drives = [this] { return run_on(options_.commit, avoid_full_drives()); };
  options.lacks_copies = [this] { return lacks_copies(); };
  options.wait_for_copies = [this](Context ctx) { return wait_for_copies(ctx); };
  group = std::make_unique<LocalGroup>(std::move(options));
  return *group;
}

LocalGroup* LocalMetadata::find(GroupId group) const {
  if (group == kRootGroup) return root_->is_open() ? root_ : nullptr;
  const std::lock_guard lock(mutex_);
  const auto it = groups_.find(group);
  return it != groups_.end() && it->second->is_open() ? it->second.get() : nullptr;
}

std::vector<LocalGroup*> LocalMetadata::groups() const {
  const std::lock_guard lock(mutex_);
  std::vector<LocalGroup*> all;
  for (const auto& [id, group] : groups_) {
    if (group->is_open()) all.push_back(group.get());
  }
  return all;
}

task<Result<PinnedState>> LocalMetadata::pin(GroupId group) {
  LocalGroup* const here = find(group);
  if (here == nullptr) co_return Error(Errc::not_found, "this node has no state of the group");
  co_return co_await here->pin();
}

std::vector<FailedStateCopy> LocalMetadata::failed_copies() const {
  std::map<std::size_t, std::string> errors;  // by drive
  for (const LocalGroup* group : groups()) {
    const auto copies = group->state().status();
    for (std::size_t i = 0; i < copies.size(); ++i) {
      if (!copies[i].has_failed()) continue;
      errors.emplace(i, copies[i].error.empty() ? "it is damaged and has not been replaced yet" : copies[i].error);
    }
  }
  const auto log = log_->status();
  std::vector<FailedStateCopy> failed;
  for (const auto& [drive, error] : errors) {
    if (log[drive].healthy) failed.push_back({drives_[drive].id, drive_name(drive), error});
  }
  return failed;
}

// An idle node would otherwise make no further checkpoint.
void LocalMetadata::retry_renewals() {
  const TimePoint now = options_.clock->now();
  const auto is_due = [](const LocalGroup* group) {
    return std::ranges::any_of(group->state().status(), &StateCopyStatus::needs_renewal) || group->state().is_duplicate_due();
  };
  if (now < next_renewal_ || std::ranges::none_of(groups(), is_due)) return;
  next_renewal_ = now + kRenewalRetry;
  node_->checkpoint_soon();
}

MetadataStatus LocalMetadata::status() const {
  MetadataStatus status;
  status.log = log_->status();
  status.state = root_->state().status();
  status.applied = root_->state().applied();
  status.commands = root_->state().commands();
  status.group = root_->raft().status();
  for (const LocalGroup* group : groups()) {
    status.has_left_a_group = status.has_left_a_group || group->raft().status().failed;
    const auto copies = group->state().status();
    for (std::size_t i = 0; i < std::min(copies.size(), status.state.size()); ++i) {
      if (!status.state[i].healthy || copies[i].healthy) continue;
      status.state[i].healthy = false;
      status.state[i].error = copies[i].error;
    }
  }
  for (std::size_t i = std::min(status.log.size(), status.state.size()); i-- > 0;) {
    if (!is_released(i)) continue;
    status.log.erase(status.log.begin() + static_cast<std::ptrdiff_t>(i));
    status.state.erase(status.state.begin() + static_cast<std::ptrdiff_t>(i));
  }
  return status;
}

}  // namespace gabion::metadata
