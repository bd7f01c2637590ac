// The object layer as a dialect sees it that supplies no facts of its own, and what S3 then sees of the result.
#include <catch2/catch_test_macros.hpp>

#include "gateway/limits/limiter.h"
#include "gateway/objects/container_acl.h"
#include "tests/support/sim/s3_world.h"
#include "tests/unit/s3/identities.h"

namespace gabion::gateway::objects {
namespace {

class PlainCall final : public Call {
 public:
  explicit PlainCall(iam::IdentityPtr caller) : Call(Context()) {
    identity = std::move(caller);
    state.permit = &permit_;
  }
  Transport transport() const override { return {}; }
  Summary summary() const override { return {}; }
  AccessDetails access_details() const override { return {}; }

 private:
  limits::Permit permit_{nullptr};
};

template <class T>
std::string_view code_of(const Outcome<T>& outcome) {
  return outcome ? "ok" : outcome.error().code->name;
}

// The bucket "box" of the tenant "acme", opened for a listing and nothing else.
struct LayerWorld : test::S3World {
  explicit LayerWorld(iam::IdentityPtr caller = iam::root_of("acme", "default")) : call(std::move(caller)) {
    put("/box");
    reopen();
  }

  template <class T>
  static T await(task<T> work) {
    return sim::SimWorld(1).run(std::move(work));
  }
  void reopen() { REQUIRE(await(layer.buckets.open(call, BucketRef("", "box"), Intent("s3:ListBucket"))).has_value()); }
  Outcome<Stored> store(const std::string& key, const std::string& text, const WriteOptions& options = {}) {
    return await(layer.objects.put(call, key, *text_body(text), options));
  }
  Segment segment(const std::string& key, const std::string& text) {
    Segment out;
    out.bucket = "box";
    out.key = key;
    out.size = text.size();
    out.etag = etag_text(store(key, text)->version);
    return out;
  }
  void store_large(const std::string& key, const std::vector<Segment>& segments) {
    WriteOptions options;
    metadata::ObjectLink& link = *options.attributes.mutable_link();
    link.set_kind(metadata::LINK_STATIC);
    link.set_etag(etag_of_segments(segments));
    for (const Segment& each : segments) link.set_size(link.size() + each.length());
    REQUIRE(store(key, format_segments(segments), options).has_value());
  }
  void change_container(const std::function<void(Container&)>& edit) {
    const auto changed = await(layer.buckets.change_container(call, [&](Container& container) {
      edit(container);
      return Outcome<>();
    }));
    REQUIRE(changed.has_value());
  }
  void deny(const std::string& action, const std::string& resource, const std::string& condition = "{}") {
    const std::string policy = R"({"Version":"2012-10-17","Statement":{"Effect":"Deny","Principal":"*","Action":")" + action +
                               R"(","Resource":"arn:aws:s3:::box/)" + resource + R"(","Condition":)" + condition + "}}";
    REQUIRE(put("/box?policy", policy).status == 204);
    reopen();
  }

  PlainCall call;
};

