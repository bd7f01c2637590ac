// What programs written for AWS rely on: account numbers, session tags, the condition keys of web tokens, and paged lists.
#include <fmt/format.h>

#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "gateway/policy/account_number.h"
#include "tests/support/helpers/web_token_signer.h"
#include "tests/unit/iam_api/api_world.h"

namespace gabion::test {
namespace {

using Texts = std::vector<std::string>;

std::string policy_of(const std::string& statements) { return R"({"Version":"2012-10-17","Statement":[)" + statements + "]}"; }

struct AwsWorld : ApiWorld {
  Reply create_role(const std::string& name, const std::string& statements) {
    return call(root, "Action=CreateRole&RoleName=" + name + "&AssumeRolePolicyDocument=" + escaped(policy_of(statements)));
  }
  void allow(const std::string& role, const std::string& statement) {
    const std::string put = "Action=PutRolePolicy&PolicyName=p&RoleName=" + role;
    REQUIRE(call(root, put + "&PolicyDocument=" + escaped(policy_of(statement))).status == 200);
  }
  bool may_read(const Reply& granted, const std::string& key) {
    const auto credential = sessions.find(granted.keys().access_key, granted.keys().token);
    REQUIRE(credential.has_value());
    const api::CallerFacts facts(*credential->identity, world.clock().wall());
    const auto decision = api::decide_own(*credential->identity, facts, "s3:GetObject", "arn:aws:s3:::homes/" + key);
    return decision == gateway::policy::Decision::allowed;
  }
  Keys tenant(const std::string& name) {
    const auto key = run(here.accounts.create_tenant(Context(), iam::root_of("default"), name)).value();
    return {key.id, key.secret, ""};
  }
};

const std::string kDefaultNumber = "384327297149";
const std::string kByNumber = "arn:aws:iam::" + kDefaultNumber;

TEST_CASE("Terraform's provider is answered with account numbers, and everybody else with names") {
  AwsWorld world;
  CHECK(gateway::policy::account_number("default") == kDefaultNumber);  // stored policies depend on it
  const std::string tag = "&Tags.member.1.Key=owner&Tags.member.1.Value=arn:aws:iam::default:root";
  CHECK(world.call(world.root, "Action=CreateUser&UserName=Bob" + tag).text("Arn") == "arn:aws:iam::default:user/Bob");
  world.user_agent = "APN/1.0 HashiCorp/1.0 Terraform/1.9.0 terraform-provider-aws/6.0.0";
  const Reply bob = world.call(world.root, "Action=GetUser&UserName=Bob");
  CHECK(bob.text("Arn") == kByNumber + ":user/Bob");
  CHECK(bob.text("UserId").starts_with("AIDA"));
  CHECK(bob.text("Value") == "arn:aws:iam::default:root");
  const Reply caller = world.call(world.root, "Action=GetCallerIdentity");
  CHECK(Texts{caller.text("Account"), caller.text("UserId"), caller.text("Arn")} ==
        Texts{kDefaultNumber, kDefaultNumber, kByNumber + ":root"});
  const std::string document = policy_of(R"({"Effect":"Allow","Action":"s3:*","Resource":"*"})");
  const std::string arn =
      world.call(world.root, "Action=CreatePolicy&PolicyName=p&PolicyDocument=" + world.escaped(document)).text("Arn");
  for (const std::string& attached : {arn, std::string(kAdministrator)}) {
    REQUIRE(world.call(world.root, "Action=AttachUserPolicy&UserName=Bob&PolicyArn=" + attached).status == 200);
  }
  const std::string list = "Action=ListAttachedUserPolicies&UserName=Bob";
  CHECK(world.call(world.root, list).texts("PolicyArn") == Texts{std::string(kAdministrator), kByNumber + ":policy/p"});
  world.user_agent = "aws-cli";
  CHECK(world.call(world.root, list).texts("PolicyArn").back() == "arn:aws:iam::default:policy/p");
}

TEST_CASE("in policies an account's number means its tenant, and no other") {
  AwsWorld world;
  const Keys acme = world.tenant("acme"), other = world.tenant("other");
  const std::string number = gateway::policy::account_number("acme"), assume = "Action=AssumeRole&RoleSessionName=night&RoleArn=";
  int roles = 0;
  for (const std::string& who : {R"({"AWS":")" + number + "\"}", R"({"AWS":"arn:aws:iam::)" + number + R"(:root"})",
                                 R"("*","Condition":{"StringEquals":{"aws:PrincipalAccount":")" + number + "\"}}",
                                 R"("*","Condition":{"ArnLike":{"aws:PrincipalArn":"arn:aws:iam::)" + number + R"(:*"}})",
                                 R"("*","Condition":{"StringEquals":{"aws:userid":")" + number + "\"}}",
                                 std::string(R"("*","Condition":{"StringEquals":{"aws:userid":"acme"}})")}) {
    CAPTURE(who);
    const std::string name = "r" + std::to_string(++roles);
    REQUIRE(world.create_role(name, R"({"Effect":"Allow","Action":"sts:AssumeRole","Principal":)" + who + "}").status == 200);
    CHECK(world.call(acme, fmt::format("{}{}:role/{}", assume, kByNumber, name)).status == 200);
    CHECK(world.call(other, fmt::format("{}{}:role/{}", assume, kByNumber, name)).status == 403);
  }
  // Neither spelling of a request gets around the other in a Deny.
  for (const std::string& denied : {kByNumber, std::string("arn:aws:iam::default")}) {
    const Keys user = world.user("u" + std::to_string(++roles), policy_of(R"({"Effect":"Allow","Action":"*","Resource":"*"},
        {"Effect":"Deny","Action":"iam:GetPolicy","Resource":")" + denied +
                                                                          R"(:policy/p"})"));
    CHECK(world.call(user, "Action=GetPolicy&PolicyArn=" + kByNumber + ":policy/p").status == 403);
    CHECK(world.call(user, "Action=GetPolicy&PolicyArn=arn:aws:iam::default:policy/p").status == 403);
    CHECK(world.call(user, "Action=GetPolicy&PolicyArn=" + kByNumber + ":policy/q").status == 404);
  }
  const Keys wild = world.user("wild", policy_of(R"({"Effect":"Allow","Action":"*","Resource":"arn:aws:iam::????????????:*"})"));
  CHECK(world.call(wild, "Action=GetUser").status == 403);
  CHECK(world.run(world.here.accounts.create_tenant(Context(), iam::root_of("default"), number)).error().code ==
        Errc::already_exists);
}

