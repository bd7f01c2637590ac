// What a group remembers of its latest changes, and the reads of the directory in parts.
#include <catch2/catch_template_test_macros.hpp>
#include <catch2/catch_test_macros.hpp>

#include "metadata/state/recent_changes.h"
#include "metadata/state/replay_levels.h"
#include "metadata/tree.pb.h"
#include "tests/unit/metadata/contract.h"

namespace gabion::metadata::test {
namespace {

using Ids = std::vector<BucketId>;

Changes one_row(Table table, const std::string& row) {
  Changes changes;
  changes[static_cast<std::size_t>(table)][row] = "value";
  return changes;
}

void write_entry(RecentChanges& recent, BucketId bucket, std::uint64_t index) {
  recent.begin_write(one_row(Table::journal, keys::journal(bucket, index)), index);
  recent.end_write(index);
}

}  // namespace

TEMPLATE_TEST_CASE("a group tells which buckets have changed since a position", "", SimSubject, RealSubject, RemoteSubject,
                   ClusterSubject) {
  TestType subject;
  const auto since = [&](ChangePosition position) {
    return subject.run(subject.metadata().changed_buckets(Context(), kRootGroup, position)).value();
  };
  const BucketId a = make_bucket(subject, "a"), b = make_bucket(subject, "b"), c = make_bucket(subject, "c");
  subject.commit(put(c, "k", "v"));
  subject.commit(create_upload(c, "big", "upload"));
  const ChangedBuckets first = since(std::nullopt);
  CHECK_FALSE(first.known);
  CHECK(since(first.position).known);
  CHECK(since(first.position).buckets.empty());
  for (const BucketId bucket : {b, a, b}) subject.commit(put(bucket, "k", "v"));
  const ChangedBuckets second = since(first.position);
  CHECK(second.buckets == Ids{a, b});
  subject.commit(put_part(c, "big", "upload", 1, "part", 100));  // usage without a journal entry
  CHECK(since(second.position).buckets == Ids{c});
  CHECK(since(first.position).buckets == Ids{a, b, c});
  CHECK_FALSE(since(second.position + 1000).known);
}

TEMPLATE_TEST_CASE("the directory is read in pages, and by its changes", "", SimSubject, RealSubject, RemoteSubject,
                   ClusterSubject) {
  TestType subject;
  for (const char* name : {"a", "a-1", "b"}) make_bucket(subject, name);
  const BucketPage page = subject.run(subject.metadata().bucket_page(Context(), "", 1)).value();
  REQUIRE(page.buckets.size() == 1);
  CHECK(page.more);
  const BucketPage rest = subject.run(subject.metadata().bucket_page(Context(), "a", 2)).value();
  REQUIRE(rest.buckets.size() == 2);
  CHECK(rest.buckets[0].name() == "a-1");
  CHECK_FALSE(rest.more);

  const auto since = [&](ChangePosition position) {
    return subject.run(subject.metadata().directory_changes(Context(), position)).value();
  };
  const DirectoryChanges first = since(std::nullopt);
  CHECK_FALSE(first.known);
  subject.commit(put(page.buckets[0].id(), "k", "v"));
  CHECK(since(first.position).changed.empty());
  subject.commit(delete_bucket("b"));
  const BucketId made = make_bucket(subject, "c");
  const DirectoryChanges second = since(first.position);
  CHECK(second.known);
  REQUIRE(second.changed.size() == 1);
  CHECK(second.changed[0].id() == made);
  CHECK(second.removed == std::vector<std::string>{"b"});
  CHECK(since(second.position).removed.empty());
}

TEMPLATE_TEST_CASE("the tree of a disk is read through every implementation", "", SUBJECTS) {
  TestType subject;
  subject.commit(raise_level(kLevelDisks));
  Command create = create_bucket("disk");
  create.mutable_create_bucket()->set_disk(true);
  create.mutable_create_bucket()->set_versioning(VERSIONING_ENABLED);
  TreeRequest request;
  request.set_bucket(subject.commit(create).bucket().id());
  Command file = put(request.bucket(), "folder/file", "v");
  file.mutable_put_object()->set_versioning(VERSIONING_ENABLED);
  REQUIRE(subject.commit(file).outcome() == APPLIED);
  request.set_limit(10);
  request.set_read(TREE_CHILDREN);
  request.set_path("folder/");
  const TreePage children = subject.run(subject.metadata().tree(Context(), request)).value();
  REQUIRE(children.entries_size() == 1);
  CHECK(children.entries(0).path() == "folder/file");
  request.set_read(TREE_FIND);
  CHECK(subject.run(subject.metadata().tree(Context(), request)).value().subject().state().is_folder());
  request.set_path("missing");
  CHECK(subject.run(subject.metadata().tree(Context(), request)).error().code == Errc::not_found);
}

TEST_CASE("after a restart a group does not claim to know earlier changes") {
  ColdSubject subject;
  const std::uint64_t before = subject.run(subject.metadata().changed_buckets(Context(), kRootGroup, {})).value().position;
  subject.commit(put(make_bucket(subject), "k", "v"));
  CHECK_FALSE(subject.run(subject.metadata().changed_buckets(Context(), kRootGroup, before)).value().known);
  CHECK_FALSE(subject.run(subject.metadata().directory_changes(Context(), before)).value().known);
}

TEST_CASE("changes from before the state was opened, or beyond the capacity, are unknown") {
  RecentChanges recent;
  recent.start_at(10);
  CHECK_FALSE(recent.buckets_since(9).known);
  std::uint64_t index = 10;
  write_entry(recent, 1, ++index);
  for (std::size_t i = 0; i < 2 * RecentChanges::kBucketsMax; ++i) write_entry(recent, 2, ++index);
  CHECK(recent.buckets_since(10).buckets == Ids{1, 2});  // a busy bucket takes one place
  for (BucketId bucket = 3; bucket <= RecentChanges::kBucketsMax + 1; ++bucket) write_entry(recent, bucket, ++index);
  CHECK_FALSE(recent.buckets_since(10).known);
  CHECK(recent.buckets_since(11).buckets.size() == RecentChanges::kBucketsMax);
}

TEST_CASE("during a write its names are reported already, but neither its buckets nor its position") {
  RecentChanges recent;
  Changes changes = one_row(Table::other, keys::bucket_by_name("photos"));
  changes[static_cast<std::size_t>(Table::journal)][keys::journal(7, 1)] = "entry";
  recent.begin_write(changes, 1);
  CHECK(recent.names_since(0).names == std::vector<std::string>{"photos"});
  CHECK(recent.names_since(0).position == 0);
  CHECK(recent.buckets_since(0).buckets.empty());
  recent.end_write(1);
  CHECK(recent.buckets_since(0).buckets == Ids{7});
  CHECK(recent.names_since(1).names.empty());
}

}  // namespace gabion::metadata::test
