// A metadata service that answers nothing: fakes derive from it and override what their tests ask for.
#pragma once

#include <string>
#include <vector>

#include "metadata/block_index.pb.h"
#include "metadata/metadata.h"
#include "metadata/tiering.pb.h"
#include "metadata/tree.pb.h"
#include "metadata/version_log.pb.h"

namespace gabion::test {

class BareMetadata : public metadata::Metadata {
 public:
  task<Result<metadata::CommandResult>> commit(Context, metadata::Command) override { co_return not_faked(); }
  task<Result<metadata::Bucket>> bucket(Context, std::string) override { co_return not_faked(); }
  task<Result<std::vector<metadata::Bucket>>> buckets(Context) override { co_return not_faked(); }
  task<Result<std::vector<metadata::Bucket>>> owned_buckets(Context, metadata::OwnedBucketsRequest) override {
    co_return not_faked();
  }
  task<Result<metadata::Document>> document(Context, metadata::BucketId, metadata::DocumentKind) override {
    co_return not_faked();
  }
  task<Result<metadata::Object>> object(Context, metadata::BucketId, std::string, With) override { co_return not_faked(); }
  task<Result<metadata::Object>> version(Context, metadata::BucketId, std::string, std::string, With) override {
    co_return not_faked();
  }
  task<Result<metadata::Manifest>> manifest(Context, metadata::GroupId, metadata::ManifestId) override { co_return not_faked(); }
  task<Result<metadata::ObjectPage>> list_objects(Context, metadata::ListRequest) override { co_return not_faked(); }
  task<Result<metadata::VersionPage>> list_versions(Context, metadata::ListVersionsRequest) override { co_return not_faked(); }
  task<Result<metadata::UploadPage>> list_uploads(Context, metadata::ListUploadsRequest) override { co_return not_faked(); }
  task<Result<metadata::PartPage>> list_parts(Context, metadata::BucketId, std::string, std::string, std::uint32_t,
                                              std::size_t) override {
    co_return not_faked();
  }
  task<Result<std::vector<metadata::GroupId>>> groups(Context) override { co_return not_faked(); }
  task<Result<metadata::JournalPage>> journal(Context, metadata::GroupId, metadata::BucketId, std::uint64_t,
                                              std::size_t) override {
    co_return not_faked();
  }
  task<Result<std::vector<metadata::RepairIntent>>> repairs(Context, metadata::GroupId, std::string, std::size_t) override {
    co_return not_faked();
  }
  task<Result<std::vector<metadata::Doomed>>> doomed(Context, metadata::GroupId, metadata::ManifestId, std::size_t) override {
    co_return not_faked();
  }
  task<Result<std::vector<ListedManifest>>> manifests(Context, metadata::GroupId, metadata::ManifestId, std::size_t) override {
    co_return not_faked();
  }
  task<Result<std::vector<metadata::ManifestId>>> live_manifests(Context, metadata::GroupId,
                                                                 std::vector<metadata::ManifestId>) override {
    co_return not_faked();
  }
  task<Result<std::vector<metadata::BucketUsage>>> usage(Context, metadata::GroupId, UsagePosition, std::size_t) override {
    co_return not_faked();
  }
  task<Result<VersionedClusterState>> cluster_state(Context) override { co_return not_faked(); }
  task<Result<metadata::RecordPage>> records(Context, metadata::RecordPosition, std::size_t) override { co_return not_faked(); }
  task<Result<metadata::Statistics>> statistics(Context) override { co_return not_faked(); }
  task<Result<metadata::BucketPage>> bucket_page(Context, std::string, std::size_t) override { co_return not_faked(); }
  task<Result<metadata::TreePage>> tree(Context, metadata::TreeRequest) override { co_return not_faked(); }
  task<Result<metadata::TierPage>> tiering(Context, metadata::GroupId, metadata::TierRequest) override { co_return not_faked(); }
  task<Result<metadata::BlockPage>> blocks(Context, metadata::GroupId, metadata::BlockRequest) override {
    co_return metadata::BlockPage();  // no usable index, so callers scan the manifests
  }
  task<Result<metadata::VersionLogPage>> version_log(Context, metadata::VersionLogRequest) override { co_return not_faked(); }
  task<Result<metadata::ChangedBuckets>> changed_buckets(Context, metadata::GroupId, metadata::ChangePosition) override {
    co_return metadata::ChangedBuckets();  // not known, so callers read everything
  }
  task<Result<metadata::DirectoryChanges>> directory_changes(Context, metadata::ChangePosition) override {
    co_return metadata::DirectoryChanges();
  }

 protected:
  static Error not_faked() { return {Errc::internal, "not faked"}; }
};

}  // namespace gabion::test
