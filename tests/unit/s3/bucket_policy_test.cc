#include <catch2/catch_test_macros.hpp>

#include "tests/support/sim/s3_world.h"
#include "tests/unit/s3/identities.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

const std::string kPublicPolicy = R"({"Version":"2012-10-17",
    "Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject","Resource":"arn:aws:s3:::box/*"}})";
// Of the bucket and all in it.
std::string about_all(const std::string& effect, const std::string& principal) {
  return R"({"Statement":{"Effect":")" + effect + R"(","Principal":)" + principal +
         R"(,"Action":"s3:*","Resource":["arn:aws:s3:::box","arn:aws:s3:::box/*"]}})";
}

std::string conditional(const std::string& effect, const std::string& action, const std::string& condition) {
  return R"({"Statement":{"Effect":")" + effect + R"(","Principal":"*","Action":")" + action +
         R"(","Resource":["arn:aws:s3:::box","arn:aws:s3:::box/*"],"Condition":{)" + condition + "}}}";
}

void deny_in_box(S3World& world, const std::string& action, const std::string& condition) {
  REQUIRE(world.put("/box?policy", conditional("Deny", action, condition)).status == 204);
}

}  // namespace

TEST_CASE("a bucket has the policy that it was given, as it was written, until it is deleted") {
  S3World world;
  world.put("/box");
  const Answer none = world.get("/box?policy");
  CHECK(none.status == 404);
  CHECK(none.code() == "NoSuchBucketPolicy");
  CHECK(world.get("/box?policyStatus").element("IsPublic") == "false");
  CHECK(world.send("DELETE", "/box?policy").status == 204);

  CHECK(world.put("/box?policy", kPublicPolicy).status == 204);
  const Answer read = world.get("/box?policy");
  CHECK(read.status == 200);
  CHECK(read.body == kPublicPolicy);
  CHECK(read.header("Content-Type") == "application/json");
  CHECK(world.get("/box?policyStatus").element("IsPublic") == "true");

  world.credentials.add("OTHER", test::user("other", "olga"));
  const std::string narrow = about_all("Allow", R"({"AWS":"other"})");
  CHECK(world.put("/box?policy", narrow).status == 204);
  CHECK(world.get("/box?policy").body == narrow);
  CHECK(world.get("/box?policyStatus").element("IsPublic") == "false");

  CHECK(world.send("DELETE", "/box?policy").status == 204);
  CHECK(world.get("/box?policy").code() == "NoSuchBucketPolicy");
}

TEST_CASE("a policy goes with its bucket") {
  S3World world;
  world.put("/box");
  world.put("/box?policy", kPublicPolicy);
  world.send("DELETE", "/box");
  world.put("/box");
  world.put("/box/key", "text");
  CHECK(world.get("/box?policy").code() == "NoSuchBucketPolicy");
  CHECK(world.send_unsigned("GET", "/acme:box/key").status == 403);
}

TEST_CASE("a policy takes effect with the next request") {
  S3World world;
  world.put("/box");
  world.put("/box/key", "text");
  CHECK(world.send_unsigned("GET", "/acme:box/key").status == 403);
  world.put("/box?policy", kPublicPolicy);
  CHECK(world.send_unsigned("GET", "/acme:box/key").body == "text");
  CHECK(world.send_unsigned("GET", "/acme:box/none").code() == "AccessDenied");  // who may not list learns of no keys
  CHECK(world.send_unsigned("GET", "/acme:box").code() == "AccessDenied");
  CHECK(world.send_unsigned("DELETE", "/acme:box/key").code() == "AccessDenied");
  world.send("DELETE", "/box?policy");
  CHECK(world.send_unsigned("GET", "/acme:box/key").status == 403);
}

TEST_CASE("a policy that is not one, or not of the bucket, is refused with what is wrong") {
  S3World world;
  world.put("/box");
  struct Case {
    const char* text;
    const char* message;  // how it begins
  };
  constexpr Case kCases[] = {
      {"", "Policies must be valid JSON and the first byte must be '{'"},
      {" []", "Policies must be valid JSON and the first byte must be '{'"},
      {"{", "line 1: this is not valid JSON"},
      {"{}", "Statement is missing"},
      {R"({"Statement":{"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::box"}})", "Statement: Principal is missing"},
      {R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"iam:*","Resource":"arn:aws:s3:::box"}})",
       "Policy has invalid action: iam:*"},
      {R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::c"}})",
       "Policy has invalid resource: arn:aws:s3:::c"},
      {R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":"arn:aws:s3:::boxes/*"}})",
       "Policy has invalid resource"},
  };
  for (const Case& c : kCases) {
    INFO(c.text);
    const Answer answer = world.put("/box?policy", c.text);
    CHECK(answer.status == 400);
    CHECK(answer.code() == "MalformedPolicy");
    std::string message = c.message;
    for (std::size_t at; (at = message.find('\'')) != std::string::npos && answer.body.find("&apos;") != std::string::npos;) {
      message.replace(at, 1, "&apos;");
    }
    CHECK(answer.element("Message").starts_with(message));
  }
  for (const char* resource : {"*", "arn:aws:s3:::*", "arn:aws:s3:::b*", "arn:aws:s3:::??\?/x"}) {
    INFO(resource);
    const std::string begin = R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:*","Resource":")";
    CHECK(world.put("/box?policy", begin + resource + "\"}}").status == 204);
  }
}

TEST_CASE("who would shut himself out has to confirm it; a tenant's root never does") {
  S3World world;
  world.put("/box");
  const std::string closed = about_all("Deny", "\"*\"");
  const std::string everything = R"({"Statement":{"Effect":"Allow","Action":"s3:*","Resource":"*"}})";
  world.credentials.add("ADMIN", test::user("acme", "admin", everything));
  world.sender = "ADMIN";
  CHECK(world.put("/box?policy", closed).code() == "MalformedPolicy");
  CHECK(world.put("/box?policy", closed, {{"x-amz-confirm-remove-self-bucket-access", "true"}}).status == 204);
  CHECK(world.send("DELETE", "/box?policy").status == 403);

  world.sender = test::kAccessKey;
  CHECK(world.get("/box").status == 403);
  CHECK(world.get("/box?policy").body == closed);
  CHECK(world.put("/box?policy", closed).status == 204);
  CHECK(world.send("DELETE", "/box?policy").status == 204);
  CHECK(world.get("/box").status == 200);
}

TEST_CASE("only its owner's identities read, replace and delete the policy of a bucket, whatever that grants to others") {
  S3World world;
  world.put("/box");
  world.credentials.add("OTHER", gateway::iam::root_of("other", "default"));
  for (const char* principal : {"\"*\"", R"({"AWS":"other"})"}) {
    const std::string open = about_all("Allow", principal);
    REQUIRE(world.put("/box?policy", open).status == 204);
    for (const std::string sender : {"OTHER", ""}) {
      const bool is_granted = !sender.empty() || std::string_view(principal) == "\"*\"";
      world.sender = sender;
      for (const char* method : {"GET", "PUT", "DELETE"}) {
        INFO(method << " by '" << sender << "' granted to " << principal);
        const auto body = std::string_view(method) == "PUT" ? std::optional(about_all("Deny", "\"*\"")) : std::nullopt;
        const Answer answer = world.send(method, "/acme:box?policy", {}, body);
        CHECK(answer.status == (is_granted ? 405 : 403));
        CHECK(answer.code() == (is_granted ? "MethodNotAllowed" : "AccessDenied"));
      }
      CHECK(world.get("/acme:box").status == (is_granted ? 200 : 403));
    }
    world.sender = test::kAccessKey;
    CHECK(world.get("/box?policy").body == open);
  }
}

TEST_CASE("a stored policy that cannot be read any more denies everything but mending it") {
  S3World world;
  metadata::Command create;
  create.mutable_create_bucket()->set_name("acme:box");
  create.mutable_create_bucket()->set_owner("acme");
  metadata::Command set;
  set.mutable_set_document()->set_bucket(world.metadata.apply(create).bucket().id());
  set.mutable_set_document()->set_kind(metadata::DOCUMENT_POLICY);
  set.mutable_set_document()->set_content("{\"Statement\":\"of a later version\"}");
  world.metadata.apply(set);
  CHECK(world.get("/box").status == 403);
  CHECK(world.send("DELETE", "/box?policy").status == 204);
  CHECK(world.get("/box").status == 200);
}

TEST_CASE("a policy bounds locks, whether headers or a body ask for them") {
  S3World world;
  world.put("/box", "", {{"x-amz-bucket-object-lock-enabled", "true"}});
  const auto expect = [&](const std::string& mode, WallMicros days, int status) {
    INFO(mode << " " << days);
    const std::string until = iso_date(world.clock.wall() + days * 86'400'000'000);
    const S3World::Headers headers{{"x-amz-object-lock-mode", mode}, {"x-amz-object-lock-retain-until-date", until}};
    CHECK(world.put("/box/key", "text", headers).status == status);
    world.put("/box/key", "text");
    const std::string body = "<Retention><Mode>" + mode + "</Mode><RetainUntilDate>" + until + "</RetainUntilDate></Retention>";
    CHECK(world.put("/box/key?retention", body, {{"x-amz-object-lock-mode", "GOVERNANCE"}}).status == status);
  };
  for (const char* condition : {R"("NumericGreaterThan":{"s3:object-lock-remaining-retention-days":"10"})",
                                R"("DateGreaterThan":{"s3:object-lock-retain-until-date":"2013-06-03"})",
                                R"("StringEquals":{"s3:object-lock-mode":"COMPLIANCE"})"}) {
    INFO(condition);
    deny_in_box(world, "s3:PutObjectRetention", condition);
    expect("GOVERNANCE", 10, 200);
    expect("COMPLIANCE", 11, 403);
  }
  deny_in_box(world, "s3:PutObjectLegalHold", R"("StringEquals":{"s3:object-lock-legal-hold":"OFF"})");
  CHECK(world.put("/box/key?legal-hold", "<LegalHold><Status>ON</Status></LegalHold>").status == 200);
  CHECK(world.put("/box/key?legal-hold", "<LegalHold><Status>OFF</Status></LegalHold>").status == 403);
}

TEST_CASE("a policy demands that writes replace nothing") {
  S3World world;
  world.put("/box");
  deny_in_box(world, "s3:PutObject", R"("Null":{"s3:if-none-match":"true"},"Bool":{"s3:ObjectCreationOperation":"true"})");
  CHECK(world.put("/box/key", "text").status == 403);
  CHECK(world.put("/box/key", "text", {{"if-none-match", "*"}}).status == 200);
  CHECK(world.put("/box/key", "text", {{"if-none-match", "other"}}).status == 403);
  CHECK(world.send("POST", "/box/key?uploads").status == 200);
}

TEST_CASE("a condition on the source of a copy holds with and without a leading slash") {
  for (const std::string named : {"/box/secret", "box/secret"}) {
    S3World world;
    world.put("/box");
    for (const char* path : {"/box/secret", "/box/open"}) world.put(path, "text");
    deny_in_box(world, "s3:PutObject", R"("StringLike":{"s3:x-amz-copy-source":")" + named + R"(*"})");
    for (const char* source : {"/box/secret", "box/secret"}) {
      CHECK(world.put("/box/copy", "", {{"x-amz-copy-source", source}}).status == 403);
    }
    CHECK(world.put("/box/copy", "", {{"x-amz-copy-source", "/box/open"}}).status == 200);
  }
}

TEST_CASE("a policy about a version holds wherever a request names it") {
  for (const char* ownership : {"ObjectWriter", "BucketOwnerEnforced"}) {
    S3World world;
    world.put("/box", "", {{"x-amz-object-ownership", ownership}});
    world.put("/box/key", "text");
    deny_in_box(world, "s3:*", R"("StringEquals":{"s3:VersionId":"null"})");
    CHECK(world.put("/box/copy", "", {{"x-amz-copy-source", "box/key?versionId=null"}}).status == 403);
    const std::string body = "<Delete><Object><Key>key</Key><VersionId>null</VersionId></Object></Delete>";
    const std::string digest = base64_encode(as_bytes(md5(as_bytes(body))));
    CHECK(world.send("POST", "/box?delete", {{"content-md5", digest}}, body).code() == "AccessDenied");
  }
}

TEST_CASE("who may list a prefix learns which keys are missing there, and nowhere else") {
  S3World world;
  world.put("/box", "", {{"x-amz-object-ownership", "ObjectWriter"}});
  world.put("/box?policy", conditional("Allow", "s3:ListBucket", R"("StringLike":{"s3:prefix":"open/*"})"));
  CHECK(world.send_unsigned("GET", "/acme:box/open/none").status == 404);
  CHECK(world.send_unsigned("GET", "/acme:box/closed/none").status == 403);
  CHECK(world.send_unsigned("GET", "/acme:box/closed/none?prefix=open%2F").status == 403);
}

TEST_CASE("a policy names actions that S3 has") {
  S3World world;
  world.put("/box");
  for (const char* action : {"*", "S3:getobject", "s3:*Version", "s3:Get?bject", "s3:PutObjectTagging", "s3:ReplicateObject"}) {
    INFO(action);
    CHECK(world.put("/box?policy", conditional("Allow", action, "")).status == 204);
  }
  for (const char* action : {"s3:GetObjects", "s3:HeadObject", "s3:Fetch*"}) {
    INFO(action);
    CHECK(world.put("/box?policy", conditional("Deny", action, "")).element("Message").starts_with("Policy has invalid action"));
  }
}

TEST_CASE("a policy names principals that there are, but tells nothing of another tenant's users") {
  S3World world;
  world.put("/box");
  world.credentials.add("OTHER", test::user("other", "olga"));
  for (const char* principal : {R"({"AWS":"arn:aws:iam::other:user/olga"})", R"({"AWS":"arn:aws:iam::other:user/nobody"})",
                                R"({"CanonicalUser":"other"})", R"({"AWS":"arn:aws:sts::acme:assumed-role/backup/night"})"}) {
    INFO(principal);
    CHECK(world.put("/box?policy", about_all("Allow", principal)).status == 204);
  }
  for (const char* principal : {R"({"AWS":["other","nobody"]})", R"({"AWS":"arn:aws:iam::nobody:user/olga"})",
                                R"({"AWS":"arn:aws:iam::acme:user/nobody"})", R"({"AWS":"arn:was:iam::other:user/olga"})",
                                R"({"CanonicalUser":"nobody"})", R"({"Service":"logging"})"}) {
    INFO(principal);
    CHECK(world.put("/box?policy", about_all("Allow", principal)).element("Message") == "Invalid principal in policy");
  }
}
