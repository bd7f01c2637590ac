// Users, groups, roles and their policies through the API, as tools use it.
#include "tests/unit/iam_api/api_world.h"

namespace gabion::test {
namespace {

// Every step must be answered with 200.
void all_good(ApiWorld& world, const Keys& keys, std::initializer_list<std::string> steps) {
  for (const std::string& step : steps) {
    INFO(step);
    const Reply reply = world.call(keys, step);
    INFO(reply.body);
    CHECK(reply.status == 200);
  }
}

TEST_CASE("a user lives from his creation to his deletion") {
  ApiWorld world;
  const std::string tags = "&Tags.member.1.Key=k&Tags.member.1.Value=v";
  const Reply made = world.call(world.root, "Action=CreateUser&UserName=Bob&Path=/team/" + tags);
  CHECK(made.text("Arn") == "arn:aws:iam::default:user/team/Bob");
  CHECK(made.text("Key") == "k");
  CHECK(world.call(world.root, "Action=CreateUser&UserName=bob").code() == "EntityAlreadyExists");
  CHECK(world.call(world.root, "Action=GetUser&UserName=Bob").text("UserId") == made.text("UserId"));
  CHECK(world.call(world.root, "Action=GetUser&UserName=Eve").code() == "NoSuchEntity");

  const Keys keys = world.call(world.root, "Action=CreateAccessKey&UserName=Bob").keys();
  CHECK(world.call(keys, "Action=GetCallerIdentity").text("Arn") == "arn:aws:iam::default:user/team/Bob");
  all_good(world, world.root,
           {"Action=UpdateAccessKey&UserName=Bob&Status=Inactive&AccessKeyId=" + keys.access_key,
            "Action=CreateGroup&GroupName=readers", "Action=AddUserToGroup&GroupName=readers&UserName=Bob",
            "Action=PutUserPolicy&UserName=Bob&PolicyName=p&PolicyDocument=" + ApiWorld::escaped(kAllowReading),
            "Action=AttachUserPolicy&UserName=Bob&PolicyArn=" + std::string(kAdministrator)});
  CHECK(world.call(keys, "Action=GetCallerIdentity").code() == "InvalidClientTokenId");
  CHECK(world.call(world.root, "Action=GetGroup&GroupName=readers").text("UserName") == "Bob");
  CHECK(world.call(world.root, "Action=ListGroupsForUser&UserName=Bob").text("GroupName") == "readers");
  CHECK(world.call(world.root, "Action=GetUserPolicy&UserName=Bob&PolicyName=p").text("PolicyDocument") ==
        ApiWorld::escaped(kAllowReading));
  CHECK(world.call(world.root, "Action=ListAttachedUserPolicies&UserName=Bob").text("PolicyName") == "AdministratorAccess");
  CHECK(world.call(world.root, "Action=DeleteUser&UserName=Bob").code() == "DeleteConflict");
  all_good(world, world.root,
           {"Action=RemoveUserFromGroup&GroupName=readers&UserName=Bob", "Action=DeleteUserPolicy&UserName=Bob&PolicyName=p",
            "Action=DetachUserPolicy&UserName=Bob&PolicyArn=" + std::string(kAdministrator),
            "Action=DeleteAccessKey&UserName=Bob&AccessKeyId=" + keys.access_key, "Action=DeleteUser&UserName=Bob",
            "Action=DeleteGroup&GroupName=readers"});
}

TEST_CASE("a renamed group keeps its members") {
  ApiWorld world;
  all_good(world, world.root,
           {"Action=CreateUser&UserName=Bob", "Action=CreateGroup&GroupName=Old",
            "Action=AddUserToGroup&GroupName=old&UserName=Bob", "Action=CreateGroup&GroupName=Taken",
            "Action=UpdateGroup&GroupName=old&NewGroupName=New&NewPath=/x/"});
  CHECK(world.call(world.root, "Action=GetGroup&GroupName=Old").code() == "NoSuchEntity");
  CHECK(world.call(world.root, "Action=GetGroup&GroupName=new").text("UserName") == "Bob");
  CHECK(world.call(world.root, "Action=UpdateGroup&GroupName=New&NewGroupName=TAKEN").code() == "EntityAlreadyExists");
}

TEST_CASE("managed policies have versions, uses and an end") {
  ApiWorld world;
  const std::string document = ApiWorld::escaped(kAllowReading);
  const std::string arn = "arn:aws:iam::default:policy/reading";
  CHECK(world.call(world.root, "Action=CreatePolicy&PolicyName=bad&PolicyDocument=%7B%7D").code() == "MalformedPolicyDocument");
  CHECK(world.call(world.root, "Action=CreatePolicy&PolicyName=reading&PolicyDocument=" + document).text("Arn") == arn);
  all_good(world, world.root,
           {"Action=CreateRole&RoleName=r&AssumeRolePolicyDocument=" + ApiWorld::escaped(kTrustAll),
            "Action=AttachRolePolicy&RoleName=r&PolicyArn=" + arn,
            "Action=CreatePolicyVersion&SetAsDefault=true&PolicyArn=" + arn + "&PolicyDocument=" + ApiWorld::escaped(kAllowAll)});
  const Reply policy = world.call(world.root, "Action=GetPolicy&PolicyArn=" + arn);
  CHECK(policy.text("DefaultVersionId") == "v2");
  CHECK(policy.text("AttachmentCount") == "1");
  CHECK(world.call(world.root, "Action=GetPolicyVersion&VersionId=v1&PolicyArn=" + arn).text("Document") == document);
  CHECK(world.call(world.root, "Action=ListPolicyVersions&PolicyArn=" + arn).texts("VersionId") ==
        std::vector<std::string>{"v2", "v1"});
  CHECK(world.call(world.root, "Action=ListEntitiesForPolicy&PolicyArn=" + arn).text("RoleName") == "r");
  CHECK(world.call(world.root, "Action=ListPolicies&Scope=Local").texts("PolicyName") == std::vector<std::string>{"reading"});
  CHECK(world.call(world.root, "Action=GetPolicy&PolicyArn=" + std::string(kAdministrator)).text("DefaultVersionId") == "v1");
  CHECK(world.call(world.root, "Action=DeletePolicy&PolicyArn=" + arn).code() == "DeleteConflict");
  all_good(world, world.root,
           {"Action=DetachRolePolicy&RoleName=r&PolicyArn=" + arn, "Action=DeletePolicyVersion&VersionId=v1&PolicyArn=" + arn,
            "Action=DeletePolicy&PolicyArn=" + arn, "Action=DeleteRole&RoleName=r"});
}

TEST_CASE("lists come in pages that follow each other") {
  ApiWorld world;
  for (const char* name : {"a", "B", "c", "D", "e"}) {
    REQUIRE(world.call(world.root, std::string("Action=CreateUser&UserName=") + name).status == 200);
  }
  std::vector<std::string> seen;
  std::string marker;
  int pages = 0;
  for (bool more = true; more; ++pages) {
    const Reply page = world.call(world.root, "Action=ListUsers&MaxItems=2" + (marker.empty() ? "" : "&Marker=" + marker));
    for (const std::string& name : page.texts("UserName")) seen.push_back(name);
    more = page.text("IsTruncated") == "true";
    marker = page.text("Marker");
  }
  CHECK(seen == std::vector<std::string>{"a", "B", "c", "D", "e"});
  CHECK(pages == 3);
  CHECK(world.call(world.root, "Action=ListUsers&MaxItems=0").code() == "ValidationError");
}

TEST_CASE("auditors get everything that decides who may do what, in one list") {
  ApiWorld world;
  world.user("Bob", kAllowReading);
  all_good(world, world.root,
           {"Action=CreateGroup&GroupName=staff", "Action=AddUserToGroup&GroupName=staff&UserName=Bob",
            "Action=CreateRole&RoleName=backup&AssumeRolePolicyDocument=" + ApiWorld::escaped(kTrustAll),
            "Action=AttachRolePolicy&RoleName=backup&PolicyArn=" + std::string(kAdministrator)});
  const Reply all = world.call(world.root, "Action=GetAccountAuthorizationDetails");
  INFO(all.body);
  CHECK(all.text("UserName") == "Bob");
  CHECK(all.text("GroupList") == "<member>staff</member>");
  CHECK(all.text("RoleName") == "backup");
  CHECK(all.text("AssumeRolePolicyDocument") == ApiWorld::escaped(kTrustAll));
  const Reply first = world.call(world.root, "Action=GetAccountAuthorizationDetails&MaxItems=2");
  CHECK(first.texts("GroupId").size() == 1);
  CHECK(first.text("RoleName").empty());
  const Reply rest = world.call(world.root, "Action=GetAccountAuthorizationDetails&Marker=" + first.text("Marker"));
  CHECK(rest.text("UserName").empty());
  CHECK(rest.text("RoleName") == "backup");
  CHECK(world.call(world.root, "Action=GetAccountAuthorizationDetails&Filter.member.1=Group").text("UserName").empty());
}

constexpr const char* kSelfService = R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"iam:*AccessKey*",
  "Resource":"arn:aws:iam::default:user/${aws:username}"}})";

