// The contract of Metadata for uploads in parts, for every implementation.
#include <catch2/catch_template_test_macros.hpp>

#include "tests/unit/metadata/contract.h"

namespace gabion::metadata::test {

TEMPLATE_TEST_CASE("a completed upload is one object made of its parts, and no bytes move", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  Command create = create_upload(bucket, "k", "id");
  create.mutable_create_upload()->mutable_upload()->mutable_attributes()->set_content_type("text/plain");
  subject.commit(create);
  CHECK(subject.commit(put_part(bucket, "k", "id", 1, "one", 100)).outcome() == APPLIED);
  subject.commit(put_part(bucket, "k", "id", 2, "unlisted", 50));
  subject.commit(put_part(bucket, "k", "id", 3, "old", 70));
  CHECK(doomed(subject).empty());
  subject.commit(put_part(bucket, "k", "id", 3, "three", 80));  // overwrites
  CHECK(doomed(subject).size() == 1);
  CHECK(subject.commit(put_part(bucket, "other", "id", 1, "x", 1)).outcome() == NO_SUCH_UPLOAD);
  CHECK(subject.commit(put_part(bucket, "k", "id", 10001, "x", 1)).outcome() == INVALID_PART);
  CHECK(!get(subject, bucket, "k").has_value());

  const auto wrong = [&](const std::vector<std::pair<std::uint32_t, std::string>>& parts) {
    const CommandResult result = subject.commit(complete(bucket, "k", "id", parts));
    CHECK(result.outcome() == INVALID_PART);
    return result.part();
  };
  CHECK(wrong({{1, "one"}, {3, "old"}}) == 3);
  CHECK(wrong({{1, "one"}, {4, "three"}}) == 4);
  CHECK(wrong({{3, "three"}, {1, "one"}}) == 1);
  CHECK(wrong({}) == 0);
  const CommandResult done = subject.commit(complete(bucket, "k", "id", {{1, "one"}, {3, "three"}}));
  REQUIRE(done.outcome() == APPLIED);
  const Object object = get(subject, bucket, "k").value();
  CHECK(object.version.size() == 180);
  CHECK(object.version.content_type() == "text/plain");
  CHECK(object.version.etag_parts() == 2);
  REQUIRE(object.manifest.slices_size() == 2);
  CHECK(object.manifest.slices(1).length() == 80);
  CHECK(object.manifest.parts(1).number() == 3);
  CHECK(doomed(subject).size() == 2);  // and the part that was not listed

  const CommandResult again = subject.commit(complete(bucket, "k", "id", {{1, "one"}, {3, "three"}}));
  CHECK(again.SerializeAsString() == done.SerializeAsString());
  CHECK(subject.commit(complete(bucket, "k", "id", {{1, "one"}})).outcome() == NO_SUCH_UPLOAD);
  CHECK(subject.commit(abort_upload(bucket, "k", "id")).outcome() == NO_SUCH_UPLOAD);
  subject.commit(remove(bucket, "k"));
  CHECK(doomed(subject).size() == 4);
  CHECK(manifests(subject) == 0);
}

TEMPLATE_TEST_CASE("an aborted upload is gone with its parts", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  CHECK(subject.commit(abort_upload(bucket, "k", "id")).outcome() == NO_SUCH_UPLOAD);
  subject.commit(create_upload(bucket, "k", "id"));
  subject.commit(put_part(bucket, "k", "id", 1, "one", 100));
  CHECK(subject.commit(abort_upload(bucket, "k", "id")).outcome() == APPLIED);
  CHECK(subject.commit(complete(bucket, "k", "id", {{1, "one"}})).outcome() == NO_SUCH_UPLOAD);
  CHECK(manifests(subject) == 0);
  CHECK(doomed(subject).size() == 1);
}

TEMPLATE_TEST_CASE("a change of the key during an upload defeats the conditions of its completion", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  const auto none_any = [](Preconditions& c) { c.set_if_none_match_any(true); };
  const auto match_a = [](Preconditions& c) { c.add_if_match(etag_text("a")); };
  const auto begin = [&](const std::string& id) {
    subject.commit(create_upload(bucket, "k", id));
    subject.commit(put_part(bucket, "k", id, 1, "one", 10));
  };
  const auto end = [&](const std::string& id, auto condition) {
    return subject.commit(with(complete(bucket, "k", id, {{1, "one"}}), condition)).outcome();
  };
  begin("1");
  CHECK(end("1", match_a) == NO_SUCH_KEY);
  subject.commit(put(bucket, "k", "a"));
  CHECK(end("1", none_any) == PRECONDITION_FAILED);
  CHECK(end("1", match_a) == CONDITION_CONFLICT);  // put since
  subject.commit(remove(bucket, "k"));
  CHECK(end("1", none_any) == CONDITION_CONFLICT);  // deleted since
  begin("2");
  CHECK(end("2", none_any) == APPLIED);
  subject.commit(put(bucket, "k", "a"));
  begin("3");
  CHECK(end("3", [](Preconditions& c) { c.add_if_match(etag_text("b")); }) == PRECONDITION_FAILED);
  CHECK(end("3", match_a) == APPLIED);
}

TEMPLATE_TEST_CASE("a part copied from a composite object refers to the leaves, and keeps them alive", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  subject.commit(create_upload(bucket, "source", "s"));
  subject.commit(put_part(bucket, "source", "s", 1, "one", 100));
  subject.commit(put_part(bucket, "source", "s", 2, "two", 100));
  const CommandResult source = subject.commit(complete(bucket, "source", "s", {{1, "one"}, {2, "two"}}));
  subject.commit(create_upload(bucket, "k", "id"));
  const auto share = [&](std::uint32_t number, std::uint64_t offset, std::uint64_t length) {
    Command command = put_part(bucket, "k", "id", number, "part", 0);
    Slice& slice = *command.mutable_put_part()->add_shares();
    slice.set_manifest(source.version().manifest());
    slice.set_offset(offset);
    slice.set_length(length);
    return subject.commit(command);
  };
  CHECK(share(1, 50, 100).version().size() == 100);
  CHECK(share(2, 0, 100).outcome() == APPLIED);  // all of the first leaf
  CHECK(share(3, 150, 51).outcome() == SOURCE_GONE);
  subject.commit(remove(bucket, "source"));
  CHECK(doomed(subject).empty());
  CHECK(subject.commit(complete(bucket, "k", "id", {{1, "part"}, {2, "part"}})).outcome() == APPLIED);
  const Object object = get(subject, bucket, "k").value();
  CHECK(object.version.size() == 200);
  REQUIRE(object.manifest.slices_size() == 3);
  CHECK(object.manifest.slices(0).offset() == 50);
  CHECK(object.manifest.slices(0).length() == 50);
  CHECK(object.manifest.slices(1).offset() == 0);
  CHECK(object.manifest.slices(2).length() == 100);
  CHECK(object.manifest.slices(2).manifest() == object.manifest.slices(0).manifest());
  CHECK(doomed(subject).empty());
  subject.commit(remove(bucket, "k"));
  CHECK(doomed(subject).size() == 2);
  CHECK(manifests(subject) == 0);
}

TEMPLATE_TEST_CASE("parts are listed in order of their numbers, page by page", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  subject.commit(create_upload(bucket, "k", "id"));
  for (const std::uint32_t number : {3u, 1u, 256u, 2u}) subject.commit(put_part(bucket, "k", "id", number, "p", 10));
  auto list = [&](std::uint32_t after, std::size_t limit) {
    return subject.run(subject.metadata().list_parts(Context(), bucket, "k", "id", after, limit)).value();
  };
  const PartPage first = list(0, 3);
  REQUIRE(first.parts.size() == 3);
  CHECK(first.parts[2].number() == 3);
  CHECK(first.truncated);
  CHECK(first.upload.key() == "k");
  const PartPage second = list(3, 3);
  REQUIRE(second.parts.size() == 1);
  CHECK(second.parts[0].number() == 256);
  CHECK(!second.truncated);
  CHECK(list(256, 3).parts.empty());
  CHECK(subject.run(subject.metadata().list_parts(Context(), bucket, "k", "no", 0, 1)).error().code == Errc::not_found);
}

TEMPLATE_TEST_CASE("uploads are listed by key and then by time, with markers, prefixes and groups", "", SUBJECTS) {
  TestType subject;
  const BucketId bucket = make_bucket(subject);
  WallMicros at = 1000 * kSecond;
  for (const auto& [key, id] : std::vector<std::pair<std::string, std::string>>{
           {"b", "z"}, {"b", "y"}, {"a", "x"}, {"d/1", "w"}, {"d/2", "v"}}) {
    Command command = create_upload(bucket, key, id);
    command.set_time_us(at += kSecond);
    subject.commit(command);
  }
  ListUploadsRequest request;
  request.bucket = bucket;
  const auto ids = [&] {
    std::string out;
    for (const Upload& upload :
         subject.run(subject.metadata().list_uploads(Context(), request)).value().uploads)
      out += upload.id();
    return out;
  };
  CHECK(ids() == "xzywv");
  request.limit = 2;
  const UploadPage page = subject.run(subject.metadata().list_uploads(Context(), request)).value();
  CHECK(page.truncated);
  CHECK(page.next_key_marker == "b");
  CHECK(page.next_upload_id_marker == "z");
  request.limit = 10;
  request.key_marker = "b";
  CHECK(ids() == "wv");
  request.upload_id_marker = "z";
  CHECK(ids() == "ywv");
  request.upload_id_marker = "no";
  CHECK(subject.run(subject.metadata().list_uploads(Context(), request)).error().code == Errc::invalid);
  request.key_marker.clear();
  request.delimiter = "/";
  const UploadPage grouped = subject.run(subject.metadata().list_uploads(Context(), request)).value();
  CHECK(grouped.uploads.size() == 3);
  CHECK(grouped.common_prefixes == std::vector<std::string>{"d/"});
  request.prefix = "d/";
  CHECK(ids() == "wv");
}

}  // namespace gabion::metadata::test
