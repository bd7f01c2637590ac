// What STS grants: to whom, how much, and until when.
#include "tests/support/helpers/web_token_signer.h"
#include "tests/unit/iam_api/api_world.h"

namespace gabion::test {
namespace {

using namespace std::chrono_literals;

std::string trust(const std::string& principal, const std::string& condition = "{}") {
  return R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Principal":{"AWS":")" + principal +
         R"("},"Action":"sts:AssumeRole","Condition":)" + condition + "}}";
}

const std::string kBob = "arn:aws:iam::default:user/Bob";
const std::string kRole = "arn:aws:iam::default:role/backup";
const std::string kAssume = "Action=AssumeRole&RoleSessionName=night&RoleArn=" + kRole;

struct SessionsWorld : ApiWorld {
  SessionsWorld() { bob = user("Bob"); }
  void make_role(const std::string& document, const std::string& more = "") {
    REQUIRE(call(root, "Action=CreateRole&RoleName=backup&AssumeRolePolicyDocument=" + escaped(document) + more).status == 200);
    REQUIRE(call(root, "Action=AttachRolePolicy&RoleName=backup&PolicyArn=" + std::string(kAdministrator)).status == 200);
  }
  // Who the keys are; nullptr: nobody (any more).
  iam::IdentityPtr who_is(const Keys& keys) {
    const auto credential = sessions.find(keys.access_key, keys.token);
    return credential ? credential->identity : nullptr;
  }
  Keys bob;
};

TEST_CASE("a role is lent to whom it trusts, under a name of its own") {
  SessionsWorld world;
  world.make_role(trust(kBob));
  const Reply granted = world.call(world.bob, kAssume);
  REQUIRE(granted.status == 200);
  CHECK(granted.text("Arn") == "arn:aws:sts::default:assumed-role/backup/night");
  const Keys session = granted.keys();
  CHECK(world.call(session, "Action=GetCallerIdentity").text("Arn") == "arn:aws:sts::default:assumed-role/backup/night");
  CHECK(world.call(session, "Action=GetCallerIdentity").text("UserId") == granted.text("AssumedRoleId"));
  CHECK(world.call(session, "Action=ListUsers").status == 200);
  CHECK(world.who_is(session)->principals == std::vector<std::string>{kRole, granted.text("Arn")});
  // The keys count only together with their token, and the token only with its keys.
  CHECK(world.call({session.access_key, session.secret_key, ""}, "Action=GetCallerIdentity").code() == "InvalidClientTokenId");
  CHECK(world.call({world.bob.access_key, world.bob.secret_key, session.token}, "Action=GetCallerIdentity").code() ==
        "InvalidClientTokenId");
}

TEST_CASE("a role that trusts the account leaves it to the account's policies") {
  SessionsWorld world;
  world.make_role(trust("arn:aws:iam::default:root"));
  CHECK(world.call(world.bob, kAssume).code() == "AccessDenied");
  const std::string may = R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"sts:AssumeRole","Resource":"*"}})";
  const std::string put = "Action=PutUserPolicy&UserName=Bob&PolicyName=p&PolicyDocument=" + ApiWorld::escaped(may);
  REQUIRE(world.call(world.root, put).status == 200);
  CHECK(world.call(world.bob, kAssume).status == 200);
}

TEST_CASE("no policy of his own gives somebody a role that does not trust him") {
  SessionsWorld world;
  world.make_role(trust("arn:aws:iam::default:user/Eve"));
  REQUIRE(world.call(world.root, "Action=AttachUserPolicy&UserName=Bob&PolicyArn=" + std::string(kAdministrator)).status == 200);
  CHECK(world.call(world.bob, kAssume).code() == "AccessDenied");
}

TEST_CASE("conditions of trust hold: an external id, a second factor") {
  SessionsWorld world;
  world.make_role(trust(kBob, R"({"StringEquals":{"sts:ExternalId":"42"}})"));
  CHECK(world.call(world.bob, kAssume).code() == "AccessDenied");
  CHECK(world.call(world.bob, kAssume + "&ExternalId=41").code() == "AccessDenied");
  CHECK(world.call(world.bob, kAssume + "&ExternalId=42").status == 200);
}