TEST_CASE("a user does what his policies allow, to whom they allow it") {
  ApiWorld world;
  const Keys bob = world.user("Bob", kSelfService);
  const Keys eve = world.user("Eve");
  CHECK(world.call(eve, "Action=ListAccessKeys").code() == "AccessDenied");
  CHECK(world.call(bob, "Action=ListAccessKeys").text("AccessKeyId") == bob.access_key);
  CHECK(world.call(bob, "Action=ListAccessKeys&UserName=bob").status == 200);
  CHECK(world.call(bob, "Action=ListAccessKeys&UserName=Eve").code() == "AccessDenied");
  CHECK(world.call(bob, "Action=ListUsers").code() == "AccessDenied");
  CHECK(world.call(bob, "Action=GetAccessKeyLastUsed&AccessKeyId=" + bob.access_key).text("ServiceName") == "iam");
  CHECK(world.call(bob, "Action=GetAccessKeyLastUsed&AccessKeyId=" + eve.access_key).code() == "AccessDenied");
  // He may delete his keys, and Eve's is none of them.
  CHECK(world.call(bob, "Action=DeleteAccessKey&AccessKeyId=" + eve.access_key).code() == "NoSuchEntity");
  CHECK(world.call(eve, "Action=GetCallerIdentity").status == 200);
}

