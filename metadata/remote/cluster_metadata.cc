#include "metadata/remote/cluster_metadata.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/backoff.h"
#include "common/check.h"
#include "metadata/block_index.pb.h"
#include "metadata/remote/remote_metadata.h"
#include "metadata/tiering.pb.h"
#include "metadata/tree.pb.h"
#include "metadata/version_log.pb.h"

namespace gabion::metadata {
namespace {

constexpr Duration kStoppingPatience = std::chrono::seconds(3);  // longer than an election
constexpr Duration kFirstPause = std::chrono::milliseconds(10);
constexpr Duration kLongestPause = std::chrono::milliseconds(200);

// Another member, or the same one a little later, may do better.
bool passing(Errc code) {
  switch (code) {
    case Errc::not_leader:
    case Errc::unavailable:
    case Errc::unknown_outcome:
    case Errc::deadline:
    case Errc::exhausted:
    case Errc::cancelled:
    case Errc::end_of_stream: return true;
    default: return false;
  }
}

}  // namespace

ClusterMetadata::ClusterMetadata(ClusterMetadataOptions options) : options_(std::move(options)) {
  GABION_CHECK(options_.clock != nullptr && options_.rng != nullptr, "an option is missing");
  if (options_.local != nullptr) members_.push_back(options_.self);
}

ClusterMetadata::~ClusterMetadata() = default;

void ClusterMetadata::set_members(std::vector<NodeId> members) {
  const std::lock_guard lock(mutex_);
  std::vector<std::shared_ptr<RemoteMetadata>> remotes;
  for (const NodeId node : members) {
    if (node == options_.self && options_.local != nullptr) continue;
    const auto known = std::find_if(remotes_.begin(), remotes_.end(), [&](const auto& remote) { return remote->node() == node; });
    if (known != remotes_.end()) {
      remotes.push_back(*known);
      continue;
    }
    rpc::Channel* const channel = options_.peers == nullptr ? nullptr : options_.peers->find(node);
    if (channel == nullptr) continue;
    remotes.push_back(std::make_shared<RemoteMetadata>(*channel, node, options_.group, options_.local_term));
  }
  remotes_ = std::move(remotes);
  alone_.store(options_.local != nullptr && remotes_.empty());
  members_ = std::move(members);
}

NodeId ClusterMetadata::leader() const {
  const NodeId local = options_.local == nullptr ? NodeId{} : options_.local_leader();
  if (local != NodeId{} && local == options_.self) return local;
  const std::lock_guard lock(mutex_);
  // A replica that was removed from the group hears of no later leader.
  return local == NodeId{} || (local == failed_leader_ && leader_ != NodeId{}) ? leader_ : local;
}

bool ClusterMetadata::is_led_here() const {
  return options_.local != nullptr && (alone() || options_.local_leader() == options_.self);
}

std::optional<ClusterMetadata::Target> ClusterMetadata::target(NodeId node) const {
  if (node == NodeId{}) return std::nullopt;
  Target target;
  target.node = node;
  if (node == options_.self && options_.local != nullptr) {
    target.metadata = options_.local;
    return target;
  }
  const std::lock_guard lock(mutex_);
  for (const auto& remote : remotes_) {
    if (remote->node() != node) continue;
    target.remote = remote;
    target.metadata = remote.get();
    return target;
  }
  return std::nullopt;
}

std::optional<ClusterMetadata::Target> ClusterMetadata::choose(unsigned& turn, NodeId avoided) const {
  if (alone()) return target(options_.self);
  const NodeId known = leader();
  if (known != avoided) {
    if (auto chosen = target(known)) return chosen;
  }
  std::vector<NodeId> members;
  {
    const std::lock_guard lock(mutex_);
    members = members_;
  }
  for (std::size_t i = 0; i < members.size(); ++i) {
    const NodeId node = members[turn++ % members.size()];
    if (node == avoided && members.size() > 1) continue;
    if (auto chosen = target(node)) return chosen;
  }
  return std::nullopt;
}

void ClusterMetadata::learn(const Target& asked, const Error* error) {
  const bool is_named_here = error != nullptr && options_.local != nullptr && options_.local_leader() == asked.node;
  const std::lock_guard lock(mutex_);
  if (is_named_here) failed_leader_ = asked.node;
  else if (error == nullptr && failed_leader_ == asked.node) failed_leader_ = NodeId{};
  if (error == nullptr) leader_ = asked.node;
  else if (error->code == Errc::not_leader && asked.remote) leader_ = asked.remote->leader_hint();
  else if (leader_ == asked.node) leader_ = NodeId{};
}

template <class Value, class Ask>
task<Result<Value>> ClusterMetadata::persist(Context ctx, Kind kind, Ask ask) {
  const TimePoint began = options_.clock->now();
  const TimePoint give_up = std::min(ctx.deadline, began + options_.patience);
  if (began >= give_up) co_return Error(Errc::deadline, "the deadline has passed");
  Backoff backoff(kFirstPause, kLongestPause);
  NodeId avoided{};
  bool sent = false;  // it may have been carried out
  std::optional<Error> failed;
  for (unsigned attempt = 0, turn = 0;; ++attempt) {
    if (retired_.load()) {
      if (sent) break;
      co_return Error(Errc::moved, "the metadata group was merged into another one");
    }
    if (const auto chosen = choose(turn, avoided)) {
      Context limited = ctx;
      const TimePoint asked = options_.clock->now();
      limited.deadline = alone() ? give_up : std::min(give_up, asked + options_.attempt);
      // Every attempt would be a new entry that is just as slow. A member that is cut off or deposed ends the call by itself.
      const bool may_be_slow = kind == Kind::command && !alone();
      if (may_be_slow && chosen->node == slow_member_) limited.deadline = std::min(ctx.deadline, began + options_.slow_attempt);
      Result<Value> result = co_await ask(*chosen->metadata, limited);
      if (may_be_slow && options_.clock->now() - asked >= options_.attempt) slow_member_ = chosen->node;
      else if (may_be_slow && result) slow_member_ = NodeId{};
      // A failed retry says nothing about the earlier attempt, and the caller would erase the blocks of a committed object.
      // `moved` is decided by the group, which remembers that attempt.
      if (sent && !result && !passing(result.error().code) && result.error().code != Errc::moved) {
        failed = result.error();
        break;
      }
      if (result || !passing(result.error().code)) {
        if (!alone()) learn(*chosen, nullptr);
        co_return result;
      }
      // Nobody else could do better than the only member; it may be about to lead.
      const bool final = kind == Kind::command_once || alone();
      if (final && result.error().code != Errc::not_leader) co_return result;
      const Error& last = failed.emplace(result.error());
      learn(*chosen, &last);
      sent |= kind == Kind::command && (last.code == Errc::unknown_outcome || last.code == Errc::deadline);
      avoided = chosen->node;
      // A new leader that was just named is asked without a pause.
      if (last.code == Errc::not_leader && leader() != NodeId{} && leader() != avoided && attempt < 3) continue;
    }
    const TimePoint now = options_.clock->now();
    const Duration pause = backoff.next(now);
    if (now + pause >= give_up || (now - began >= kStoppingPatience && options_.stopping && options_.stopping())) break;
    co_await options_.clock->sleep(pause);
  }
  Error last = failed.value_or(Error(Errc::unavailable, "no metadata node is known"));
  if (sent) co_return last.within("the metadata did not confirm a change").as(Errc::unknown_outcome);
  if (last.code == Errc::exhausted) co_return last;
  co_return last.within("the metadata has no reachable leader").as(Errc::unavailable);
}

task<Result<CommandResult>> ClusterMetadata::commit(Context ctx, Command command) {
  co_return co_await commit_kept(ctx, command);
}

task<Result<CommandResult>> ClusterMetadata::commit_kept(Context ctx, Command& command) {
  if (command.time_us() == 0) command.set_time_us(options_.clock->wall());
  command.set_group(options_.group);
  if (command.id().empty() && !alone()) {
    std::string id(16, '\0');
    options_.rng->fill(std::as_writable_bytes(std::span(id)));
    command.set_id(std::move(id));
  }
  const Kind kind = command.id().empty() ? Kind::command_once : Kind::command;
  return persist<CommandResult>(ctx, kind,
                                [&command](Metadata& to, Context c) { return to.commit(c, command); });
}

task<Result<Bucket>> ClusterMetadata::bucket(Context ctx, std::string name) {
  return persist<Bucket>(ctx, Kind::read, [name = std::move(name)](Metadata& to, Context c) { return to.bucket(c, name); });
}

task<Result<std::vector<Bucket>>> ClusterMetadata::buckets(Context ctx) { return read_bucket_pages(*this, ctx); }

task<Result<BucketPage>> ClusterMetadata::bucket_page(Context ctx, std::string after, std::size_t limit) {
  return persist<BucketPage>(ctx, Kind::read, [after = std::move(after), limit](Metadata& to, Context c) {
    return to.bucket_page(c, after, limit);
  });
}

task<Result<std::vector<Bucket>>> ClusterMetadata::owned_buckets(Context ctx, OwnedBucketsRequest request) {
  return persist<std::vector<Bucket>>(ctx, Kind::read, [request = std::move(request)](Metadata& to, Context c) {
    return to.owned_buckets(c, request);
  });
}

task<Result<Document>> ClusterMetadata::document(Context ctx, BucketId bucket, DocumentKind kind) {
  return persist<Document>(ctx, Kind::read, [bucket, kind](Metadata& to, Context c) { return to.document(c, bucket, kind); });
}

task<Result<Object>> ClusterMetadata::object(Context ctx, BucketId bucket, std::string key, With with) {
  return persist<Object>(ctx, Kind::read, [bucket, key = std::move(key), with](Metadata& to, Context c) {
    return to.object(c, bucket, key, with);
  });
}

task<Result<Object>> ClusterMetadata::version(Context ctx, BucketId bucket, std::string key, std::string version_id, With with) {
  return persist<Object>(ctx, Kind::read,
                         [bucket, key = std::move(key), id = std::move(version_id), with](Metadata& to, Context c) {
                           return to.version(c, bucket, key, id, with);
                         });
}

task<Result<Manifest>> ClusterMetadata::manifest(Context ctx, GroupId group, ManifestId id) {
  return persist<Manifest>(ctx, Kind::read, [group, id](Metadata& to, Context c) { return to.manifest(c, group, id); });
}

task<Result<ObjectPage>> ClusterMetadata::list_objects(Context ctx, ListRequest request) {
  return persist<ObjectPage>(ctx, Kind::read, [request = std::move(request)](Metadata& to, Context c) {
    return to.list_objects(c, request);
  });
}

task<Result<VersionPage>> ClusterMetadata::list_versions(Context ctx, ListVersionsRequest request) {
  return persist<VersionPage>(ctx, Kind::read, [request = std::move(request)](Metadata& to, Context c) {
    return to.list_versions(c, request);
  });
}

task<Result<UploadPage>> ClusterMetadata::list_uploads(Context ctx, ListUploadsRequest request) {
  return persist<UploadPage>(ctx, Kind::read, [request = std::move(request)](Metadata& to, Context c) {
    return to.list_uploads(c, request);
  });
}

task<Result<PartPage>> ClusterMetadata::list_parts(Context ctx, BucketId bucket, std::string key, std::string upload_id,
                                                   std::uint32_t after, std::size_t limit) {
  return persist<PartPage>(ctx, Kind::read,
                           [bucket, key = std::move(key), id = std::move(upload_id), after, limit](Metadata& to, Context c) {
                             return to.list_parts(c, bucket, key, id, after, limit);
                           });
}

task<Result<std::vector<GroupId>>> ClusterMetadata::groups(Context) { co_return std::vector<GroupId>{options_.group}; }

task<Result<JournalPage>> ClusterMetadata::journal(Context ctx, GroupId group, BucketId bucket, std::uint64_t after,
                                                   std::size_t limit) {
  return persist<JournalPage>(ctx, Kind::read, [group, bucket, after, limit](Metadata& to, Context c) {
    return to.journal(c, group, bucket, after, limit);
  });
}

task<Result<std::vector<RepairIntent>>> ClusterMetadata::repairs(Context ctx, GroupId group, std::string after_block,
                                                                 std::size_t limit) {
  return persist<std::vector<RepairIntent>>(
      ctx, Kind::read, [group, after = std::move(after_block), limit](Metadata& to, Context c) {
        return to.repairs(c, group, after, limit);
      });
}

task<Result<std::vector<Doomed>>> ClusterMetadata::doomed(Context ctx, GroupId group, ManifestId after, std::size_t limit) {
  return persist<std::vector<Doomed>>(ctx, Kind::read, [group, after, limit](Metadata& to, Context c) {
    return to.doomed(c, group, after, limit);
  });
}

task<Result<std::vector<Metadata::ListedManifest>>> ClusterMetadata::manifests(Context ctx, GroupId group, ManifestId after,
                                                                               std::size_t limit) {
  return persist<std::vector<ListedManifest>>(
      ctx, Kind::read, [group, after, limit](Metadata& to, Context c) { return to.manifests(c, group, after, limit); });
}

task<Result<SharingPage>> ClusterMetadata::sharing(Context ctx, GroupId group, SharingRequest wanted) {
  return persist<SharingPage>(ctx, Kind::read, [group, wanted](Metadata& to, Context c) { return to.sharing(c, group, wanted); });
}

task<Result<std::vector<ManifestId>>> ClusterMetadata::live_manifests(Context ctx, GroupId group, std::vector<ManifestId> ids) {
  return persist<std::vector<ManifestId>>(ctx, Kind::read, [group, ids = std::move(ids)](Metadata& to, Context c) {
    return to.live_manifests(c, group, ids);
  });
}

task<Result<std::vector<BucketUsage>>> ClusterMetadata::usage(Context ctx, GroupId group, UsagePosition after,
                                                              std::size_t limit) {
  return persist<std::vector<BucketUsage>>(
      ctx, Kind::read,
      [group, after = std::move(after), limit](Metadata& to, Context c) { return to.usage(c, group, after, limit); });
}

task<Result<Metadata::VersionedClusterState>> ClusterMetadata::cluster_state(Context ctx) {
  return persist<VersionedClusterState>(ctx, Kind::read, [](Metadata& to, Context c) { return to.cluster_state(c); });
}

task<Result<RecordPage>> ClusterMetadata::records(Context ctx, RecordPosition since, std::size_t limit) {
  return persist<RecordPage>(ctx, Kind::read,
                             [since, limit](Metadata& to, Context c) { return to.records(c, since, limit); });
}

task<Result<Statistics>> ClusterMetadata::statistics(Context ctx) {
  return persist<Statistics>(ctx, Kind::read, [](Metadata& to, Context c) { return to.statistics(c); });
}

task<Result<TreePage>> ClusterMetadata::tree(Context ctx, TreeRequest request) {
  return persist<TreePage>(ctx, Kind::read,
                           [request = std::move(request)](Metadata& to, Context c) { return to.tree(c, request); });
}

task<Result<TierPage>> ClusterMetadata::tiering(Context ctx, GroupId group, TierRequest wanted) {
  return persist<TierPage>(ctx, Kind::read, [group, wanted](Metadata& to, Context c) { return to.tiering(c, group, wanted); });
}

task<Result<BlockPage>> ClusterMetadata::blocks(Context ctx, GroupId group, BlockRequest wanted) {
  return persist<BlockPage>(ctx, Kind::read, [group, wanted](Metadata& to, Context c) { return to.blocks(c, group, wanted); });
}

task<Result<VersionLogPage>> ClusterMetadata::version_log(Context ctx, VersionLogRequest request) {
  return persist<VersionLogPage>(ctx, Kind::read,
                                 [request = std::move(request)](Metadata& to, Context c) { return to.version_log(c, request); });
}

task<Result<ChangedBuckets>> ClusterMetadata::changed_buckets(Context ctx, GroupId group, ChangePosition since) {
  return persist<ChangedBuckets>(ctx, Kind::read,
                                 [group, since](Metadata& to, Context c) { return to.changed_buckets(c, group, since); });
}

task<Result<DirectoryChanges>> ClusterMetadata::directory_changes(Context ctx, ChangePosition since) {
  return persist<DirectoryChanges>(ctx, Kind::read, [since](Metadata& to, Context c) { return to.directory_changes(c, since); });
}

task<Result<Revisions>> ClusterMetadata::revisions(Context ctx) {
  return persist<Revisions>(ctx, Kind::read, [](Metadata& to, Context c) { return to.revisions(c); });
}

task<Result<CountPage>> ClusterMetadata::counts(Context ctx, CountRequest request) {
  return persist<CountPage>(ctx, Kind::read,
                            [request = std::move(request)](Metadata& to, Context c) { return to.counts(c, request); });
}

task<Result<ExpiredPage>> ClusterMetadata::expired(Context ctx, GroupId group, ExpiredRequest request) {
  return persist<ExpiredPage>(ctx, Kind::read, [group, request = std::move(request)](Metadata& to, Context c) {
    return to.expired(c, group, request);
  });
}

}  // namespace gabion::metadata