TEST_CASE("a role of another tenant that is not there is refused in the same words as one that is") {
  SessionsWorld world;
  const auto tenant = world.run(world.here.accounts.create_tenant(Context(), iam::root_of("default"), "other")).value();
  const Keys other{tenant.id, tenant.secret, ""};
  REQUIRE(world.call(other, "Action=CreateRole&RoleName=there&AssumeRolePolicyDocument=" +
                                ApiWorld::escaped(trust("arn:aws:iam::other:root"))).status == 200);
  const auto message = [&](const std::string& role) {
    const Reply reply = world.call(world.bob, "Action=AssumeRole&RoleSessionName=xx&RoleArn=" + role);
    CHECK(reply.status == 403);
    const std::string text = reply.text("Message");
    return text.substr(0, text.rfind('/'));
  };
  CHECK(message("arn:aws:iam::other:role/there") == message("arn:aws:iam::other:role/gone"));
  CHECK(message("arn:aws:iam::nobody:role/there") == "User: arn:aws:iam::default:user/Bob is not authorized to perform: "
                                                     "sts:AssumeRole on resource: arn:aws:iam::nobody:role");
}

TEST_CASE("a session ends with its time, its role, or when its role's sessions are revoked") {
  SessionsWorld world;
  world.make_role(trust(kBob));
  const Keys first = world.call(world.bob, kAssume + "&DurationSeconds=900").keys();
  world.wait(899s);
  CHECK(world.call(first, "Action=GetCallerIdentity").status == 200);
  world.wait(2s);
  CHECK(world.call(first, "Action=GetCallerIdentity").code() == "ExpiredToken");

  const Keys second = world.call(world.bob, kAssume).keys();
  REQUIRE(world.who_is(second));
  world.wait(1s);
  REQUIRE(world.run(world.here.accounts.revoke_sessions(Context(), world.IamWorld::root(), "backup")).has_value());
  CHECK_FALSE(world.who_is(second));

  world.wait(1s);
  const Keys third = world.call(world.bob, kAssume).keys();
  REQUIRE(world.who_is(third));
  const std::string detach = "Action=DetachRolePolicy&RoleName=backup&PolicyArn=" + std::string(kAdministrator);
  REQUIRE(world.call(world.root, detach).status == 200);
  CHECK(world.who_is(third)->policies.empty());
  REQUIRE(world.call(world.root, "Action=DeleteRole&RoleName=backup").status == 200);
  CHECK_FALSE(world.who_is(third));
  // A new role of the old name is another one.
  world.make_role(trust(kBob));
  CHECK_FALSE(world.who_is(third));
}