TEST_CASE("what an action is about is decided by the action, not by other names in the request") {
  ApiWorld world;
  const Keys bob = world.user("Bob", R"({"Version":"2012-10-17","Statement":{"Effect":"Allow","Action":"iam:*",
    "Resource":"arn:aws:iam::default:user/Bob"}})");
  REQUIRE(world.call(world.root, "Action=CreateGroup&GroupName=admins").status == 200);
  const std::string both = "Action=AttachUserPolicy&UserName=Bob&GroupName=admins&PolicyArn=" + std::string(kAdministrator);
  CHECK(world.call(bob, both).status == 200);
  CHECK(world.call(world.root, "Action=ListAttachedGroupPolicies&GroupName=admins").texts("PolicyArn").empty());
}

TEST_CASE("decisions can be asked for without doing anything") {
  ApiWorld world;
  world.user("Bob", kAllowReading);
  const std::string who = "Action=SimulatePrincipalPolicy&PolicySourceArn=arn:aws:iam::default:user/Bob";
  const Reply reply = world.call(world.root, who + "&ActionNames.member.1=s3:GetObject&ActionNames.member.2=s3:PutObject");
  CHECK(reply.texts("EvalDecision") == std::vector<std::string>{"allowed", "implicitDeny"});
}

TEST_CASE("after a rotation each key has its own secret, and the old one is nobody's once it is deleted") {
  ApiWorld world;
  const Keys old = world.user("Bob");
  const iam::NewKey made = world.run(world.here.accounts.renew_key(Context(), world.IamWorld::root(), old.access_key)).value();
  const Keys renewed{made.id, made.secret, ""};
  const auto code = [&](const std::string& id, const std::string& secret) {
    return world.call({id, secret, ""}, "Action=GetCallerIdentity").code();
  };
  for (const Keys& keys : {old, renewed, old}) CHECK(code(keys.access_key, keys.secret_key).empty());
  CHECK(code(old.access_key, renewed.secret_key) == "SignatureDoesNotMatch");
  CHECK(code(renewed.access_key, old.secret_key) == "SignatureDoesNotMatch");
  REQUIRE(world.run(world.here.accounts.delete_key(Context(), world.IamWorld::root(), old.access_key)).has_value());
  CHECK(code(old.access_key, old.secret_key) == "InvalidClientTokenId");
  CHECK(code(renewed.access_key, renewed.secret_key).empty());
}

}  // namespace
}  // namespace gabion::test
