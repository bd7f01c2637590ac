// Versioning as clients see it.
#include <catch2/catch_test_macros.hpp>

#include "gateway/s3/versions.h"
#include "tests/support/sim/s3_world.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

std::string versioning(const std::string& status) {
  return "<VersioningConfiguration xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><Status>" + status +
         "</Status></VersioningConfiguration>";
}

struct VersionedWorld : S3World {
  VersionedWorld() {
    put("/bucket");
    set("Enabled");
  }
  void set(const std::string& status) { CHECK(put("/bucket?versioning", versioning(status)).status == 200); }
  // The id of the new version.
  std::string write(const std::string& text, const std::string& key = "key") {
    const Answer answer = put("/bucket/" + key, text);
    CHECK(answer.status == 200);
    return answer.header("x-amz-version-id");
  }
  Answer remove(const std::string& target, Headers headers = {}) {
    return send("DELETE", "/bucket/" + target, std::move(headers));
  }
  Answer remove_all(const std::string& objects) {
    const std::string body = "<Delete>" + objects + "</Delete>";
    return send("POST", "/bucket?delete", {{"content-md5", base64_encode(as_bytes(md5(as_bytes(body))))}}, body);
  }
};

std::string join(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& text : texts) out.append(text).append(" ");
  return out;
}

}  // namespace

TEST_CASE("a bucket keeps versions from when it is told to, and tells so") {
  S3World world;
  world.put("/bucket");
  CHECK(world.get("/bucket?versioning").element("Status").empty());
  CHECK(world.put("/bucket?versioning", versioning("enabled")).code() == "MalformedXML");
  CHECK(world.put("/bucket?versioning", "<VersioningConfiguration/>").code() == "IllegalVersioningConfigurationException");
  CHECK(world.put("/bucket?versioning", versioning("Enabled")).status == 200);
  CHECK(world.get("/bucket?versioning").element("Status") == "Enabled");
  CHECK(world.put("/bucket?versioning", versioning("Suspended")).status == 200);
  CHECK(world.get("/bucket?versioning").element("Status") == "Suspended");
}

TEST_CASE("each version is read by its id, and the newest without one") {
  VersionedWorld world;
  const std::string first = world.write("one"), second = world.write("two!");
  CHECK(first != second);
  CHECK(world.get("/bucket/key").body == "two!");
  CHECK(world.get("/bucket/key").header("x-amz-version-id") == second);
  CHECK(world.get("/bucket/key?versionId=" + first).body == "one");
  const Answer head = world.send("HEAD", "/bucket/key?versionId=" + first);
  CHECK(head.content_length == 3);
  CHECK(head.header("x-amz-version-id") == first);
  const Answer attributes = world.get("/bucket/key?attributes&versionId=" + first, {{"x-amz-object-attributes", "ObjectSize"}});
  CHECK(attributes.element("ObjectSize") == "3");
  CHECK(attributes.header("x-amz-version-id") == first);
  CHECK(world.get("/bucket/key?versionId=null").code() == "NoSuchVersion");
  CHECK(world.get("/bucket/key?versionId=0123456789abcdef").code() == "NoSuchVersion");
  CHECK(world.get("/bucket/key?versionId=0123456789ABCDEF").code() == "InvalidArgument");
  CHECK(world.get("/bucket/key?versionId=").code() == "InvalidArgument");
}

TEST_CASE("a deletion hides the object behind a marker, and the marker's removal brings it back") {
  VersionedWorld world;
  const std::string id = world.write("text");
  const Answer hidden = world.remove("key");
  CHECK(hidden.status == 204);
  CHECK(hidden.header("x-amz-delete-marker") == "true");
  const std::string marker = hidden.header("x-amz-version-id");

  const Answer gone = world.get("/bucket/key");
  CHECK(gone.code() == "NoSuchKey");
  CHECK(gone.header("x-amz-delete-marker") == "true");
  CHECK(gone.header("x-amz-version-id") == marker);
  const Answer named = world.get("/bucket/key?versionId=" + marker);
  CHECK(named.status == 405);
  CHECK(named.header("Allow") == "DELETE");
  CHECK(named.has("Last-Modified"));
  CHECK(world.put("/bucket/key?acl", "", {{"x-amz-acl", "private"}}).status == 405);
  CHECK(world.put("/bucket/key?tagging", "<Tagging><TagSet/></Tagging>").status == 405);
  CHECK(world.get("/bucket/key?acl").status == 404);
  CHECK(named.header("x-amz-delete-marker") == "true");
  CHECK(world.get("/bucket/key?versionId=" + id).body == "text");
  CHECK_FALSE(world.get("/bucket/other").has("x-amz-delete-marker"));
  CHECK(world.get("/bucket").elements("Key").empty());

  const Answer back = world.remove("key?versionId=" + marker);
  CHECK(back.header("x-amz-delete-marker") == "true");
  CHECK(world.get("/bucket/key").body == "text");
  CHECK(world.remove("key?versionId=" + id).header("x-amz-version-id") == id);
  CHECK(world.get("/bucket/key").status == 404);
  CHECK(world.send("DELETE", "/bucket").status == 204);
}