TEST_CASE("a policy can refuse the sessions that began before a certain time") {
  SessionsWorld world;
  world.make_role(trust(kBob));
  const Keys before = world.call(world.bob, kAssume).keys();
  world.wait(1s);
  const std::string older = R"({"Version":"2012-10-17","Statement":{"Effect":"Deny","Action":"*","Resource":"*","Condition":
    {"DateLessThan":{"aws:TokenIssueTime":")" + iso_date(world.world.clock().wall()) + "\"}}}}";
  const std::string put = "Action=PutRolePolicy&RoleName=backup&PolicyName=AWSRevokeOlderSessions&PolicyDocument=";
  REQUIRE(world.call(world.root, put + ApiWorld::escaped(older)).status == 200);
  world.wait(1s);
  CHECK(world.call(before, "Action=ListUsers").code() == "AccessDenied");
  CHECK(world.call(world.call(world.bob, kAssume).keys(), "Action=ListUsers").status == 200);
}

TEST_CASE("nobody who is shut out keeps a session") {
  SessionsWorld world;
  const auto tenant = world.run(world.here.accounts.create_tenant(Context(), iam::root_of("default"), "other")).value();
  const Keys of_root = world.call({tenant.id, tenant.secret, ""}, "Action=GetSessionToken").keys();
  const Keys of_bob = world.call(world.bob, "Action=GetSessionToken").keys();
  REQUIRE(world.who_is(of_root));
  REQUIRE(world.who_is(of_bob));
  REQUIRE(world.run(world.here.accounts.enable_user(Context(), world.IamWorld::root(), "Bob", false)).has_value());
  CHECK_FALSE(world.who_is(of_bob));
  REQUIRE(world.run(world.here.accounts.set_tenant_state(Context(), iam::root_of("default"), "other",
                                                         iam::TenantState::suspended)).has_value());
  CHECK_FALSE(world.who_is(of_root));
  REQUIRE(world.run(world.here.accounts.delete_tenant(Context(), iam::root_of("default"), "other")).has_value());
  CHECK_FALSE(world.who_is(of_root));
}

TEST_CASE("nobody who is shut out keeps a role, also not by a chain or in another tenant") {
  SessionsWorld world;
  world.make_role(trust("*"));
  const auto tenant = world.run(world.here.accounts.create_tenant(Context(), iam::root_of("default"), "other")).value();
  const Keys of_other = world.call({tenant.id, tenant.secret, ""}, kAssume).keys();
  const Keys of_root = world.call(world.root, kAssume).keys();
  const Keys first = world.call(world.bob, kAssume).keys();
  const Keys own = world.call(world.bob, "Action=GetSessionToken").keys();
  const std::vector<Keys> of_bob{first, world.call(first, kAssume).keys(), world.call(own, kAssume).keys()};
  for (const Keys& session : of_bob) REQUIRE(world.who_is(session));
  REQUIRE(world.run(world.here.accounts.enable_user(Context(), world.IamWorld::root(), "Bob", false)).has_value());
  for (const Keys& session : of_bob) CHECK_FALSE(world.who_is(session));
  REQUIRE(world.who_is(of_other));
  REQUIRE(world.run(world.here.accounts.set_tenant_state(Context(), iam::root_of("default"), "other",
                                                         iam::TenantState::suspended)).has_value());
  CHECK_FALSE(world.who_is(of_other));
  CHECK(world.who_is(of_root));
}

TEST_CASE("a session is good at every gateway of the cluster") {
  SessionsWorld world;
  world.make_role(trust(kBob));
  const Keys session = world.call(world.bob, kAssume).keys();
  REQUIRE(world.run(world.there.directory.catch_up(Context())).has_value());
  const api::Sessions there(world.master, world.there.directory, world.world.rng());
  REQUIRE(there.find(session.access_key, session.token));
  CHECK(there.find(session.access_key, session.token)->secret_key == session.secret_key);
}

TEST_CASE("a session lasts as long as its role allows, and an hour when one role leads to another") {
  SessionsWorld world;
  world.make_role(trust("*"), "&MaxSessionDuration=7200");
  CHECK(world.call(world.bob, kAssume + "&DurationSeconds=899").code() == "ValidationError");
  CHECK(world.call(world.bob, kAssume + "&DurationSeconds=7201").code() == "ValidationError");
  const Keys session = world.call(world.bob, kAssume + "&DurationSeconds=7200").keys();
  CHECK(world.call(session, kAssume + "&DurationSeconds=3601").code() == "ValidationError");
  CHECK(world.call(session, kAssume + "&DurationSeconds=3600").status == 200);
}

TEST_CASE("what is asked of a session narrows it: what any of its policies allows, and its role too") {
  SessionsWorld world;
  world.make_role(trust(kBob));
  const std::string users = R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"iam:ListUsers","Resource":"*"}})";
  const Keys narrow = world.call(world.bob, kAssume + "&Policy=" + ApiWorld::escaped(users)).keys();
  CHECK(world.call(narrow, "Action=ListUsers").status == 200);
  CHECK(world.call(narrow, "Action=ListGroups").code() == "AccessDenied");
  const Keys wider = world.call(world.bob, kAssume + "&Policy=" + ApiWorld::escaped(users) + "&PolicyArns.member.1.arn=" +
                                               kAdministrator).keys();
  CHECK(world.call(wider, "Action=ListGroups").status == 200);
  // Whoever is narrowed makes nobody who is not.
  CHECK(world.call(wider, "Action=CreateUser&UserName=Eve").code() == "AccessDenied");
  CHECK(world.call(world.bob, kAssume + "&Policy=%7B%7D").code() == "MalformedPolicyDocument");
  CHECK(world.call(world.bob, kAssume + "&PolicyArns.member.1.arn=arn:aws:iam::default:policy/none").code() == "NoSuchEntity");
}