TEST_CASE("each operation authorizes itself, whatever the call was admitted for") {
  const std::string lists = R"({"Statement":{"Effect":"Allow","Action":"s3:ListBucket","Resource":"*"}})";
  LayerWorld world(test::user("acme", "lister", lists));
  world.put("/box/key", "text");
  const Layer& layer = world.layer;
  const std::string key = "key", other = "other";
  const ObjectRef object(key);
  CHECK(code_of(world.await(layer.objects.list(world.call, {}, false))) == "ok");

  Removal removal;
  removal.object = object;
  Change change;
  change.tags.emplace();
  const std::vector<std::string_view> codes = {
      code_of(world.store(key, "new")),
      code_of(world.await(layer.objects.open(world.call, object, {}))),
      code_of(world.await(layer.objects.copy(world.call, {}, other, {}))),
      code_of(world.await(layer.objects.rename(world.call, key, other, {}))),
      code_of(world.await(layer.objects.update(world.call, object, change))),
      code_of(world.await(layer.objects.remove(world.call, removal, {}))),
      code_of(world.await(layer.objects.remove(world.call, std::vector{removal}, {}))->front()),
      code_of(world.await(layer.objects.list_versions(world.call, {}))),
      code_of(world.await(layer.uploads.begin(world.call, key, {}, metadata::CHECKSUM_NONE, false))),
      code_of(world.await(layer.uploads.abort(world.call, {key, "id"}))),
      code_of(world.await(layer.buckets.document(world.call, metadata::DOCUMENT_CORS))),
      code_of(world.await(layer.buckets.set_document(world.call, metadata::DOCUMENT_CORS, "text"))),
      code_of(world.await(layer.buckets.set_versioning(world.call, {}))),
      code_of(world.await(layer.buckets.remove(world.call))),
      code_of(world.await(layer.buckets.list(world.call, {}))),
  };
  CHECK(codes == std::vector<std::string_view>(codes.size(), "AccessDenied"));
  CHECK(world.get("/box/key").body == "text");
}

TEST_CASE("policies see write options as the condition keys of S3's headers") {
  LayerWorld world;
  world.deny("s3:PutObject", "*", R"({"StringNotEquals":{"s3:x-amz-server-side-encryption":"AES256"}})");
  WriteOptions options;
  CHECK(code_of(world.store("key", "text", options)) == "AccessDenied");
  options.encryption.method = EncryptionChoice::Method::tenant_key;
  CHECK(code_of(world.store("key", "text", options)) == "ok");
  world.deny("s3:PutObject", "*", R"({"StringEquals":{"s3:x-amz-acl":"private"}})");
  options.canned_acl = "private";
  CHECK(code_of(world.store("key", "text", options)) == "AccessDenied");
}

TEST_CASE("bytes that are known to be wrong are neither served nor given another name") {
  LayerWorld world;
  world.data.find_wrong(world.store("bad", "text")->version.manifest());
  CHECK(world.get("/box/bad").code() == "InternalError");
  CHECK(world.put("/box/new", "", {{"x-amz-copy-source", "/box/bad"}}).code() == "InternalError");
  CHECK(world.put("/box/new?renameObject", "", {{"x-amz-rename-source", "bad"}}).code() == "InternalError");
  world.put("/box/bad", "replaced");
  CHECK(world.get("/box/bad").body == "replaced");
}

TEST_CASE("an expiry time needs the right to delete") {
  LayerWorld world;
  world.deny("s3:DeleteObject", "*");
  WriteOptions options;
  options.attributes.set_delete_at_us(test::kNow + 1'000'000);
  CHECK(code_of(world.store("key", "text", options)) == "AccessDenied");
}

TEST_CASE("S3 lists, reads and copies the content of a static large object") {
  LayerWorld world;
  Segment first = world.segment("parts/1", "abcdef"), data;
  first.range = ByteRange(1, 3);
  data.data = "-";
  world.store_large("large", {first, data, world.segment("parts/2", "xyz")});

  const test::Answer whole = world.get("/box/large");
  CHECK(whole.body == "bcd-xyz");
  CHECK(whole.header("etag").ends_with("-1\""));
  CHECK(world.get("/box/large", {{"range", "bytes=2-4"}}).body == "d-x");
  for (const char* listing : {"/box?prefix=large", "/box?versions&prefix=large"}) {
    CHECK(world.get(listing).element("Size") == "7");
    CHECK(world.get(listing).element("ETag").find(whole.header("etag").substr(1, 34)) != std::string::npos);
  }
  REQUIRE(world.put("/box/copy", "", {{"x-amz-copy-source", "box/large"}}).status == 200);

  SECTION("a changed segment fails the read, but not that of the copy") {
    world.put("/box/parts/2", "XYZ");
    CHECK(world.get("/box/large").status == 409);
    CHECK(world.get("/box/copy").body == "bcd-xyz");
  }
  SECTION("each segment is authorized") {
    world.deny("s3:GetObject", "parts/2");
    CHECK(world.get("/box/large").status == 403);
  }
}