TEST_CASE("a bucket with old versions or markers alone is not empty") {
  VersionedWorld world;
  world.remove("never-was");
  const auto refused = world.send("DELETE", "/bucket");
  CHECK(refused.code() == "BucketNotEmpty");
  CHECK(refused.element("Message").ends_with("is not empty. You must delete all versions in the bucket."));
}

TEST_CASE("a suspended bucket has one null version, and keeps the others") {
  VersionedWorld world;
  const std::string kept = world.write("kept");
  world.set("Suspended");
  CHECK(world.write("null 1").empty());  // as on AWS: the null version has no id that would be told
  CHECK(world.write("null 2").empty());
  CHECK(world.get("/bucket?versions").elements("VersionId") == std::vector<std::string>{"null", kept});
  CHECK(world.remove("key").header("x-amz-version-id") == "null");
  CHECK(world.get("/bucket/key?versionId=null").status == 405);
  CHECK(world.get("/bucket/key?versionId=" + kept).body == "kept");
  CHECK(world.get("/bucket?versions").elements("VersionId").size() == 2);
}

TEST_CASE("versions are listed by key, the newest first, on pages of any size") {
  VersionedWorld world;
  for (const char* key : {"a", "b/1", "b/2", "c"}) {
    world.write("one", key);
    world.write("two", key);
  }
  world.remove("c");
  const Answer all = world.get("/bucket?versions");
  CHECK(join(all.elements("Key")) == "a a b/1 b/1 b/2 b/2 c c c ");
  CHECK(all.elements("DeleteMarker").size() == 1);
  CHECK(join(all.elements("IsLatest")) == "true false true false true false true false false ");
  for (int size = 1; size < 5; ++size) {
    std::vector<std::string> ids;
    std::string marker;
    while (true) {
      const Answer page = world.get("/bucket?versions&max-keys=" + std::to_string(size) + marker);
      for (const std::string& id : page.elements("VersionId")) ids.push_back(id);
      if (page.element("IsTruncated") == "false") break;
      marker = "&key-marker=" + page.element("NextKeyMarker") + "&version-id-marker=" + page.element("NextVersionIdMarker");
    }
    CHECK(ids == all.elements("VersionId"));
  }
  const Answer folded = world.get("/bucket?versions&delimiter=/&max-keys=3");
  CHECK(folded.element("NextKeyMarker") == "b/");
  CHECK(folded.body.find("NextVersionIdMarker") == std::string::npos);
  CHECK(join(world.get("/bucket?versions&delimiter=/&key-marker=b/").elements("Key")) == "c c c ");
  CHECK(world.get("/bucket?versions&version-id-marker=null").code() == "InvalidArgument");
}

TEST_CASE("an older version is copied back, and a marker is not") {
  VersionedWorld world;
  const std::string old = world.write("old");
  world.write("new");
  const Answer copied = world.put("/bucket/key", "", {{"x-amz-copy-source", "/bucket/key?versionId=" + old}});
  CHECK(copied.status == 200);
  CHECK(copied.header("x-amz-copy-source-version-id") == old);
  CHECK(copied.header("x-amz-version-id") != old);
  CHECK(world.get("/bucket/key").body == "old");
  const std::string marker = world.remove("key").header("x-amz-version-id");
  CHECK(world.put("/bucket/x", "", {{"x-amz-copy-source", "/bucket/key?versionId=" + marker}}).code() == "InvalidRequest");
  CHECK(world.put("/bucket/x", "", {{"x-amz-copy-source", "/bucket/key"}}).code() == "NoSuchKey");
}