TEST_CASE("what policies could depend on and is not supported is refused") {
  SessionsWorld world;
  world.make_role(trust(kBob));
  CHECK(world.call(world.bob, kAssume + "&SourceIdentity=bob").status == 501);
  CHECK(world.call(world.bob, kAssume + "&SourceIdentity=me").status == 501);
}

TEST_CASE("a user's own session is him, for S3 and without IAM, as long as the key that asked for it") {
  SessionsWorld world;
  REQUIRE(world.call(world.root, "Action=AttachUserPolicy&UserName=Bob&PolicyArn=" + std::string(kAdministrator)).status == 200);
  const Keys session = world.call(world.bob, "Action=GetSessionToken").keys();
  CHECK(world.call(session, "Action=GetCallerIdentity").text("Arn") == kBob);
  CHECK(world.call(session, "Action=ListUsers").code() == "AccessDenied");
  CHECK(world.call(session, "Action=GetSessionToken").code() == "AccessDenied");
  const std::string disable = "Action=UpdateAccessKey&UserName=Bob&Status=Inactive&AccessKeyId=" + world.bob.access_key;
  REQUIRE(world.call(world.root, disable).status == 200);
  CHECK_FALSE(world.who_is(session));
}

TEST_CASE("a session of root operates the cluster only where nothing narrows it") {
  SessionsWorld world;
  const Keys whole = world.call(world.root, "Action=GetSessionToken").keys();
  CHECK(world.who_is(whole)->operates);
  // Without a role, as clients of MinIO ask.
  const Keys narrow = world.call(world.root, "Action=AssumeRole&Policy=" + ApiWorld::escaped(kAllowReading)).keys();
  CHECK_FALSE(world.who_is(narrow)->operates);
  CHECK(world.who_is(narrow)->session.size() == 1);
}

TEST_CASE("the session of a narrowed key is as narrow") {
  SessionsWorld world;
  const auto key = world.run(world.here.accounts.create_key(Context(), world.IamWorld::root(), "Bob", kAllowReading, "")).value();
  const Keys session = world.call({key.id, key.secret, ""}, "Action=GetSessionToken").keys();
  REQUIRE(world.who_is(session));
  CHECK(world.who_is(session)->session.size() == 1);
}

TEST_CASE("a federated user has what his policy and the user who vouches for him both have") {
  SessionsWorld world;
  CHECK(world.call(world.bob, "Action=GetFederationToken&Name=guest").code() == "AccessDenied");
  REQUIRE(world.call(world.root, "Action=AttachUserPolicy&UserName=Bob&PolicyArn=" + std::string(kAdministrator)).status == 200);
  const Reply granted = world.call(world.bob, "Action=GetFederationToken&Name=guest&Policy=" + ApiWorld::escaped(kAllowReading));
  CHECK(granted.text("Arn") == "arn:aws:sts::default:federated-user/guest");
  const auto guest = world.who_is(granted.keys());
  REQUIRE(guest);
  CHECK(guest->policies.size() == 1);
  CHECK(guest->session.size() == 1);
  CHECK(world.call(granted.keys(), "Action=ListUsers").code() == "AccessDenied");
  const auto nobody = world.who_is(world.call(world.bob, "Action=GetFederationToken&Name=guest").keys());
  REQUIRE(nobody);
  CHECK(nobody->policies.empty());
  const auto of_root = world.who_is(world.call(world.root, "Action=GetFederationToken&Name=guest").keys());
  REQUIRE(of_root);
  CHECK(of_root->kind == iam::Identity::Kind::federated);
  CHECK_FALSE(of_root->operates);
}

// --- Web identities ---

const std::string kTrustedIssuer = "https://id.example.com";