TEST_CASE("the parameters of a request do not stand in for the listing of a dynamic large object") {
  LayerWorld world;
  world.put("/box/parts/1", "text");
  WriteOptions options;
  options.attributes.mutable_link()->set_kind(metadata::LINK_DYNAMIC);
  options.attributes.mutable_link()->set_target("box/parts/");
  REQUIRE(world.store("large", "", options).has_value());
  CHECK(world.get("/box/large").body == "text");
  world.credentials.add("BROWSER", test::user("acme", "browser", R"({"Statement":[
      {"Effect":"Allow","Action":"s3:GetObject","Resource":"*"},
      {"Effect":"Allow","Action":"s3:ListBucket","Resource":"*","Condition":{"StringEquals":{"s3:delimiter":"/"}}}]})"));
  world.sender = "BROWSER";
  CHECK(world.get("/box?delimiter=%2F").status == 200);
  CHECK(world.get("/box/large?delimiter=%2F").status == 403);
}

TEST_CASE("a container's quota holds for S3") {
  LayerWorld world;
  world.change_container([](Container& container) {
    container.set_quota_bytes(10);
    container.set_quota_objects(2);
  });
  CHECK(world.put("/box/a", "123456").status == 200);
  CHECK(world.put("/box/b", "12345").code() == "QuotaExceeded");
  CHECK(world.put("/box/b", "", {{"x-amz-copy-source", "box/a"}}).code() == "QuotaExceeded");
  CHECK(world.put("/box/a", "123456789").status == 200);
  CHECK(world.put("/box/b", "1").status == 200);
  CHECK(world.put("/box/c", "").code() == "QuotaExceeded");
}

TEST_CASE("a container's ACL holds for S3, within its public access block") {
  LayerWorld world;
  world.put("/box/key", "text");
  const auto read = [&](const std::string& referer) {
    return world.send_unsigned("GET", "/acme:box/key", {{"referer", referer}});
  };
  world.change_container([](Container& container) {
    container.set_read_acl(*clean_container_acl(" .referrer : *.example.com, .r:-bad.example.com", false));
  });
  CHECK(read("https://www.example.com:8443/page").body == "text");
  CHECK(read("https://bad.example.com/").status == 403);
  CHECK(read("https://www.example.com@example.org/").status == 403);
  CHECK(world.send_unsigned("GET", "/acme:box", {{"referer", "https://www.example.com/"}}).status == 403);

  world.put("/box?publicAccessBlock",
            "<PublicAccessBlockConfiguration><IgnorePublicAcls>true</IgnorePublicAcls><BlockPublicAcls>true</BlockPublicAcls>"
            "</PublicAccessBlockConfiguration>");
  CHECK(read("https://www.example.com/").status == 403);
  world.reopen();
  for (const char* everybody : {"*", "*:*", "AUTH_*", "AUTH_*:*"}) {
    const auto opened = world.await(world.layer.buckets.change_container(world.call, [&](Container& container) {
      container.set_write_acl(everybody);
      return Outcome<>();
    }));
    CHECK(code_of(opened) == "AccessDenied");
  }
}

TEST_CASE("no bucket name reaches another tenant's buckets or an internal one") {
  const test::KnownCredentials tenants;
  CHECK(bucket_record(tenants, BucketName{"default", "photos"}) == "photos");
  CHECK(bucket_record(tenants, BucketName{"default", "acme:photos"}) == "default:acme:photos");
  CHECK(bucket_record(tenants, BucketName{"default", "$usage"}) == "default:$usage");
  CHECK(name_in_tenant(bucket_record(tenants, BucketName{"acme", "a:b"})) == "a:b");
}

}  // namespace
}  // namespace gabion::gateway::objects
