// The metadata service in memory, for tests of what stands above it: the real state machine and the real reads over
// tables in memory, without a log. One thread.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "common/check.h"
#include "metadata/loans.h"
#include "metadata/metadata.h"
#include "metadata/state/block_index.h"
#include "metadata/state/directory_reads.h"
#include "metadata/state/reads.h"
#include "metadata/state/state_machine.h"
#include "metadata/state/sharing.h"
#include "metadata/state/tiering.h"
#include "metadata/state/tree_reads.h"
#include "metadata/state/version_log.h"
#include "metadata/tree.pb.h"
#include "tests/support/fakes/memory_kv.h"

namespace gabion::test {

class MemoryMetadata : public metadata::Metadata {
 public:
  explicit MemoryMetadata(Clock& clock) : MemoryMetadata(clock, std::make_shared<metadata::MemoryImage>()) {}
  // Of the group whose state this is.
  MemoryMetadata(Clock& clock, std::shared_ptr<metadata::MemoryImage> image)
      : clock_(clock), image_(std::move(image)), kv_(image_) {
    auto machine = metadata::StateMachine::load(kv_);
    GABION_CHECK(machine.has_value(), "an empty state can be loaded");
    machine_ = *std::move(machine);
  }

  // --- For tests ---
  // Gets the state of the child before a split is applied; without it nothing is split.
  std::function<void(const metadata::SplitRange&, std::shared_ptr<metadata::MemoryImage>)> on_split;
  // Is told what clients' requests read: "bucket", "document", "object", "version", "list", "tree".
  std::function<void(const char*)> on_read;
  bool renames_across_groups = false;  // a rename is refused as if its source were in another group
  const metadata::GroupRange& range() const { return *machine_->range(); }
  metadata::MemoryKv& store() { return kv_; }
  // The next commits fail with this, once each; with `applied` they happen all the same.
  void fail_next_commit(Error error, bool applied = false) { failure_ = Failure{std::move(error), applied}; }
  // Runs once before the next commit that `when` is true for: what another client does meanwhile.
  void before_commit(std::function<bool(const metadata::Command&)> when, std::function<void()> run) {
    interloper_ = Interloper{std::move(when), std::move(run)};
  }
  metadata::CommandResult apply(metadata::Command command) {
    if (command.time_us() == 0) command.set_time_us(clock_.wall());
    command.mutable_origin();  // as all that enter a log
    const auto valid = metadata::validate(command);
    GABION_CHECK(valid.has_value(), "the gateway sends valid commands only");
    const std::string encoded = command.SerializeAsString();
    split_off(encoded);
    auto applied = machine_->apply(machine_->applied() + 1, encoded);
    GABION_CHECK(applied.has_value(), "the state machine applies valid commands");
    GABION_CHECK(machine_->commit().has_value(), "tables in memory can be written");
    metadata::CommandResult result;
    GABION_CHECK(result.ParseFromString(*applied), "results can be decoded");
    return result;
  }