struct WebWorld : SessionsWorld {
  WebWorld() {
    web.publish(kTrustedIssuer, signer.key_set());
    REQUIRE(call(root, "Action=CreateOpenIDConnectProvider&Url=" + kTrustedIssuer + "&ClientIDList.member.1=app").status == 200);
    make_role(R"({"Version":"2012-10-17","Statement":{"Effect":"Allow",
      "Principal":{"Federated":"arn:aws:iam::default:oidc-provider/id.example.com"},"Action":"sts:AssumeRoleWithWebIdentity",
      "Condition":{"StringEquals":{"id.example.com:aud":"app","id.example.com:sub":"jo"}}}})");
  }
  Reply assume(const std::string& subject, const std::string& role = kRole, const std::string& audience = "app") {
    const std::string token = signer.token(R"({"iss":")" + kTrustedIssuer + R"(","sub":")" + subject + R"(","aud":")" + audience +
                                           R"(","exp":1800003600})");
    return call({}, "Action=AssumeRoleWithWebIdentity&RoleSessionName=jo&RoleArn=" + role + "&WebIdentityToken=" + token);
  }
  WebTokenSigner signer{WebTokenSigner::Kind::p256};
};

TEST_CASE("whom a registered provider vouches for gets the role that trusts him") {
  WebWorld world;
  const Reply granted = world.assume("jo");
  INFO(granted.body);
  REQUIRE(granted.status == 200);
  CHECK(granted.text("SubjectFromWebIdentityToken") == "jo");
  CHECK(granted.text("Audience") == "app");
  CHECK(world.call(granted.keys(), "Action=GetCallerIdentity").text("Arn") == "arn:aws:sts::default:assumed-role/backup/jo");
}

TEST_CASE("others, other roles and other clients get nothing") {
  WebWorld world;
  CHECK(world.assume("eve").code() == "AccessDenied");
  CHECK(world.assume("jo", "arn:aws:iam::default:role/gone").text("Message") == world.assume("eve").text("Message"));
  CHECK(world.assume("jo", "arn:aws:iam::nobody:role/backup").text("Message") == world.assume("eve").text("Message"));
  CHECK(world.assume("jo", kRole, "other").code() == "InvalidIdentityToken");
  world.wait(std::chrono::hours(1));
  CHECK(world.assume("jo").code() == "ExpiredTokenException");
  // A role that is lent by its provider is lent to nobody else.
  CHECK(world.call(world.bob, kAssume).code() == "AccessDenied");
}

TEST_CASE("strangers do not learn which identity providers and clients a tenant has") {
  WebWorld world;
  const WebTokenSigner stranger(WebTokenSigner::Kind::p256);
  const auto answer = [&](const std::string& issuer, const std::string& more) {
    const std::string token = stranger.token(R"({"iss":")" + issuer + R"(","sub":"jo",)" + more + "}");
    const Reply reply = world.call({}, "Action=AssumeRoleWithWebIdentity&RoleSessionName=jo&RoleArn=" + kRole +
                                           "&WebIdentityToken=" + token);
    return reply.code() + ": " + reply.text("Message");
  };
  const std::string unknown = answer("https://nobody.example.com", R"("aud":"app","exp":1800003600)");
  CHECK(unknown == "AccessDenied: Not authorized to perform sts:AssumeRoleWithWebIdentity");
  CHECK(answer(kTrustedIssuer, R"("aud":"app","exp":1800003600)") == unknown);
  CHECK(answer(kTrustedIssuer, R"("aud":"other","exp":1800003600)") == unknown);
  CHECK(answer(kTrustedIssuer, R"("aud":"app","exp":1)") == unknown);
  world.web.documents.clear();
  world.wait(std::chrono::hours(1));
  CHECK(answer(kTrustedIssuer, R"("aud":"app","exp":1900000000)") == unknown);
}

TEST_CASE("a tenant's provider is asked for on the internet alone") {
  WebWorld world;
  REQUIRE(world.assume("jo").status == 200);
  CHECK(world.web.last_reach == net::Reach::everywhere);
  const auto tenant = world.run(world.here.accounts.create_tenant(Context(), iam::root_of("default"), "other")).value();
  const Keys other{tenant.id, tenant.secret, ""};
  CHECK(world.call(other, "Action=CreateOpenIDConnectProvider&Url=http://127.0.0.1:9001").code() == "ValidationError");
  REQUIRE(world.call(other, "Action=CreateOpenIDConnectProvider&ClientIDList.member.1=app&Url=" + kTrustedIssuer).status == 200);
  CHECK(world.assume("jo", "arn:aws:iam::other:role/backup").code() == "AccessDenied");
  CHECK(world.web.last_reach == net::Reach::internet);
}

}  // namespace
}  // namespace gabion::test