TEST_CASE("many versions are deleted at once, each answered by itself") {
  VersionedWorld world;
  const std::string first = world.write("one"), second = world.write("two");
  const Answer hidden = world.remove_all("<Object><Key>key</Key></Object>");
  const std::string marker = hidden.element("DeleteMarkerVersionId");
  CHECK(hidden.element("DeleteMarker") == "true");
  CHECK_FALSE(marker.empty());
  const auto object = [](const std::string& id) { return "<Object><Key>key</Key><VersionId>" + id + "</VersionId></Object>"; };
  const Answer gone = world.remove_all(object(second) + object(marker) + object("nonsense"));
  CHECK(gone.elements("Deleted").size() == 2);
  CHECK(gone.element("Code") == "NoSuchVersion");
  CHECK(gone.element("DeleteMarkerVersionId") == marker);
  CHECK(world.get("/bucket/key").header("x-amz-version-id") == first);
}

TEST_CASE("a finished upload is a version like any other") {
  VersionedWorld world;
  const std::string old = world.write("old");
  const std::string upload = world.send("POST", "/bucket/key?uploads").element("UploadId");
  const std::string etag = world.put("/bucket/key?partNumber=1&uploadId=" + upload, "part").header("ETag");
  const Answer done = world.send("POST", "/bucket/key?uploadId=" + upload, {},
                                 "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>" + etag +
                                     "</ETag></Part></CompleteMultipartUpload>");
  CHECK(done.status == 200);
  CHECK(world.get("/bucket/key").header("x-amz-version-id") == done.header("x-amz-version-id"));
  CHECK(world.get("/bucket/key?versionId=" + old).body == "old");
}

TEST_CASE("MFA delete asks the tenant's root for a code before a version goes") {
  VersionedWorld world;
  const std::string id = world.write("text");
  const std::string both =
      "<VersioningConfiguration><Status>Enabled</Status><MfaDelete>Enabled</MfaDelete></VersioningConfiguration>";
  CHECK(world.put("/bucket?versioning", both).code() == "AccessDenied");
  CHECK(world.put("/bucket?versioning", both, {{"x-amz-mfa", "device 000000"}}).code() == "AccessDenied");
  CHECK(world.put("/bucket?versioning", both, {{"x-amz-mfa", "device 123456"}}).status == 200);
  CHECK(world.get("/bucket?versioning").element("MfaDelete") == "Enabled");
  CHECK(world.remove("key?versionId=" + id).code() == "AccessDenied");
  CHECK(world.remove_all("<Object><Key>key</Key><VersionId>" + id + "</VersionId></Object>").code() == "AccessDenied");
  CHECK(world.put("/bucket?versioning", versioning("Suspended")).code() == "AccessDenied");
  CHECK(world.remove("key").status == 204);
  CHECK(world.remove("key?versionId=" + id, {{"x-amz-mfa", "device 123456"}}).status == 204);
}

TEST_CASE("the id of a version does not tell how much was written since the last one") {
  VersionedWorld world;
  const std::string first = world.write("one");
  const std::string second = world.write("two");
  CHECK(first.size() == 32);
  int same = 0;
  for (std::size_t i = 0; i < first.size(); ++i) same += first[i] == second[i] ? 1 : 0;
  CHECK(same < 12);  // as two random ids have
  for (const std::string guess : {"0000000000000001", "0000000000ffffff"}) {
    const Answer behind = world.get("/bucket?versions&key-marker=key&version-id-marker=" + guess);
    CHECK(behind.elements("VersionId") == std::vector<std::string>{second, first});
  }
  CHECK(world.get("/bucket/key?versionId=" + first).body == "one");
}

TEST_CASE("lifecycle rules are no way around MFA delete") {
  VersionedWorld world;
  const std::string rules = "<LifecycleConfiguration><Rule><Filter/><Status>Enabled</Status><NoncurrentVersionExpiration>"
                            "<NoncurrentDays>1</NoncurrentDays></NoncurrentVersionExpiration></Rule></LifecycleConfiguration>";
  const std::string both =
      "<VersioningConfiguration><Status>Enabled</Status><MfaDelete>Enabled</MfaDelete></VersioningConfiguration>";
  REQUIRE(world.put("/bucket?lifecycle", rules).status == 200);
  CHECK(world.put("/bucket?versioning", both, {{"x-amz-mfa", "device 123456"}}).code() == "InvalidBucketState");
  world.send("DELETE", "/bucket?lifecycle");
  REQUIRE(world.put("/bucket?versioning", both, {{"x-amz-mfa", "device 123456"}}).status == 200);
  CHECK(world.put("/bucket?lifecycle", rules).code() == "InvalidRequest");
}