  task<Result<metadata::CommandResult>> commit(Context, metadata::Command command) override {
    if (interloper_ && interloper_->when(command)) {
      auto run = std::move(interloper_->run);
      interloper_.reset();
      run();
    }
    if (auto failure = std::exchange(failure_, std::nullopt)) {
      if (failure->applied) apply(std::move(command));
      co_return failure->error;
    }
    if (renames_across_groups && command.has_rename_object()) {
      metadata::CommandResult elsewhere;
      elsewhere.set_outcome(metadata::SOURCE_ELSEWHERE);
      co_return elsewhere;
    }
    if (const auto valid = metadata::validate(command); !valid) co_return valid.error();
    if (const auto timely = metadata::check_timely(command, clock_.wall()); !timely) co_return timely.error();
    auto result = apply(std::move(command));
    if (result.outcome() == metadata::MOVED) co_return Error(Errc::moved, result.detail());
    co_return result;
  }
  task<Result<metadata::Bucket>> bucket(Context, std::string name) override {
    if (on_read) on_read("bucket");
    co_return metadata::reads::bucket(state(), name, ReadMode::wait);
  }
  task<Result<std::vector<metadata::Bucket>>> buckets(Context) override { co_return metadata::reads::buckets(state()); }
  task<Result<std::vector<metadata::Bucket>>> owned_buckets(Context, metadata::OwnedBucketsRequest request) override {
    co_return metadata::reads::owned_buckets(state(), request);
  }
  task<Result<metadata::Document>> document(Context, metadata::BucketId bucket, metadata::DocumentKind kind) override {
    if (on_read) on_read("document");
    co_return metadata::reads::document(state(), bucket, kind, ReadMode::wait);
  }
  task<Result<metadata::Object>> object(Context, metadata::BucketId bucket, std::string key, With with) override {
    if (on_read) on_read("object");
    co_return metadata::reads::object(state(), bucket, key, with, ReadMode::wait);
  }
  task<Result<metadata::Object>> version(Context, metadata::BucketId bucket, std::string key, std::string version_id,
                                         With with) override {
    if (on_read) on_read("version");
    co_return metadata::reads::version(state(), bucket, key, version_id, with, ReadMode::wait);
  }
  task<Result<metadata::VersionPage>> list_versions(Context, metadata::ListVersionsRequest request) override {
    if (on_read) on_read("list");
    co_return metadata::reads::list_versions(state(), request);
  }
  task<Result<std::vector<metadata::BucketUsage>>> usage(Context, metadata::GroupId, UsagePosition after,
                                                         std::size_t limit) override {
    co_return metadata::reads::usage(kv_, after, limit, state().range);
  }
  task<Result<metadata::Manifest>> manifest(Context, metadata::GroupId, metadata::ManifestId id) override {
    co_return metadata::reads::manifest(kv_, id, ReadMode::wait);
  }
  task<Result<metadata::ObjectPage>> list_objects(Context, metadata::ListRequest request) override {
    if (on_read) on_read("list");
    co_return metadata::reads::list_objects(state(), request);
  }
  task<Result<metadata::UploadPage>> list_uploads(Context, metadata::ListUploadsRequest request) override {
    if (on_read) on_read("list");
    co_return metadata::reads::list_uploads(state(), request);
  }
  task<Result<metadata::PartPage>> list_parts(Context, metadata::BucketId bucket, std::string key, std::string upload_id,
                                              std::uint32_t after, std::size_t limit) override {
    co_return metadata::reads::list_parts(state(), bucket, key, upload_id, after, limit);
  }
  task<Result<metadata::JournalPage>> journal(Context, metadata::GroupId, metadata::BucketId bucket, std::uint64_t after,
                                              std::size_t limit) override {
    co_return metadata::reads::journal(state(), bucket, after, limit);
  }
  task<Result<std::vector<metadata::RepairIntent>>> repairs(Context, metadata::GroupId, std::string after_block,
                                                            std::size_t limit) override {
    co_return metadata::reads::repairs(kv_, after_block, limit);
  }
  task<Result<std::vector<metadata::Doomed>>> doomed(Context, metadata::GroupId,
                                                     metadata::ManifestId after, std::size_t limit) override {
    co_return metadata::reads::doomed(kv_, after, limit);
  }
  task<Result<std::vector<ListedManifest>>> manifests(Context, metadata::GroupId,
                                                      metadata::ManifestId after, std::size_t limit) override {
    co_return metadata::reads::manifests(kv_, after, limit);
  }
  task<Result<std::vector<metadata::GroupId>>> groups(Context) override {
    co_return std::vector<metadata::GroupId>{range().group};
  }
  task<Result<std::vector<metadata::ManifestId>>> live_manifests(Context, metadata::GroupId,
                                                                 std::vector<metadata::ManifestId> ids) override {
    co_return metadata::reads::live_manifests(kv_, std::move(ids));
  }
  task<Result<metadata::SharingPage>> sharing(Context, metadata::GroupId, metadata::SharingRequest request) override {
    co_return metadata::reads::sharing(state(), request);
  }
  task<Result<VersionedClusterState>> cluster_state(Context) override {
    co_return metadata::reads::cluster_state(state(), ReadMode::wait);
  }
  task<Result<metadata::RecordPage>> records(Context, metadata::RecordPosition since, std::size_t limit) override {
    co_return metadata::reads::records(state(), since, limit, ReadMode::wait);
  }
  task<Result<metadata::Statistics>> statistics(Context) override {
    co_return metadata::reads::statistics(kv_, ReadMode::wait);
  }
  task<Result<metadata::BucketPage>> bucket_page(Context, std::string after, std::size_t limit) override {
    co_return metadata::reads::bucket_page(state(), after, limit);
  }
  task<Result<metadata::TreePage>> tree(Context, metadata::TreeRequest request) override {
    if (on_read) on_read("tree");
    co_return metadata::reads::tree(state(), request, ReadMode::wait);
  }
  task<Result<metadata::BlockPage>> blocks(Context, metadata::GroupId, metadata::BlockRequest request) override {
    co_return metadata::reads::blocks(state(), request);
  }
  task<Result<metadata::TierPage>> tiering(Context, metadata::GroupId, metadata::TierRequest request) override {
    co_return metadata::reads::tiering(state().store, request);
  }
  task<Result<metadata::VersionLogPage>> version_log(Context, metadata::VersionLogRequest request) override {
    if (on_read) on_read("version_log");
    co_return metadata::reads::version_log(state(), request);
  }
  task<Result<metadata::ChangedBuckets>> changed_buckets(Context, metadata::GroupId, metadata::ChangePosition since) override {
    co_return machine_->recent_changes()->buckets_since(since);
  }
  task<Result<metadata::DirectoryChanges>> directory_changes(Context, metadata::ChangePosition since) override {
    co_return metadata::reads::directory_changes(state(), machine_->recent_changes()->names_since(since));
  }
  task<Result<metadata::Revisions>> revisions(Context) override {
    co_return metadata::reads::revisions(state(), machine_->recent_changes()->names_quiet_since(), ReadMode::wait);
  }
  std::uint64_t quiet_since() const { return machine_->recent_changes()->buckets_quiet_since(); }
  task<Result<metadata::CountPage>> counts(Context, metadata::CountRequest request) override {
    co_return metadata::reads::counts(state(), request, ReadMode::wait);
  }
  task<Result<metadata::ExpiredPage>> expired(Context, metadata::GroupId, metadata::ExpiredRequest request) override {
    co_return metadata::reads::expired(state(), request);
  }

 private:
  metadata::reads::State state() const { return {kv_, *machine_->range()}; }

  void split_off(const std::string& encoded) {
    const auto due = machine_->split_due(encoded);
    GABION_CHECK(due.has_value(), "the state can be read");
    if (!due->has_value()) return;
    GABION_CHECK(on_split != nullptr && kv_.flush().has_value(), "somebody takes what is split off");
    auto image = std::make_shared<metadata::MemoryImage>();
    image->tables = image_->tables;
    metadata::MemoryKv child(image);
    GABION_CHECK(metadata::become_child(child, **due, 1).has_value() && child.flush().has_value(), "a group can be split off");
    on_split(**due, std::move(image));
  }

  struct Failure {
    Error error;
    bool applied;
  };
  struct Interloper {
    std::function<bool(const metadata::Command&)> when;
    std::function<void()> run;
  };
  Clock& clock_;
  std::shared_ptr<metadata::MemoryImage> image_;
  metadata::MemoryKv kv_;
  std::unique_ptr<metadata::StateMachine> machine_;
  std::optional<Failure> failure_;
  std::optional<Interloper> interloper_;
};

}  // namespace gabion::test
