// The contract of Metadata for what the Swift API needs: attributes, links, counts, expiry and listings in reverse.
#include <catch2/catch_template_test_macros.hpp>
#include <catch2/catch_test_macros.hpp>

#include "metadata/state/replay_levels.h"
#include "tests/unit/metadata/contract.h"
#include "tests/unit/metadata/group_machine.h"
#include "tests/unit/metadata/swift_commands.h"

namespace gabion::metadata::test {
namespace {

BucketId make_swift_bucket(Subject& subject, const std::string& name = "bucket") {
  subject.commit(raise_level(kLevelSwift));
  return make_bucket(subject, name);
}

ObjectLink dynamic_link(const std::string& target = "segments/prefix") {
  ObjectLink link;
  link.set_kind(LINK_DYNAMIC);
  link.set_target(target);
  return link;
}

Command linked(Command put, const ObjectLink& link) {
  *put.mutable_put_object()->mutable_version()->mutable_link() = link;
  return put;
}

std::string expired_keys(const ExpiredPage& page) {
  std::string keys;
  for (const ExpiredObject& object : page.objects) keys += object.key + " ";
  return keys;
}

}  // namespace

TEMPLATE_TEST_CASE("new attributes replace the old ones and leave the bytes, the sequence and the time", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_swift_bucket(subject, std::string(254, 'N') + "\xc3\xa4");
  Command first = expiring(linked(put(bucket, "k", "bytes"), dynamic_link()), 77);
  first.mutable_put_object()->mutable_version()->set_content_type("text/plain");
  first.mutable_put_object()->mutable_version()->add_headers()->set_name("Cache-Control");
  first.mutable_put_object()->mutable_version()->add_tags()->set_name("tag");
  const Version old = subject.commit(first).version();

  Command change = post(bucket, "k");
  change.set_time_us(old.modified_us() + kSecond);
  change.mutable_origin()->set_cause(CAUSE_PUT_ATTRIBUTES);
  ChangeVersion::Attributes& attributes = *change.mutable_change_version()->mutable_attributes();
  for (int i = 0; i < 90; ++i) attributes.add_user_metadata()->set_value(std::string(45, 'v'));
  change.mutable_change_version()->set_if_sequence(old.sequence() + 1);
  CHECK(subject.commit(change).outcome() == STALE);
  change.mutable_change_version()->set_if_sequence(old.sequence());
  CHECK(subject.commit(change).outcome() == APPLIED);

  const Object now = get(subject, bucket, "k").value();
  CHECK(now.manifest.inline_data() == "bytes");
  CHECK(now.version.sequence() == old.sequence());
  CHECK(now.version.modified_us() == old.modified_us());
  CHECK(now.version.posted_us() == old.modified_us() + kSecond);
  CHECK(now.version.content_type() == "text/plain");
  CHECK(now.version.user_metadata_size() == 90);
  CHECK(now.version.tags_size() == 1);
  CHECK(now.version.headers_size() == 0);
  CHECK(now.version.delete_at_us() == 0);
  CHECK_FALSE(now.version.has_link());
  const JournalPage journal = subject.run(subject.metadata().journal(Context(), kRootGroup, bucket, 0, 10)).value();
  CHECK(journal.entries.back().kind() == JOURNAL_CHANGE);

  attributes.set_content_type("text/html");
  *attributes.mutable_link() = dynamic_link();
  const Version again = subject.commit(change).version();
  CHECK(again.content_type() == "text/html");
  CHECK(again.link().target() == "segments/prefix");
  CHECK(subject.commit(copy(bucket, "copy", again)).version().posted_us() == 0);
  CHECK(subject.commit(append(bucket, "k", "more", 4, 5)).detail() == "LINK");
  CHECK(subject.commit(post(bucket, "missing")).outcome() == NO_SUCH_KEY);
}

TEMPLATE_TEST_CASE("listings go backwards, end at a key and show attributes on request", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_swift_bucket(subject);
  for (const char* key : {"a", "b/1", "b/2", "d"}) subject.commit(put(bucket, key, "x"));
  for (int i = 0; i < 12; ++i) subject.commit(under(VERSIONING_ENABLED, put(bucket, "c", "x")));
  Command change = post(bucket, "c", 99);
  change.mutable_change_version()->mutable_attributes()->set_content_type("text/plain");
  *change.mutable_change_version()->mutable_attributes()->mutable_link() = dynamic_link();
  const Version posted = subject.commit(change).version();

  ListRequest request;
  request.bucket = bucket;
  request.delimiter = "/";
  request.after = "b/1";
  request.before = "d";
  request.reverse = true;
  ObjectPage page = subject.run(subject.metadata().list_objects(Context(), request)).value();
  REQUIRE(page.objects.size() == 1);
  CHECK(page.common_prefixes.empty());
  CHECK(page.objects[0].link != nullptr);
  request.exact_after = request.attributes = true;
  page = subject.run(subject.metadata().list_objects(Context(), request)).value();
  REQUIRE(page.objects.size() == 1);
  CHECK(page.last == "b/");
  CHECK(page.objects[0].content_type == "text/plain");
  CHECK(page.objects[0].posted == posted.posted_us());
  CHECK(page.objects[0].delete_at == 99);
  REQUIRE(page.objects[0].link != nullptr);
  CHECK(page.objects[0].link->kind() == LINK_DYNAMIC);

  ListVersionsRequest versions;
  versions.bucket = bucket;
  versions.before = "d";
  versions.reverse = versions.attributes = true;
  const VersionPage all = subject.run(subject.metadata().list_versions(Context(), versions)).value();
  REQUIRE(all.versions.size() == 15);
  CHECK(all.versions[11].current);
  CHECK(all.versions[11].content_type == "text/plain");
  CHECK(all.versions[14].key == "a");
}

TEMPLATE_TEST_CASE("a bucket's count has its current objects, also those from before the level was raised", "", SUBJECTS) {
  TestType subject;
  const BucketId plain = make_bucket(subject, "plain");
  subject.commit(put(plain, "old", "12345"));
  const BucketId versioned = make_swift_bucket(subject, "versioned");
  subject.commit(put(plain, "new", "1"));
  subject.commit(put(plain, "new", "12"));
  subject.commit(create_upload(plain, "upload", "id"));
  subject.commit(put_part(plain, "upload", "id", 1, "part", 100));
  subject.commit(under(VERSIONING_ENABLED, put(versioned, "kept", "1")));
  subject.commit(under(VERSIONING_ENABLED, put(versioned, "kept", "123")));
  subject.commit(under(VERSIONING_ENABLED, put(versioned, "hidden", "1234")));
  subject.commit(under(VERSIONING_ENABLED, remove(versioned, "hidden")));
  const auto counts = [&](std::vector<BucketId> buckets) {
    return subject.run(subject.metadata().counts(Context(), {std::move(buckets)})).value().counts;
  };
  CHECK(counts({versioned, 9999, plain}) == std::vector<BucketCount>{{1, 3}, {0, 0}, {2, 7}});
  subject.commit(complete(plain, "upload", "id", {{1, "part"}}));
  CHECK(counts({plain}) == std::vector<BucketCount>{{3, 107}});
}

TEMPLATE_TEST_CASE("the expiry index has the current versions that are due, also those that come late", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_swift_bucket(subject);
  const WallMicros soon = subject.commit(put(bucket, "never", "x")).version().modified_us() + 3600 * kSecond;
  subject.commit(expiring(put(bucket, "second", "x"), soon + 2));
  subject.commit(expiring(put(bucket, "first", "x"), soon + 1));
  for (const char* key : {"replaced", "deleted", "postponed"}) subject.commit(expiring(put(bucket, key, "x"), soon));
  subject.commit(put(bucket, "replaced", "y"));
  subject.commit(remove(bucket, "deleted"));
  subject.commit(post(bucket, "postponed", soon + 100));
  const auto due = [&](const ExpiryPosition& after, std::size_t limit) {
    return subject.run(subject.metadata().expired(Context(), kRootGroup, {after, soon + 10, limit})).value();
  };
  const ExpiredPage one = due({}, 1);
  REQUIRE(expired_keys(one) == "first ");
  CHECK(one.objects[0].bucket == bucket);
  CHECK(one.objects[0].delete_at == soon + 1);
  CHECK(one.more);
  const ExpiredPage two = due(one.next, 10);
  CHECK(expired_keys(two) == "second ");
  CHECK_FALSE(two.more);
  CHECK(expired_keys(due(two.next, 10)).empty());

  Command removal = remove(bucket, "first");
  removal.mutable_delete_object()->set_if_delete_at_us(soon);
  CHECK(subject.commit(removal).outcome() == STALE);
  removal.mutable_delete_object()->set_if_delete_at_us(soon + 1);
  CHECK(subject.commit(removal).outcome() == APPLIED);
  CHECK(subject.commit(removal).outcome() == STALE);
  subject.commit(remove(bucket, "second"));
  subject.commit(post(bucket, "never", 1));
  CHECK(expired_keys(due(two.next, 10)) == "never ");
}

TEST_CASE("what Swift needs is refused at level 0, where no new row is written") {
  GroupMachine group;
  const BucketId bucket = group.apply(create_bucket("b")).bucket().id();
  group.apply(put(bucket, "k", "x"));
  std::vector<Command> commands{expiring(put(bucket, "k", "x"), 1), linked(put(bucket, "k", "x"), dynamic_link()),
                                post(bucket, "k"), count_current(1)};
  commands.emplace_back(create_upload(bucket, "k", "id"))
      .mutable_create_upload()
      ->mutable_upload()
      ->mutable_attributes()
      ->set_delete_at_us(1);
  commands.emplace_back(create_bucket("c")).mutable_create_bucket()->add_documents()->set_kind(DOCUMENT_SWIFT);
  commands.emplace_back().mutable_set_document()->set_kind(DOCUMENT_SWIFT);
  commands.emplace_back(remove(bucket, "k")).mutable_delete_object()->set_if_delete_at_us(0);
  const DeleteObject conditional = commands.back().delete_object();
  *commands.emplace_back().mutable_delete_objects()->add_objects() = conditional;
  for (const Command& command : commands) CHECK(group.apply(command).detail() == "level");
  CHECK_FALSE(group.store().get(Table::other, keys::count(bucket), ReadMode::wait).value());
  group.apply(raise_level(kLevelSwift));
  for (const Command& command : commands) CHECK(group.apply(command).detail().empty());
}

TEST_CASE("a locked version keeps its attributes, and a link must be of a known kind and bounded") {
  GroupMachine group;
  group.apply(raise_level(kLevelSwift));
  const BucketId bucket = group.apply(create_bucket("b")).bucket().id();
  Command locked = under(VERSIONING_ENABLED, put(bucket, "k", "x"));
  locked.mutable_put_object()->mutable_version()->mutable_lock()->set_mode(LOCK_GOVERNANCE);
  locked.mutable_put_object()->mutable_version()->mutable_lock()->set_until_us(1000);
  group.apply(locked);
  Command change = post(bucket, "k", 5);
  CHECK(group.outcome(change) == LOCKED);
  change.set_time_us(1000);
  CHECK(group.outcome(change) == APPLIED);

  change.mutable_change_version()->set_version_id("");
  CHECK(validate(change).error().code == Errc::invalid);
  CHECK(validate(linked(put(bucket, "k", ""), ObjectLink())).error().code == Errc::invalid);
  CHECK(validate(linked(put(bucket, "k", ""), dynamic_link(std::string(9000, 'x')))).error().code == Errc::too_large);
}

TEST_CASE("a page with long attributes is cut short of the size of a response, and goes on") {
  GroupMachine group;
  group.apply(raise_level(kLevelSwift));
  ListRequest request;
  request.bucket = group.apply(create_bucket("b")).bucket().id();
  request.attributes = true;
  for (char key = 'a'; key <= 'p'; ++key) {
    Command command = put(request.bucket, {key}, "");
    command.mutable_put_object()->mutable_version()->set_content_type(std::string(MiB, 't'));
    group.apply(command);
  }
  const ObjectPage page = reads::list_objects(group.state(), request).value();
  CHECK(page.objects.size() == 12);
  CHECK(page.truncated);
  request.after = page.last;
  CHECK(reads::list_objects(group.state(), request).value().objects.size() == 4);
}

TEST_CASE("a listing in reverse is broken off among very many delete markers, and goes on") {
  GroupMachine group;
  ListRequest request;
  request.bucket = group.apply(create_bucket("b")).bucket().id();
  request.reverse = true;
  group.apply(put(request.bucket, "0", "x"));
  for (int batch = 0; batch < 11; ++batch) {
    Command markers;
    for (int i = 0; i < 1000; ++i) {
      const Command marker = under(VERSIONING_ENABLED, remove(request.bucket, std::to_string(1 + batch * 1000 + i)));
      *markers.mutable_delete_objects()->add_objects() = marker.delete_object();
    }
    group.apply(markers);
  }
  const ObjectPage first = reads::list_objects(group.state(), request).value();
  REQUIRE(first.broken_off);
  request.before = first.last;
  const ObjectPage second = reads::list_objects(group.state(), request).value();
  CHECK(second.last == "0");
  CHECK_FALSE(second.truncated);
}

}  // namespace gabion::metadata::test
