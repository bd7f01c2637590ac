#include "metadata/local/local_group.h"

#include "common/check.h"
#include "common/disk/drive_full.h"
#include "common/log.h"
#include "common/time_judge.h"
#include "metadata/loans.h"
#include "metadata/state/block_index.h"
#include "metadata/state/directory_reads.h"
#include "metadata/state/keys.h"
#include "metadata/state/reads.h"
#include "metadata/state/sharing.h"
#include "metadata/state/tiering.h"
#include "metadata/state/transaction.h"
#include "metadata/state/tree_reads.h"
#include "metadata/state/version_log.h"
#include "metadata/tree.pb.h"

namespace gabion::metadata {
namespace {

constexpr WallMicros kAheadMax = 15ull * 60 * 1'000'000;  // as far as signatures of requests may be

Purpose purpose_of(const Command& command) {
  switch (command.op_case()) {
    case Command::kDeleteBucket:
    case Command::kCloseBucket:
    case Command::kDeleteObject:
    case Command::kDeleteObjects:
    case Command::kAbortUpload:
    case Command::kFinishRepair:
    case Command::kConfirmDoomed:
    case Command::kFinishDoomed:
    case Command::kEndLoan:
    case Command::kEndWrite:
    case Command::kDropSlices:
    case Command::kRefuseCopies:
    case Command::kFenceKeys:
    case Command::kForgetBuckets:
    case Command::kRaiseBucket:  // a delete may need it where keys came from group 0
    case Command::kOpenBucket:
    case Command::kTrimRange:
    case Command::kTrimJournal:
    case Command::kFollowBucket:
    case Command::kSetRings:
    case Command::kRaiseLevel:
    case Command::kCountCurrent:
    case Command::kChangeRecords:    // whoever is shut out must be so on full drives too
    case Command::kSetClusterState:  // replacing a drive must be possible on full ones
      return Purpose::frees_space;
    case Command::kMergeRange: return command.merge_range().has_rows() ? Purpose::takes_space : Purpose::frees_space;
    case Command::kSetDocument:
      return command.set_document().kind() == DOCUMENT_LIFECYCLE ? Purpose::frees_space : Purpose::takes_space;
    default: return Purpose::takes_space;
  }
}

bool stores_object(const Command& command) {
  return command.has_put_object() || command.has_put_part() || command.has_complete_upload();
}

// What a node needs to start, and to let people in or shut them out.
bool is_administrative(const Command& command) {
  return command.has_set_cluster_state() || command.has_change_records() || command.has_skip_lost_numbers() ||
         command.has_raise_level() || command.has_set_rings() || command.has_set_document();
}

// Errors that speak of the store and not of the request.
bool store_failed(const Error& error) {
  return error.code == Errc::corrupt || error.code == Errc::unavailable || error.code == Errc::exhausted;
}

Error being_replaced() { return {Errc::unavailable, "the metadata state of this node is being replaced"}; }
Error being_merged() { return {Errc::moved, "the metadata group is being merged into another one"}; }
Error not_open() { return {Errc::not_leader, "this node is not a member of the group"}; }

}  // namespace

// A state that cannot be used is closed on return, so that it is not in the way of the next attempt.
task<Result<void>> LocalGroup::open(StateStorage& storage, MirroredLog& log, raft::RaftNode& node,
                                    std::vector<raft::Member> founders) {
  StateHost::Options options = options_.state;
  options.storage = &storage;
  options.has_other_voters = [this] {
    // One of two cannot take over without this node's vote.
    return std::ranges::count(raft().status().members, raft::MemberRole::voter, &raft::Member::role) > 2;
  };
  auto made = std::make_unique<Replica>();
  made->state = std::make_unique<StateHost>(std::move(options));
  StateHost& host = *made->state;
  CO_CHECK(co_await host.load());
  CO_CHECK(co_await host.open(log, node.entries(id())));
  if (!founders.empty() && id() == kRootGroup && host.applied() != 0) {
    co_return Error(Errc::invalid, "the metadata state on the drives belongs to another log");
  }
  CO_TRY(made->raft, co_await node.open_group(id(), host, std::move(founders)));
  replica_.store(replicas_.emplace_back(std::move(made)).get(), std::memory_order_release);
  open_.store(true, std::memory_order_release);
  co_return Result<void>();
}

task<Result<void>> LocalGroup::drop(raft::RaftNode& node, raft::Removal removal) {
  CO_CHECK(co_await node.drop_group(id(), removal));
  open_.store(false, std::memory_order_release);
  co_await state().close();
  co_return Result<void>();
}

void LocalGroup::name_founders(SplitRange& split) const {
  split.clear_voters();
  for (const raft::Member& member : raft().status().members) {
    if (member.role == raft::MemberRole::voter) split.add_voters(static_cast<std::uint32_t>(member.node));
  }
}

task<void> LocalGroup::move_away(StateHost& host, std::weak_ptr<const StateView> seen, Error why) {
  if (!gate_.enter()) co_return;
  options_.moves->add();
  auto moved = co_await host.move_away(std::move(seen), std::move(why));
  if (!moved) {
    LOG(error, "metadata", "the metadata state cannot be read on any drive", field("group", id()),
        field("error", moved.error().message));
  }
  gate_.leave();
}

task<void> LocalGroup::note_damage(StateHost& host, std::size_t drive, std::string why) {
  if (!gate_.enter()) co_return;
  if (const auto noted = co_await host.note_damage(drive, std::move(why)); !noted) {
    LOG(error, "metadata", "the metadata state cannot be read on any drive", field("group", id()),
        field("error", noted.error().message));
  }
  gate_.leave();
}

task<Result<PinnedState>> LocalGroup::pin() {
  StateHost& host = state();
  CO_TRY(auto pinned, co_await run_on(options_.commit, host.pin()));
  pinned.on_damage = [this, &host, drive = pinned.drive](std::string why) {
    return run_on(options_.commit, note_damage(host, drive, std::move(why)));
  };
  co_return pinned;
}

task<std::shared_ptr<const StateView>> LocalGroup::settled(StateHost& host) {
  if (!gate_.enter()) co_return nullptr;
  auto view = co_await host.settled();
  gate_.leave();
  co_return view;
}

task<Result<CommandResult>> LocalGroup::commit(Context ctx, Command command) {
  if (!is_open()) co_return not_open();
  if (command.has_split_range()) name_founders(*command.mutable_split_range());
  CO_CHECK(validate(command));
  // A command in the log that meets the damage would stop the group at every start.
  if (state().is_damaged() && !is_administrative(command) && raft().status().members.size() == 1) {
    // A scrub goes on without an index that is corrupt, but would wait for ever for one that is unavailable.
    co_return Error(command.has_index_blocks() ? Errc::corrupt : Errc::unavailable,
                    "the metadata is damaged, so objects cannot be changed; see `gabion admin status`");
  }
  if (stores_object(command) && options_.lacks_copies()) CO_CHECK(co_await options_.wait_for_copies(ctx));
  const WallMicros now = options_.state.clock->wall();
  // A clock that is far ahead, at whoever sent it, must not end locks early, nor charge for years.
  if (command.time_us() == 0 || command.time_us() > now + kAheadMax) command.set_time_us(now);
  const WallMicros believed = options_.state.clock->believed();
  CO_CHECK(check_timely(command, now));
  // Otherwise what is written or deleted now would be old as soon as the clock is corrected.
  const WallMicros back = command.time_us() + kAheadMax >= now ? jumped_back(*options_.state.clock) : 0;
  command.set_time_us(command.time_us() + back);
  if (believed < now + back) command.set_believed_us(std::max<WallMicros>(believed, 1));
  writes_.note(command);
  command.mutable_origin();  // release 0.6.0 applies a command without one differently
  auto proposed = co_await raft().propose(ctx, command.SerializeAsString(), purpose_of(command));
  if (!proposed && is_drive_full(proposed.error())) {
    CO_CHECK(co_await options_.avoid_full_drives());
    proposed = co_await raft().propose(ctx, command.SerializeAsString(), purpose_of(command));
  }
  CO_TRY(const auto encoded, std::move(proposed));
  CommandResult result;
  GABION_CHECK(result.ParseFromString(encoded), "results are encoded by us");
  if (result.outcome() == MOVED) co_return Error(Errc::moved, "the key has moved to another metadata group");
  // The log may have lost a drive while it wrote this very command.
  if (result.outcome() == APPLIED && stores_object(command) && options_.lacks_copies()) {
    const auto copied = co_await options_.wait_for_copies(ctx);
    if (!copied) co_return copied.error().as(Errc::unknown_outcome);
  }
  co_return result;
}

// What was split off while it was read may be gone from the store, as if it had never been: then it is read anew.
template <class Value, class Read>
task<Result<Value>> LocalGroup::read(Context ctx, Where where, Read read) {
  if (!is_open()) co_return not_open();
  const Replica& own = replica();
  StateHost& host = *own.state;
  CO_CHECK(co_await own.raft->read_barrier(ctx));
  for (bool moved = false;;) {
    auto view = host.current();
    if (view == nullptr) view = co_await run_on(options_.commit, settled(host));
    if (view == nullptr) co_return being_replaced();
    if (view->range->frozen) co_return being_merged();
    const reads::State state{*view->store, *view->range};
    Result<Value> result = where == Where::cached_first ? read(state, ReadMode::cached_only) : Error(Errc::would_block, "");
    if (!result && result.error().code == Errc::would_block) {
      result = co_await host.run_for(view->drive, options_.state.readers, [view, read] {
        return read(reads::State{*view->store, *view->range}, ReadMode::wait);
      });
    }
    if (!host.is_current(*view)) continue;
    if (result || !store_failed(result.error()) || moved) co_return result;
    // The drive of the state cannot be read. The log and the copies have it all.
    const std::weak_ptr<const StateView> seen = std::exchange(view, nullptr);
    co_await run_on(options_.commit, move_away(host, seen, result.error()));
    moved = true;
  }
}

task<Result<Bucket>> LocalGroup::bucket(Context ctx, std::string name) {
  return read<Bucket>(ctx, Where::cached_first, [name = std::move(name)](const reads::State& state, ReadMode mode) {
    return reads::bucket(state, name, mode);
  });
}

task<Result<std::vector<Bucket>>> LocalGroup::buckets(Context ctx) {
  return read<std::vector<Bucket>>(ctx, Where::reader,
                                   [](const reads::State& state, ReadMode) { return reads::buckets(state); });
}

task<Result<BucketPage>> LocalGroup::bucket_page(Context ctx, std::string after, std::size_t limit) {
  return read<BucketPage>(ctx, Where::reader, [after = std::move(after), limit](const reads::State& state, ReadMode) {
    return reads::bucket_page(state, after, limit);
  });
}

task<Result<std::vector<Bucket>>> LocalGroup::owned_buckets(Context ctx, OwnedBucketsRequest request) {
  return read<std::vector<Bucket>>(ctx, Where::reader, [request = std::move(request)](const reads::State& state, ReadMode) {
    return reads::owned_buckets(state, request);
  });
}

task<Result<Document>> LocalGroup::document(Context ctx, BucketId bucket, DocumentKind kind) {
  return read<Document>(ctx, Where::cached_first, [bucket, kind](const reads::State& state, ReadMode mode) {
    return reads::document(state, bucket, kind, mode);
  });
}

task<Result<Object>> LocalGroup::object(Context ctx, BucketId bucket, std::string key, With with) {
  return read<Object>(ctx, Where::cached_first, [bucket, key = std::move(key), with](const reads::State& state, ReadMode mode) {
    return reads::object(state, bucket, key, with, mode);
  });
}

task<Result<Object>> LocalGroup::version(Context ctx, BucketId bucket, std::string key, std::string version_id, With with) {
  return read<Object>(ctx, Where::cached_first,
                      [bucket, key = std::move(key), id = std::move(version_id), with](const reads::State& state, ReadMode mode) {
                        return reads::version(state, bucket, key, id, with, mode);
                      });
}

task<Result<Manifest>> LocalGroup::manifest(Context ctx, GroupId, ManifestId id) {
  return read<Manifest>(ctx, Where::cached_first,
                        [id](const reads::State& state, ReadMode mode) { return reads::manifest(state.store, id, mode); });
}

task<Result<ObjectPage>> LocalGroup::list_objects(Context ctx, ListRequest request) {
  return read<ObjectPage>(ctx, Where::reader, [request = std::move(request)](const reads::State& state, ReadMode) {
    return reads::list_objects(state, request);
  });
}

task<Result<VersionPage>> LocalGroup::list_versions(Context ctx, ListVersionsRequest request) {
  return read<VersionPage>(ctx, Where::reader, [request = std::move(request)](const reads::State& state, ReadMode) {
    return reads::list_versions(state, request);
  });
}

task<Result<UploadPage>> LocalGroup::list_uploads(Context ctx, ListUploadsRequest request) {
  return read<UploadPage>(ctx, Where::reader, [request = std::move(request)](const reads::State& state, ReadMode) {
    return reads::list_uploads(state, request);
  });
}

task<Result<PartPage>> LocalGroup::list_parts(Context ctx, BucketId bucket, std::string key, std::string upload_id,
                                              std::uint32_t after, std::size_t limit) {
  return read<PartPage>(ctx, Where::reader,
                        [bucket, key = std::move(key), id = std::move(upload_id), after, limit](const reads::State& state,
                                                                                               ReadMode) {
                          return reads::list_parts(state, bucket, key, id, after, limit);
                        });
}

task<Result<std::vector<GroupId>>> LocalGroup::groups(Context) { co_return std::vector<GroupId>{id()}; }

task<Result<JournalPage>> LocalGroup::journal(Context ctx, GroupId, BucketId bucket, std::uint64_t after, std::size_t limit) {
  return read<JournalPage>(ctx, Where::reader, [bucket, after, limit](const reads::State& state, ReadMode) {
    return reads::journal(state, bucket, after, limit);
  });
}

task<Result<std::vector<RepairIntent>>> LocalGroup::repairs(Context ctx, GroupId, std::string after_block, std::size_t limit) {
  return read<std::vector<RepairIntent>>(ctx, Where::reader,
                                         [after = std::move(after_block), limit](const reads::State& state, ReadMode) {
                                           return reads::repairs(state.store, after, limit);
                                         });
}

task<Result<std::vector<Doomed>>> LocalGroup::doomed(Context ctx, GroupId, ManifestId after, std::size_t limit) {
  return read<std::vector<Doomed>>(ctx, Where::reader, [after, limit](const reads::State& state, ReadMode) {
    return reads::doomed(state.store, after, limit);
  });
}

task<Result<std::vector<Metadata::ListedManifest>>> LocalGroup::manifests(Context ctx, GroupId, ManifestId after,
                                                                          std::size_t limit) {
  return read<std::vector<ListedManifest>>(ctx, Where::reader, [after, limit](const reads::State& state, ReadMode) {
    return reads::manifests(state.store, after, limit);
  });
}

task<Result<SharingPage>> LocalGroup::sharing(Context ctx, GroupId, SharingRequest wanted) {
  return read<SharingPage>(ctx, Where::reader, [wanted = std::move(wanted)](const reads::State& state, ReadMode) {
    return reads::sharing(state, wanted);
  });
}

task<Result<std::vector<ManifestId>>> LocalGroup::live_manifests(Context ctx, GroupId, std::vector<ManifestId> ids) {
  return read<std::vector<ManifestId>>(ctx, Where::reader, [ids = std::move(ids)](const reads::State& state, ReadMode) {
    return reads::live_manifests(state.store, ids);
  });
}

task<Result<std::vector<BucketUsage>>> LocalGroup::usage(Context ctx, GroupId, UsagePosition after, std::size_t limit) {
  return read<std::vector<BucketUsage>>(ctx, Where::reader,
                                        [after = std::move(after), limit](const reads::State& state, ReadMode) {
    return reads::usage(state.store, after, limit, state.range);
  });
}

task<Result<Metadata::VersionedClusterState>> LocalGroup::cluster_state(Context ctx) {
  return read<VersionedClusterState>(ctx, Where::cached_first, [](const reads::State& state, ReadMode mode) {
    return reads::cluster_state(state, mode);
  });
}

task<Result<RecordPage>> LocalGroup::records(Context ctx, RecordPosition since, std::size_t limit) {
  return read<RecordPage>(ctx, Where::cached_first, [since, limit](const reads::State& state, ReadMode mode) {
    return reads::records(state, since, limit, mode);
  });
}

task<Result<Statistics>> LocalGroup::statistics(Context ctx) {
  return read<Statistics>(ctx, Where::cached_first,
                          [](const reads::State& state, ReadMode mode) { return reads::statistics(state.store, mode); });
}

task<Result<TreePage>> LocalGroup::tree(Context ctx, TreeRequest request) {
  const Where where = request.read() == TREE_FIND && !request.with_stamps() ? Where::cached_first : Where::reader;
  return read<TreePage>(ctx, where, [request = std::move(request)](const reads::State& state, ReadMode mode) {
    return reads::tree(state, request, mode);
  });
}

task<Result<TierPage>> LocalGroup::tiering(Context ctx, GroupId, TierRequest wanted) {
  return read<TierPage>(ctx, Where::reader,
                        [wanted](const reads::State& state, ReadMode) { return reads::tiering(state.store, wanted); });
}

task<Result<BlockPage>> LocalGroup::blocks(Context ctx, GroupId, BlockRequest wanted) {
  return read<BlockPage>(ctx, Where::reader,
                         [wanted](const reads::State& state, ReadMode) { return reads::blocks(state, wanted); });
}

task<Result<VersionLogPage>> LocalGroup::version_log(Context ctx, VersionLogRequest request) {
  return read<VersionLogPage>(ctx, Where::reader, [request = std::move(request)](const reads::State& state, ReadMode) {
    return reads::version_log(state, request);
  });
}

task<Result<std::shared_ptr<const RecentChanges>>> LocalGroup::recent_changes(Context ctx) {
  if (!is_open()) co_return not_open();
  const Replica& own = replica();
  StateHost& host = *own.state;
  CO_CHECK(co_await own.raft->read_barrier(ctx));
  auto view = host.current();
  if (view == nullptr) view = co_await run_on(options_.commit, settled(host));
  if (view == nullptr) co_return being_replaced();
  if (view->range->frozen) co_return being_merged();
  co_return view->changes;
}

task<Result<ChangedBuckets>> LocalGroup::changed_buckets(Context ctx, GroupId, ChangePosition since) {
  CO_TRY(const auto recent, co_await recent_changes(ctx));
  co_return recent->buckets_since(since);
}

task<Result<DirectoryChanges>> LocalGroup::directory_changes(Context ctx, ChangePosition since) {
  if (id() != kRootGroup) co_return Error(Errc::moved, "only group 0 has the directory of buckets");
  CO_TRY(const auto recent, co_await recent_changes(ctx));
  ChangedNames changed = recent->names_since(since);
  if (changed.names.empty()) co_return DirectoryChanges{changed.position, changed.known, {}, {}};
  auto records = [changed = std::move(changed)](const reads::State& state, ReadMode) {
    return reads::directory_changes(state, changed);
  };
  co_return co_await read<DirectoryChanges>(ctx, Where::reader, std::move(records));
}

task<Result<Revisions>> LocalGroup::revisions(Context ctx) {
  // Runs after the read barrier. If the state is replaced meanwhile, it runs again.
  return read<Revisions>(ctx, Where::cached_first, [this](const reads::State& state, ReadMode mode) -> Result<Revisions> {
    const auto view = this->state().current();
    if (view == nullptr) return Error(Errc::not_leader, "the metadata state of this node is being replaced");
    return reads::revisions(state, view->changes->names_quiet_since(), mode);
  });
}

std::optional<LocalGroup::Activity> LocalGroup::activity() const {
  const auto view = state().current();
  if (view == nullptr) return std::nullopt;
  Activity activity{view->changes->buckets_quiet_since(), false};
  if (const auto row = view->store->get(Table::other, keys::totals(), ReadMode::cached_only); row && *row) {
    const auto totals = decode_totals(**row);
    activity.no_repairs = totals && totals->repairs == 0;
  }
  return activity;
}

task<Result<CountPage>> LocalGroup::counts(Context ctx, CountRequest request) {
  const Where where = request.buckets.size() == 1 ? Where::cached_first : Where::reader;
  return read<CountPage>(ctx, where, [request = std::move(request)](const reads::State& state, ReadMode mode) {
    return reads::counts(state, request, mode);
  });
}

task<Result<ExpiredPage>> LocalGroup::expired(Context ctx, GroupId, ExpiredRequest request) {
  return read<ExpiredPage>(ctx, Where::reader, [request = std::move(request)](const reads::State& state, ReadMode) {
    return reads::expired(state, request);
  });
}

}  // namespace gabion::metadata