TEST_CASE("a root's UserId is its account") {
  AwsWorld world;
  const Keys acme = world.tenant("acme");
  CHECK(world.call(acme, "Action=GetCallerIdentity").text("UserId") == "acme");
  CHECK(world.call(acme, "Action=GetUser").text("UserId") == "acme");
}

TEST_CASE("the names of inline policies are sorted and paged") {
  AwsWorld world;
  world.user("Bob");
  const std::string document = world.escaped(policy_of(R"({"Effect":"Allow","Action":"s3:*","Resource":"*"})"));
  for (const std::string name : {"c", "a", "b"}) {
    REQUIRE(
        world.call(world.root, fmt::format("Action=PutUserPolicy&UserName=Bob&PolicyName={}&PolicyDocument={}", name, document))
            .status == 200);
  }
  const Reply first = world.call(world.root, "Action=ListUserPolicies&UserName=Bob&MaxItems=2");
  CHECK(first.texts("member") == Texts{"a", "b"});
  const Reply rest = world.call(world.root, "Action=ListUserPolicies&UserName=Bob&MaxItems=2&Marker=" + first.text("Marker"));
  CHECK(rest.texts("member") == Texts{"c"});
  CHECK(Texts{first.text("IsTruncated"), rest.text("IsTruncated")} == Texts{"true", "false"});
}

