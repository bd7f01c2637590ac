#include "gateway/iam_api/query_api.h"

#include "tests/unit/iam_api/api_world.h"

namespace gabion::test {
namespace {

TEST_CASE("on the S3 port not even an operator names a tenant") {
  ApiWorld world;
  CHECK(world.call(world.root, "Action=ListUsers&Tenant=default").status == 403);
}

TEST_CASE("what is no question to IAM or STS goes on to S3") {
  ApiWorld world;
  const auto passes_on = [&](std::string method, std::string target, std::vector<gateway::http::Header> headers = {}) {
    FakeExchange exchange(request(std::move(method), std::move(target), std::move(headers)));
    return world.answer(exchange).status == 299;
  };
  CHECK(passes_on("GET", "/"));
  CHECK(passes_on("GET", "/bucket/key?Action=GetCallerIdentity&Version=2011-06-15"));
  CHECK(passes_on("POST", "/bucket", {{"content-type", "application/x-www-form-urlencoded"}}));
  CHECK(passes_on("POST", "/", {{"content-type", "multipart/form-data; boundary=x"}}));
  CHECK_FALSE(passes_on("POST", "/", {{"content-type", "application/x-www-form-urlencoded"}}));
  CHECK_FALSE(passes_on("GET", "/?Action=GetCallerIdentity&Version=2011-06-15"));
}

TEST_CASE("a signature counts for the service that it names and for no other") {
  ApiWorld world;
  const std::string who = "Action=GetCallerIdentity&Version=2011-06-15";
  const Reply good = world.call(world.root, who);
  CHECK(good.status == 200);
  CHECK(good.text("Arn") == "arn:aws:iam::default:root");
  CHECK(good.text("Account") == "default");
  CHECK(good.body.find("<GetCallerIdentityResponse xmlns=\"https://sts.amazonaws.com/doc/2011-06-15/\">") != std::string::npos);
  CHECK(world.call(world.root, who, "s3").code() == "IncompleteSignature");
  CHECK(world.call(world.root, who, "iam").code() == "IncompleteSignature");
  CHECK(world.call(world.root, "Action=ListUsers", "s3").code() == "IncompleteSignature");
  CHECK(world.call(world.root, "Action=ListUsers", "sts").code() == "IncompleteSignature");
}

TEST_CASE("a signed URL tells another service who somebody is") {
  ApiWorld world;
  const std::string who = "Action=GetCallerIdentity&Version=2011-06-15";
  CHECK(world.open_url(world.root, who).text("Arn") == "arn:aws:iam::default:root");
  CHECK(world.open_url({"ROOT", "wrong", ""}, who).code() == "SignatureDoesNotMatch");
  CHECK(world.open_url(world.root, "Action=ListUsers&Version=2010-05-08").code() == "IncompleteSignature");
}

TEST_CASE("who is not known, or signs badly, or not at all, is told so as SDKs expect it") {
  ApiWorld world;
  CHECK(world.call({}, "Action=ListUsers").code() == "MissingAuthenticationToken");
  CHECK(world.call({"AKIANOBODY", "secret", ""}, "Action=ListUsers").code() == "InvalidClientTokenId");
  CHECK(world.call({"ROOT", "wrong", ""}, "Action=ListUsers").code() == "SignatureDoesNotMatch");
  CHECK(world.call({"ROOT", "secret of root", "a token"}, "Action=ListUsers").code() == "InvalidClientTokenId");
  const Reply denied = world.call({"AKIANOBODY", "secret", ""}, "Action=ListUsers");
  CHECK(denied.status == 403);
  CHECK(denied.text("Type") == "Sender");
  CHECK_FALSE(denied.text("RequestId").empty());
}

TEST_CASE("actions that are not supported are told from those that never were") {
  ApiWorld world;
  CHECK(world.call(world.root, "Action=CreateSAMLProvider&Version=2010-05-08").status == 501);
  CHECK(world.call(world.root, "Action=CreateSAMLProvider&Version=2010-05-08").code() == "NotImplemented");
  CHECK(world.call(world.root, "Action=MakeCoffee&Version=2010-05-08").code() == "InvalidAction");
  CHECK(world.call(world.root, "Action=ListUsers&Version=2011-06-15").code() == "InvalidAction");
  CHECK(world.call(world.root, "Version=2010-05-08").code() == "MissingAction");
  CHECK(world.call(world.root, "Action=ListUsers&Action=DeleteUser").code() == "ValidationError");
  CHECK(world.call(world.root, "Action=ListUsers&X=" + std::string(api::kFormBytesMax, 'x')).code() == "ValidationError");
}

}  // namespace
}  // namespace gabion::test
