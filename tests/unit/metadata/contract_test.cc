// The contract of Metadata: what each command does, for every implementation.
#include <catch2/catch_test_macros.hpp>
#include <catch2/catch_template_test_macros.hpp>

#include "tests/unit/metadata/contract.h"

namespace gabion::metadata::test {

TEMPLATE_TEST_CASE("a bucket exists once and is found by its name until it is deleted", "", SUBJECTS) {
  TestType subject;
  const CommandResult made = subject.commit(create_bucket("b"));
  CHECK(made.outcome() == APPLIED);
  CHECK(made.bucket().owner() == "tenant");
  CHECK(made.bucket().created_us() != 0);
  const CommandResult again = subject.commit(create_bucket("b"));
  CHECK(again.outcome() == BUCKET_EXISTS);
  CHECK(again.bucket().id() == made.bucket().id());
  subject.commit(create_bucket("a"));
  CHECK(subject.run(subject.metadata().bucket(Context(), "b")).value().id() == made.bucket().id());
  const auto all = subject.run(subject.metadata().buckets(Context())).value();
  REQUIRE(all.size() == 2);
  CHECK(all[0].name() == "a");
  const auto owned = subject.run(subject.metadata().owned_buckets(Context(), {"tenant", "", "a", 10})).value();
  REQUIRE(owned.size() == 1);
  CHECK(owned[0].name() == "b");
  CHECK(statistics(subject).buckets == 2);
  CHECK(subject.commit(delete_bucket("b")).outcome() == APPLIED);
  CHECK(subject.commit(delete_bucket("b")).outcome() == NO_SUCH_BUCKET);
  CHECK(subject.run(subject.metadata().bucket(Context(), "b")).error().code == Errc::not_found);
  CHECK(subject.commit(put(made.bucket().id(), "k", "v")).outcome() == NO_SUCH_BUCKET);
  CHECK(make_bucket(subject, "b") != made.bucket().id());
}

TEMPLATE_TEST_CASE("no bucket is made over the quota of its owner or its maker", "", SUBJECTS) {
  TestType subject;
  const auto make = [&](const std::string& name, const std::string& owner, const std::string& maker) {
    Command command = create_bucket(name);
    CreateBucket& create = *command.mutable_create_bucket();
    create.set_owner(owner);
    create.set_maker(maker);
    create.set_owner_quota(2);
    create.set_maker_quota(1);
    return subject.commit(std::move(command)).outcome();
  };
  CHECK(make("other", "acme2", "zoe") == APPLIED);
  CHECK(make("a", "acme", "ann") == APPLIED);
  CHECK(make("b", "acme", "ann") == TOO_MANY_BUCKETS);
  CHECK(make("b", "acme", "bob") == APPLIED);
  CHECK(make("c", "acme", "cat") == TOO_MANY_BUCKETS);
  CHECK(make("a", "acme", "ann") == BUCKET_EXISTS);
  CHECK(subject.commit(delete_bucket("a")).outcome() == APPLIED);
  CHECK(make("c", "acme", "ann") == APPLIED);
}

TEMPLATE_TEST_CASE("a bucket has one document of a kind, whose revision its record tells, and takes it along", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  const auto set = [&](BucketId of, std::string content) {
    Command command;
    command.mutable_set_document()->set_bucket(of);
    command.mutable_set_document()->set_kind(DOCUMENT_POLICY);
    command.mutable_set_document()->set_content(std::move(content));
    return subject.commit(std::move(command));
  };
  const auto read = [&] { return subject.run(subject.metadata().document(Context(), bucket, DOCUMENT_POLICY)); };
  CHECK(read().error().code == Errc::not_found);
  const auto first = set(bucket, "first").bucket();
  REQUIRE(first.documents_size() == 1);
  CHECK(read().value().content() == "first");
  CHECK(read().value().revision() == first.documents(0).revision());

  const auto second = set(bucket, "second").bucket();
  REQUIRE(second.documents_size() == 1);
  CHECK(second.documents(0).revision() > first.documents(0).revision());
  CHECK(second.documents(0).content().empty());
  CHECK(read().value().content() == "second");
  const auto found = subject.run(subject.metadata().bucket(Context(), "bucket")).value();
  CHECK(found.documents(0).revision() == second.documents(0).revision());

  CHECK(set(bucket, "").bucket().documents_size() == 0);
  CHECK(read().error().code == Errc::not_found);
  set(bucket, "third");
  CHECK(subject.commit(delete_bucket("bucket")).outcome() == APPLIED);
  CHECK(read().error().code == Errc::not_found);
  CHECK(set(bucket, "late").outcome() == NO_SUCH_BUCKET);
}

TEMPLATE_TEST_CASE("a bucket with objects is not deleted, one with uploads is, and takes them along", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  subject.commit(put(bucket, "k", "v"));
  CHECK(subject.commit(delete_bucket("bucket")).outcome() == BUCKET_NOT_EMPTY);
  subject.commit(remove(bucket, "k"));
  subject.commit(create_upload(bucket, "k", "id"));
  subject.commit(put_part(bucket, "k", "id", 1, "block", 100));
  CHECK(subject.commit(delete_bucket("bucket")).outcome() == APPLIED);
  CHECK(manifests(subject) == 0);
  CHECK(doomed(subject).size() == 1);
  CHECK(subject.commit(put_part(bucket, "k", "id", 2, "block", 100)).outcome() == NO_SUCH_BUCKET);
}

TEMPLATE_TEST_CASE("an object is read as it was put, and the last put wins", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  const CommandResult first = subject.commit(put(bucket, "k", "one"));
  CHECK(first.outcome() == APPLIED);
  CHECK(first.version().modified_us() != 0);
  CHECK(first.version().sequence() != 0);
  CHECK(get(subject, bucket, "k").value().manifest.inline_data() == "one");
  const CommandResult second = subject.commit(put(bucket, "k", "two"));
  CHECK(second.version().sequence() > first.version().sequence());
  const Object object = get(subject, bucket, "k").value();
  CHECK(object.manifest.inline_data() == "two");
  CHECK(object.version.SerializeAsString() == second.version().SerializeAsString());
  CHECK(manifests(subject) == 1);
  CHECK(statistics(subject).objects == 1);
  CHECK(get(subject, bucket, "other").error().code == Errc::not_found);
  CHECK(get(subject, bucket + 1, "k").error().code == Errc::not_found);
  subject.commit(put(bucket, "empty", ""));
  CHECK(get(subject, bucket, "empty").value().version.manifest() == 0);
}

TEMPLATE_TEST_CASE("conditions of a put are decided on the current version", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  const auto none_any = [](Preconditions& c) { c.set_if_none_match_any(true); };
  const auto match_a = [](Preconditions& c) { c.add_if_match(etag_text("a")); };
  CHECK(subject.commit(with(put(bucket, "k", "a"), match_a)).outcome() == NO_SUCH_KEY);
  CHECK(subject.commit(with(put(bucket, "k", "a"), [](Preconditions& c) { c.set_if_match_any(true); })).outcome() == NO_SUCH_KEY);
  CHECK(subject.commit(with(put(bucket, "k", "a"), none_any)).outcome() == APPLIED);
  const CommandResult lost = subject.commit(with(put(bucket, "k", "b"), none_any));
  CHECK(lost.outcome() == PRECONDITION_FAILED);
  CHECK(lost.detail() == "If-None-Match");
  CHECK(subject.commit(with(put(bucket, "k", "b"), [](Preconditions& c) { c.add_if_none_match(etag_text("a")); })).outcome() ==
        PRECONDITION_FAILED);
  CHECK(
      subject
          .commit(with(put(bucket, "k", "b"), [](Preconditions& c) { c.add_if_none_match(etag_text("x")); }))
          .outcome() == APPLIED);
  const CommandResult mismatch = subject.commit(with(put(bucket, "k", "c"), match_a));
  CHECK(mismatch.outcome() == PRECONDITION_FAILED);
  CHECK(mismatch.detail() == "If-Match");
  const CommandResult matched = subject.commit(with(put(bucket, "k", "c"), [](Preconditions& c) {
    c.add_if_match(etag_text("z"));
    c.add_if_match(etag_text("b"));
  }));
  CHECK(matched.outcome() == APPLIED);
  const std::uint64_t sequence = matched.version().sequence();
  CHECK(
      subject.commit(with(put(bucket, "k", "d"), [&](Preconditions& c) { c.set_if_sequence(sequence - 1); }))
          .outcome() == STALE);
  CHECK(subject.commit(with(put(bucket, "k", "d"), [&](Preconditions& c) { c.set_if_sequence(sequence); })).outcome() == APPLIED);
  CHECK(get(subject, bucket, "k").value().manifest.inline_data() == "d");
  CHECK(manifests(subject) == 1);
}

TEMPLATE_TEST_CASE("a delete needs no object, and its conditions hold only against one", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  CHECK(subject.commit(remove(bucket, "k")).outcome() == APPLIED);
  CHECK(!subject.commit(remove(bucket, "k")).has_version());
  CHECK(subject.commit(remove(bucket + 9, "k")).outcome() == NO_SUCH_BUCKET);
  const CommandResult there = subject.commit(put(bucket, "k", "abc"));
  CHECK(subject.commit(with(remove(bucket, "k"), [](Preconditions& c) { c.add_if_match(etag_text("x")); }))
            .outcome() == PRECONDITION_FAILED);
  Command by_size = remove(bucket, "k");
  by_size.mutable_delete_object()->set_if_size(4);
  CHECK(subject.commit(by_size).outcome() == PRECONDITION_FAILED);
  Command by_time = remove(bucket, "k");
  by_time.mutable_delete_object()->set_if_modified_us(there.version().modified_us() + 2 * kSecond);
  CHECK(subject.commit(by_time).outcome() == PRECONDITION_FAILED);
  CHECK(subject.commit(with(remove(bucket, "k"), [](Preconditions& c) { c.set_if_sequence(1000); })).outcome() == STALE);
  CHECK(get(subject, bucket, "k").has_value());
  Command right = with(remove(bucket, "k"), [](Preconditions& c) { c.add_if_match(etag_text("abc")); });
  right.mutable_delete_object()->set_if_size(3);
  right.mutable_delete_object()->set_if_modified_us(there.version().modified_us() / kSecond * kSecond);
  const CommandResult gone = subject.commit(right);
  CHECK(gone.outcome() == APPLIED);
  CHECK(gone.version().size() == 3);
  CHECK(get(subject, bucket, "k").error().code == Errc::not_found);
  CHECK(statistics(subject).objects == 0);
}

TEMPLATE_TEST_CASE("DeleteObjects decides each key by itself", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  subject.commit(put(bucket, "a", "1"));
  subject.commit(put(bucket, "b", "2"));
  Command command;
  for (const char* key : {"a", "b", "c"}) *command.mutable_delete_objects()->add_objects() = remove(bucket, key).delete_object();
  command.mutable_delete_objects()->mutable_objects(1)->mutable_conditions()->add_if_match(etag_text("x"));
  const CommandResult result = subject.commit(command);
  REQUIRE(result.each_size() == 3);
  CHECK(result.each(0).outcome() == APPLIED);
  CHECK(result.each(1).outcome() == PRECONDITION_FAILED);
  CHECK(result.each(2).outcome() == APPLIED);
  CHECK(!get(subject, bucket, "a").has_value());
  CHECK(get(subject, bucket, "b").has_value());
}

TEMPLATE_TEST_CASE("versions are found by their ids and listed with what is known of them", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  subject.commit(put(bucket, "k", "null"));
  Command second = put(bucket, "k", "second"), hide = remove(bucket, "k");
  second.mutable_put_object()->set_versioning(VERSIONING_ENABLED);
  hide.mutable_delete_object()->set_versioning(VERSIONING_ENABLED);
  const std::string id = subject.commit(second).version().version_id();
  const Version marker = subject.commit(hide).version();
  const auto version = [&](const std::string& name) {
    return subject.run(subject.metadata().version(Context(), bucket, "k", name, Metadata::With::manifest));
  };
  CHECK(version("")->manifest.inline_data() == "null");
  CHECK(version(id)->manifest.inline_data() == "second");
  CHECK(version(marker.version_id())->version.delete_marker());
  CHECK(version("12345678").error().code == Errc::not_found);
  CHECK(get(subject, bucket, "k").error().code == Errc::not_found);

  ListVersionsRequest request;
  request.bucket = bucket;
  request.limit = 2;
  const VersionPage first = subject.run(subject.metadata().list_versions(Context(), request)).value();
  REQUIRE(first.versions.size() == 2);
  CHECK(first.truncated);
  CHECK(first.versions[0].delete_marker);
  CHECK(first.versions[0].current);
  CHECK(first.versions[1].superseded == marker.modified_us());
  request.key_marker = first.next_key_marker;
  request.version_marker = first.next_version_marker;
  const VersionPage rest = subject.run(subject.metadata().list_versions(Context(), request)).value();
  REQUIRE(rest.versions.size() == 1);
  CHECK(rest.versions[0].version_id.empty());
  CHECK(rest.next_version_marker == "");
}

TEMPLATE_TEST_CASE("Last-Modified of a key never runs backwards", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  Command early = put(bucket, "k", "1");
  early.set_time_us(5000 * kSecond);
  subject.commit(early);
  Command back = put(bucket, "k", "2");
  back.set_time_us(4000 * kSecond);
  CHECK(subject.commit(back).version().modified_us() == 5000 * kSecond);
  Command on = put(bucket, "k", "3");
  on.set_time_us(6000 * kSecond);
  CHECK(subject.commit(on).version().modified_us() == 6000 * kSecond);
}

TEMPLATE_TEST_CASE(
    "blocks are doomed when their last reference goes, confirmed after a second look, and then finished", "",
    SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  const CommandResult source = subject.commit(put_blocks(bucket, "k", "block", 1000));
  CHECK(subject.commit(copy(bucket, "copy", source.version())).outcome() == APPLIED);
  CHECK(subject.commit(copy(bucket, "k", source.version())).outcome() == APPLIED);  // onto itself
  CHECK(get(subject, bucket, "copy").value().manifest.blocks(0).length() == 1000);
  subject.commit(put(bucket, "k", "new"));
  CHECK(doomed(subject).empty());
  subject.commit(remove(bucket, "copy"));
  const auto entries = doomed(subject);
  REQUIRE(entries.size() == 1);
  const ManifestId id = source.version().manifest();
  CHECK(entries[0].manifest() == id);
  CHECK(entries[0].blocks(0).id() == etag_bytes("block"));
  CHECK(entries[0].data_shards() == 4);
  CHECK(!entries[0].confirmed());
  CHECK(subject.run(subject.metadata().manifest(Context(), kRootGroup, id)).error().code == Errc::not_found);
  CHECK(subject.commit(copy(bucket, "late", source.version())).outcome() == SOURCE_GONE);

  Command finish, confirm;
  finish.mutable_finish_doomed()->add_manifests(id);
  confirm.mutable_confirm_doomed()->add_manifests(id);
  confirm.mutable_confirm_doomed()->add_manifests(id + 100);
  subject.commit(finish);
  CHECK(doomed(subject).size() == 1);  // not before it was confirmed
  for (int i = 0; i < 2; ++i) {
    const CommandResult confirmed = subject.commit(confirm);
    REQUIRE(confirmed.confirmed_size() == 1);
    CHECK(confirmed.confirmed(0) == id);
  }
  CHECK(doomed(subject)[0].confirmed());
  subject.commit(finish);
  CHECK(subject.commit(finish).outcome() == APPLIED);
  CHECK(doomed(subject).empty());
  CHECK(statistics(subject).doomed_pending == 0);
}

TEMPLATE_TEST_CASE("repair intents are kept by block until all shards are healthy or the block is gone", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  Command command = put_blocks(bucket, "k", "block", 1000);
  RepairIntent& intent = *command.mutable_put_object()->add_intents();
  intent.set_block(etag_bytes("block"));
  intent.add_shards(3);
  const ManifestId id = subject.commit(command).version().manifest();
  Command more;
  *more.mutable_add_repairs()->add_intents() = intent;
  more.mutable_add_repairs()->mutable_intents(0)->set_manifest(id);
  more.mutable_add_repairs()->mutable_intents(0)->add_shards(1);
  *more.mutable_add_repairs()->add_intents() = intent;
  more.mutable_add_repairs()->mutable_intents(1)->set_block(etag_bytes("gone"));
  more.mutable_add_repairs()->mutable_intents(1)->set_manifest(id + 50);
  subject.commit(more);
  auto pending = repairs(subject);
  REQUIRE(pending.size() == 1);
  CHECK(pending[0].manifest() == id);
  REQUIRE(pending[0].shards_size() == 2);
  CHECK(pending[0].shards(0) == 1);
  CHECK(pending[0].shards(1) == 3);
  CHECK(subject.run(subject.metadata().repairs(Context(), kRootGroup, pending[0].block(), 10)).value().empty());
  Command healed;
  healed.mutable_finish_repair()->set_block(etag_bytes("block"));
  healed.mutable_finish_repair()->add_shards(1);
  subject.commit(healed);
  CHECK(repairs(subject)[0].shards_size() == 1);
  CHECK(statistics(subject).repairs_pending == 1);
  subject.commit(remove(bucket, "k"));
  CHECK(repairs(subject).empty());
  CHECK(statistics(subject).repairs_pending == 0);
}

TEMPLATE_TEST_CASE("the journal has every change of a bucket in order, and is trimmed by time", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  const BucketId other = make_bucket(subject, "other");
  WallMicros at = 1000;
  const auto timed = [&](Command command) {
    command.set_time_us(at += 1000);
    return subject.commit(command);
  };
  timed(put(bucket, "a", "1"));
  timed(put(other, "x", "1"));
  timed(put(bucket, "b", "2"));
  timed(remove(bucket, "a"));
  const auto entries = subject.run(subject.metadata().journal(Context(), kRootGroup, bucket, 0, 100)).value().entries;
  REQUIRE(entries.size() == 3);
  CHECK(entries[0].key() == "a");
  CHECK(entries[0].sequence() < entries[1].sequence());
  CHECK(entries[2].kind() == JOURNAL_DELETE);
  const auto rest = subject.run(subject.metadata().journal(Context(), kRootGroup, bucket, entries[1].sequence(), 100)).value();
  CHECK(rest.entries.size() == 1);
  CHECK(rest.head == entries[2].sequence());
  CHECK(rest.trimmed == 0);
  CHECK(subject.run(subject.metadata().journal(Context(), kRootGroup, bucket, 0, 2)).value().entries.size() == 2);
  Command trim;
  trim.mutable_trim_journal()->set_before_us(4000);
  trim.mutable_trim_journal()->set_limit(1);
  subject.commit(trim);
  CHECK(subject.run(subject.metadata().journal(Context(), kRootGroup, bucket, 0, 100)).value().entries.size() == 2);
  trim.mutable_trim_journal()->set_limit(100);
  subject.commit(trim);
  CHECK(subject.run(subject.metadata().journal(Context(), kRootGroup, bucket, 0, 100)).value().entries.size() == 2);
  CHECK(subject.run(subject.metadata().journal(Context(), kRootGroup, other, 0, 100)).value().entries.empty());
}

TEMPLATE_TEST_CASE("the cluster state is replaced only by those who have seen it", "", SUBJECTS) {
  TestType subject;
  CHECK(subject.run(subject.metadata().cluster_state(Context())).error().code == Errc::not_found);
  Command set;
  set.mutable_set_cluster_state()->mutable_state()->set_ring("one");
  CHECK(subject.commit(set).outcome() == APPLIED);
  CHECK(subject.commit(set).outcome() == STALE);
  const auto seen = subject.run(subject.metadata().cluster_state(Context())).value();
  CHECK(seen.state.ring() == "one");
  set.mutable_set_cluster_state()->set_expected_version(seen.version);
  CHECK(subject.commit(set).outcome() == APPLIED);
  CHECK(subject.run(subject.metadata().cluster_state(Context())).value().version > seen.version);
}

TEMPLATE_TEST_CASE("what cannot be applied is refused before it is logged", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  const auto code = [&](Command command) {
    return subject.run(subject.metadata().commit(Context(), std::move(command))).error().code;
  };
  CHECK(code(Command()) == Errc::invalid);
  CHECK(code(put(bucket, std::string("a\0b", 3), "v")) == Errc::invalid);
  CHECK(code(put(bucket, "", "v")) == Errc::invalid);
  CHECK(code(put(bucket, std::string(1025, 'k'), "v")) == Errc::too_large);
  CHECK(code(put(bucket, "k", std::string(5 * MiB, 'v'))) == Errc::too_large);
  Context late;
  late.deadline = TimePoint(Duration(0));
  CHECK(subject.run(subject.metadata().commit(late, put(bucket, "k", "v"))).error().code == Errc::deadline);
  CHECK(get(subject, bucket, "k").error().code == Errc::not_found);
}

}  // namespace gabion::metadata::test