TEST_CASE("session tags need sts:TagSession, override the role's, and pass down a chain when transitive") {
  AwsWorld world;
  const Keys bob = world.user("Bob");
  const std::string assume = "Action=AssumeRole&RoleSessionName=night&RoleArn=arn:aws:iam::default:role/";
  const std::string red = "&Tags.member.1.Key=Team&Tags.member.1.Value=red";
  world.create_role("plain", R"({"Effect":"Allow","Action":"sts:AssumeRole","Principal":"*"})");
  world.create_role("tagged", R"({"Effect":"Allow","Action":["sts:AssumeRole","sts:TagSession"],"Principal":"*",
      "Condition":{"StringNotEquals":{"aws:RequestTag/team":"boss"}}})");
  world.call(world.root, "Action=TagRole&RoleName=tagged&Tags.member.1.Key=team&Tags.member.1.Value=blue");
  world.allow("tagged",
              R"({"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::homes/${aws:PrincipalTag/team}/*"})");
  CHECK(world.call(bob, assume + "plain" + red).text("Message").find("sts:TagSession") != std::string::npos);
  CHECK(world.call(bob, assume + "tagged&Tags.member.1.Key=team&Tags.member.1.Value=boss").status == 403);
  CHECK(world.call(bob, assume + "tagged" + red + "&Tags.member.2.Key=TEAM&Tags.member.2.Value=x").status == 400);
  CHECK(world.call(bob, assume + "tagged" + red + "&TransitiveTagKeys.member.1=other").status == 400);
  CHECK(world.may_read(world.call(bob, assume + "tagged"), "blue/a"));
  const Reply session = world.call(bob, assume + "tagged" + red);
  CHECK(world.may_read(session, "red/a"));
  CHECK_FALSE(world.may_read(session, "blue/a"));
  CHECK(world.may_read(world.call(session.keys(), assume + "tagged"), "blue/a"));
  const Keys transitive = world.call(bob, assume + "tagged" + red + "&TransitiveTagKeys.member.1=team").keys();
  const Reply chained = world.call(transitive, assume + "tagged");
  CHECK(world.may_read(world.call(chained.keys(), assume + "tagged"), "red/a"));
  CHECK(world.call(transitive, assume + "tagged&Tags.member.1.Key=team&Tags.member.1.Value=green").status == 400);
  CHECK(world.call(transitive, assume + "plain").status == 403);
}

struct SlashWorld : AwsWorld {
  SlashWorld() {
    web.publish("https://x.example.com", signer.key_set());
    web.documents["https://x.example.com/.well-known/openid-configuration"] =
        R"({"issuer":"https://x.example.com/","jwks_uri":"https://x.example.com/keys"})";
    arn = call(root, "Action=CreateOpenIDConnectProvider&Url=https://x.example.com/&ClientIDList.member.1=app")
              .text("OpenIDConnectProviderArn");
  }
  static std::string statement(const std::string& effect, const std::string& provider, const std::string& condition) {
    return R"({"Action":"sts:AssumeRoleWithWebIdentity","Effect":")" + effect + R"(","Principal":{"Federated":")" + provider +
           R"("},"Condition":)" + condition + "}";
  }
  Reply assume(const std::string& role, const std::string& claims) {
    const std::string token = signer.token(R"({"iss":"https://x.example.com/","sub":"jo","exp":1800003600,)" + claims + "}");
    return call({}, "Action=AssumeRoleWithWebIdentity&RoleSessionName=jo&RoleArn=arn:aws:iam::default:role/" + role +
                        "&WebIdentityToken=" + token);
  }
  WebTokenSigner signer{WebTokenSigner::Kind::p256};
  std::string arn;
};

TEST_CASE("a provider keeps its issuer's last slash, and is found without it too") {
  SlashWorld world;
  const std::string bare = "arn:aws:iam::default:oidc-provider/x.example.com";
  CHECK(world.arn == bare + "/");
  int roles = 0;
  for (const std::string slash : {"/", ""}) {
    const std::string get = "Action=GetOpenIDConnectProvider&OpenIDConnectProviderArn=" + bare;
    CHECK(world.call(world.root, get + slash).text("Url") == "x.example.com/");
    const std::string name = "r" + std::to_string(++roles);
    world.create_role(name,
                      world.statement("Allow", bare + slash, R"({"StringEquals":{"x.example.com)" + slash + R"(:aud":"app"}})"));
    CHECK(world.assume(name, R"("aud":"app")").status == 200);
    const Keys denied = world.user(name, policy_of(R"({"Effect":"Allow","Action":"*","Resource":"*"},
        {"Effect":"Deny","Action":"*","Resource":")" +
                                                   fmt::format("{}{}\"}}", bare, slash)));
    CHECK(world.call(denied, get).status == 403);
    CHECK(world.call(denied, get + "/").status == 403);
  }
}

TEST_CASE("the claims of a web token are condition keys, in the trust policy and in the session") {
  SlashWorld world;
  const auto deny = [&](const std::string& condition) { return "," + world.statement("Deny", world.arn, condition); };
  REQUIRE(world
              .create_role("web",
                           world.statement("Allow", world.arn, R"({"ForAnyValue:StringEquals":{"x.example.com/:amr":"mfa"}})") +
                               deny(R"({"StringLike":{"x.example.com/:email":"*@gone.example"}})") +
                               deny(R"({"Bool":{"x.example.com/:email_verified":"false"}})") +
                               deny(R"({"StringEquals":{"x.example.com/:oaud":"elsewhere"}})"))
              .status == 200);
  world.allow("web", R"({"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::homes/${x.example.com/:sub}/*"})");
  const std::string good = R"("aud":"app","amr":["pwd","mfa"])";
  const Reply granted = world.assume("web", good + R"(,"email":"jo@example.com","email_verified":true)");
  CHECK(world.may_read(granted, "jo/a"));
  CHECK_FALSE(world.may_read(granted, "eve/a"));
  CHECK(world.assume("web", R"("aud":"app","amr":["pwd"])").status == 403);
  CHECK(world.assume("web", good + R"(,"email":"jo@gone.example")").status == 403);
  CHECK(world.assume("web", good + R"(,"email_verified":false)").status == 403);
  CHECK(world.assume("web", R"("aud":"elsewhere","azp":"app","amr":"mfa")").status == 403);
  for (const std::string key : {"x.example.com/:groups", "https://x.example.com/:sub"}) {
    const Reply refused =
        world.create_role("no", world.statement("Deny", world.arn, R"({"StringEquals":{")" + key + R"(":"a"}})"));
    CHECK(refused.code() == "MalformedPolicyDocument");
    CHECK(refused.text("Message").find(key) != std::string::npos);
  }
}

}  // namespace
}  // namespace gabion::test
