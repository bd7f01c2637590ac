#include <catch2/catch_test_macros.hpp>

#include "tests/support/sim/s3_world.h"

using namespace gabion;
using test::Answer;
using test::S3World;

namespace {

std::string payer(const std::string& who) {
  return "<RequestPaymentConfiguration><Payer>" + who + "</Payer></RequestPaymentConfiguration>";
}

}  // namespace

TEST_CASE("where requesters pay, others than the owner have to say that they know") {
  S3World world;
  world.credentials.add("OTHER", gateway::iam::root_of("other", "default"));
  world.put("/box");
  world.put("/box/key", "text");
  world.put("/box?policy", R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject",
                               "Resource":"arn:aws:s3:::box/*"}})");
  CHECK(world.get("/box?requestPayment").element("Payer") == "BucketOwner");
  CHECK(world.send_unsigned("GET", "/acme:box/key").status == 200);
  CHECK(world.put("/box?requestPayment", payer("Somebody")).code() == "MalformedXML");
  CHECK(world.put("/box?requestPayment", payer("Requester")).status == 200);
  CHECK(world.get("/box?requestPayment").element("Payer") == "Requester");

  const S3World::Headers agreed = {{"x-amz-request-payer", "requester"}};
  CHECK(world.get("/box/key").status == 200);
  CHECK(world.send_unsigned("GET", "/acme:box/key", agreed).status == 403);
  world.sender = "OTHER";
  CHECK(world.get("/acme:box/key").status == 403);
  const Answer paid = world.get("/acme:box/key", agreed);
  CHECK(paid.status == 200);
  CHECK(paid.header("x-amz-request-charged") == "requester");
  // Whoever may not use the bucket does not learn that it exists.
  CHECK_FALSE(world.send("DELETE", "/acme:box/key", agreed).has("x-amz-request-charged"));
  world.put("/mine");
  CHECK(world.put("/mine/copy", "", {{"x-amz-copy-source", "/acme:box/key"}}).status == 403);
  CHECK(world.put("/mine/copy", "", {{"x-amz-copy-source", "/acme:box/key"}, agreed.front()}).status == 200);

  world.sender = test::kAccessKey;
  CHECK(world.put("/box?requestPayment", payer("BucketOwner")).status == 200);
  CHECK(world.send_unsigned("GET", "/acme:box/key").status == 200);
}
