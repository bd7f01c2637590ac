// Who may have which action of IAM and STS: every action by every kind of sender with every way to be granted it. What is
// expected is data here; the S3 dialect has the same in access_matrix_test.cc, the admin API in front_test.cc.
#include <fmt/format.h>

#include "gateway/iam/names.h"
#include "gateway/iam_api/authorize.h"
#include "gateway/iam_api/facts.h"
#include "gateway/policy/policy.h"
#include "tests/unit/iam_api/api_world.h"

namespace gabion::test {
namespace {

// The actions by the resource that they are about, as AWS's documentation has it. There is nobody of that name, nor can there be:
// who is let in is told so, and nothing changes.
struct Resource {
  std::string_view arn;  // after the account; "": all; "self": the sender
  std::string_view actions;
};
constexpr Resource kResources[] = {
    {"user/no!body",
     "AttachUserPolicy CreateAccessKey CreateLoginProfile CreateUser DeactivateMFADevice DeleteAccessKey "
     "DeleteLoginProfile DeleteUser DeleteUserPermissionsBoundary DeleteUserPolicy DetachUserPolicy EnableMFADevice "
     "GetLoginProfile GetUser GetUserPolicy ListAccessKeys ListAttachedUserPolicies ListGroupsForUser ListMFADevices "
     "ListSSHPublicKeys ListServiceSpecificCredentials ListSigningCertificates ListUserPolicies ListUserTags "
     "PutUserPermissionsBoundary PutUserPolicy ResyncMFADevice TagUser UntagUser UpdateAccessKey UpdateLoginProfile "
     "UpdateUser"},
    {"group/no!body",
     "AddUserToGroup AttachGroupPolicy CreateGroup DeleteGroup DeleteGroupPolicy DetachGroupPolicy GetGroup "
     "GetGroupPolicy ListAttachedGroupPolicies ListGroupPolicies PutGroupPolicy RemoveUserFromGroup UpdateGroup"},
    {"role/no!body",
     "AttachRolePolicy CreateRole DeleteRole DeleteRolePermissionsBoundary DeleteRolePolicy DetachRolePolicy GetRole "
     "GetRolePolicy ListAttachedRolePolicies ListInstanceProfilesForRole ListRolePolicies ListRoleTags "
     "PutRolePermissionsBoundary PutRolePolicy TagRole UntagRole UpdateAssumeRolePolicy UpdateRole UpdateRoleDescription"},
    {"policy/no!body",
     "CreatePolicy CreatePolicyVersion DeletePolicy DeletePolicyVersion GetPolicy GetPolicyVersion ListEntitiesForPolicy "
     "ListPolicyTags ListPolicyVersions SetDefaultPolicyVersion TagPolicy UntagPolicy"},
    {"mfa/no!body",
     "CreateVirtualMFADevice DeleteVirtualMFADevice"},
    {"oidc-provider/no!body",
     "AddClientIDToOpenIDConnectProvider CreateOpenIDConnectProvider DeleteOpenIDConnectProvider GetOpenIDConnectProvider "
     "RemoveClientIDFromOpenIDConnectProvider UpdateOpenIDConnectProviderThumbprint"},
    {"self",
     "ChangePassword"},
    {"",
     "DeleteAccountPasswordPolicy GetAccessKeyLastUsed GetAccountAuthorizationDetails GetAccountPasswordPolicy "
     "GetAccountSummary ListAccountAliases ListGroups ListOpenIDConnectProviders ListPolicies ListRoles ListUsers "
     "ListVirtualMFADevices SimulateCustomPolicy SimulatePrincipalPolicy UpdateAccountPasswordPolicy"},
};

// What the sender has, a letter each: '-' nothing, 'A' a policy that allows the action, 'E' one that allows it elsewhere, 'O' one
// that allows all others, 'D' one that denies it and allows everything.
struct Sender {
  const char* name;
  bool role;
  char own, managed, group, boundary, session;
  bool admitted;
};
constexpr Sender kSenders[] = {
    {"nothing", false, '-', '-', '-', '-', '-', false},
    {"own-policy", false, 'A', '-', '-', '-', '-', true},
    {"managed-policy", false, '-', 'A', '-', '-', '-', true},
    {"policy-of-group", false, '-', '-', 'A', '-', '-', true},
    {"all-others", false, 'O', 'O', 'O', '-', '-', false},
    {"denied-himself", false, 'D', 'A', 'A', '-', '-', false},
    {"denied-by-managed", false, 'A', 'D', 'A', '-', '-', false},
    {"denied-by-group", false, 'A', 'A', 'D', '-', '-', false},
    {"elsewhere", false, 'E', '-', '-', '-', '-', false},
    {"within-boundary", false, 'A', '-', '-', 'A', '-', true},
    {"beyond-boundary", false, 'A', '-', '-', 'O', '-', false},
    {"boundary-elsewhere", false, 'A', '-', '-', 'E', '-', false},
    {"boundary-denies", false, 'A', '-', '-', 'D', '-', false},
    {"boundary-alone", false, '-', '-', '-', 'A', '-', false},
    {"within-session", false, 'A', '-', '-', '-', 'A', true},
    {"beyond-session", false, 'A', '-', '-', '-', 'O', false},
    {"session-denies", false, 'A', '-', '-', '-', 'D', false},
    {"session-alone", false, '-', '-', '-', '-', 'A', false},
    {"role-without", true, '-', '-', '-', '-', '-', false},
    {"role-that-may", true, 'A', '-', '-', '-', '-', true},
    {"role-by-managed", true, '-', 'A', '-', '-', '-', true},
    {"role-all-others", true, 'O', '-', '-', '-', '-', false},
    {"role-denied", true, 'A', 'D', '-', '-', '-', false},
    {"role-beyond-boundary", true, 'A', '-', '-', 'O', '-', false},
    {"role-beyond-session", true, 'A', '-', '-', '-', 'O', false},
};

std::string policy_text(char says, const std::string& action, const std::string& resource) {
  const std::string one = R"({{"Effect":"{}","{}":"iam:{}","Resource":"{}"}})";
  const std::string allowed = fmt::format(fmt::runtime(one), "Allow", "Action", action, resource);
  const std::string elsewhere = fmt::format(fmt::runtime(one), "Allow", "Action", action, "arn:aws:iam::default:*/other");
  const std::string others = fmt::format(fmt::runtime(one), "Allow", "NotAction", action, "*");
  const std::string denied = fmt::format(fmt::runtime(one), "Deny", "Action", action, "*") + "," + allowed + "," + others;
  return R"({"Version":"2012-10-17","Statement":[)" +
         (says == 'A' ? allowed : says == 'E' ? elsewhere : says == 'O' ? others : denied) + "]}";
}

// A tenant that has all senders, with policies about one action.
class MatrixTenant {
 public:
  MatrixTenant(const api::Action& action, std::string_view resource, const iam::SecretBox& box)
      : action_(action), resource_(resource) {
    data_.tenant.set_id("T1");
    data_.tenant.set_name("default");
    for (const Sender& sender : kSenders) add(sender);
    view_ = std::make_shared<const iam::TenantView>(std::move(data_), box, nullptr);
  }

  bool admits(const Sender& sender) const {
    iam::IdentityPtr who = view_->identity(sender.name);
    REQUIRE(who != nullptr);
    if (sender.session != '-') {
      auto narrowed = std::make_shared<iam::Identity>(*who);
      narrowed->session = {*gateway::policy::parse(text(sender, sender.session), gateway::policy::Kind::identity)};
      who = std::move(narrowed);
    }
    return admits(std::move(who));
  }
  bool admits(iam::IdentityPtr who) const {
    const auto parameters = api::Parameters::parse(
        "UserName=no!body&GroupName=no!body&RoleName=no!body&PolicyName=no!body&PolicyArn=arn:aws:iam::default:policy/no!body"
        "&VirtualMFADeviceName=no!body&SerialNumber=arn:aws:iam::default:mfa/no!body&Url=https://no!body"
        "&OpenIDConnectProviderArn=arn:aws:iam::default:oidc-provider/no!body&AccessKeyId=none");
    const api::CallerFacts facts(*who, 0);
    gateway::s3::XmlWriter out("x");
    const api::Call call{Context(), action_.about, *parameters, who, view_, "AKIA", false, facts, out};
    const auto decided = api::authorize(action_, call);
    if (!decided) CHECK(decided.error().code->name == "AccessDenied");
    return decided.has_value();
  }

 private:
  std::string text(const Sender& sender, char says) const {
    const std::string self = iam::make_arn("default", sender.role ? "role" : "user", "/", sender.name);
    const std::string arn = resource_ == "self" ? self : resource_.empty() ? "*" : "arn:aws:iam::default:" + resource_;
    return policy_text(says, std::string(action_.name), arn);
  }
  std::string managed(const Sender& sender, const char* kind, char says) {
    iam::ManagedPolicy policy;
    policy.set_id(std::string(kind) + sender.name);
    policy.set_name(std::string(kind) + sender.name);
    policy.set_path("/");
    policy.set_current(1);
    iam::PolicyVersion& version = *policy.add_versions();
    version.set_number(1);
    version.set_document(text(sender, says));
    const std::string arn = iam::make_arn("default", "policy", "/", policy.name());
    data_.policies.put(std::move(policy));
    return arn;
  }
  template <class T>
  T entity(const Sender& sender) {
    T out;
    out.set_id(sender.name);
    out.set_name(sender.name);
    out.set_path("/");
    if (sender.own != '-') out.add_policies()->set_document(text(sender, sender.own));
    if (sender.managed != '-') out.add_attached(managed(sender, "m-", sender.managed));
    if (sender.boundary != '-') out.set_boundary(managed(sender, "b-", sender.boundary));
    return out;
  }
  void add(const Sender& sender) {
    if (sender.role) return data_.roles.put(entity<iam::Role>(sender));
    auto user = entity<iam::User>(sender);
    if (sender.group != '-') {
      iam::Group group;
      group.set_name(std::string("g-") + sender.name);
      group.add_policies()->set_document(text(sender, sender.group));
      user.add_groups(group.name());
      data_.groups.put(std::move(group));
    }
    data_.users.put(std::move(user));
  }

  const api::Action& action_;
  const std::string resource_;
  iam::TenantData data_;
  iam::TenantPtr view_;
};

TEST_CASE("every action of IAM is for whom policies give it, and nobody else") {
  SeededRng rng(1);
  const iam::SecretBox box(SecretKey::random(rng));
  std::size_t actions = 0;
  for (const auto& [resource, names] : kResources) {
    for (const auto name : split(names, ' ')) {
      const api::Action* const action = api::find_action(name);
      REQUIRE(action != nullptr);
      ++actions;
      const MatrixTenant tenant(*action, resource, box);
      for (const Sender& sender : kSenders) {
        if (tenant.admits(sender) != sender.admitted) FAIL_CHECK(name << " by " << sender.name);
      }
      if (!tenant.admits(iam::root_of("default", "T1"))) FAIL_CHECK(name << " by the root");
    }
  }
  // None is left out.
  const auto all = api::actions();
  CHECK(actions == static_cast<std::size_t>(std::count_if(all.begin(), all.end(), [](const api::Action& action) {
          return action.run != nullptr && action.service == iam::Service::iam;
        })));
}

// --- STS ---

std::string trust_in(const std::string& principal, const char* effect = "Allow") {
  return fmt::format(
      R"({{"Version":"2012-10-17","Statement":{{"Effect":"{}","Principal":{{"AWS":"{}"}},"Action":"sts:AssumeRole"}}}})", effect,
      principal);
}

TEST_CASE("a role is for whom both sides let in") {
  ApiWorld world;
  const iam::NewKey other = world.run(world.here.accounts.create_tenant(Context(), iam::root_of("default"), "other")).value();
  const Keys other_root{other.id, other.secret, ""};
  const auto sts = [](const char* effect) {
    return fmt::format(R"({{"Version":"2012-10-17","Statement":{{"Effect":"{}","Action":"sts:*","Resource":"*"}}}})", effect);
  };
  REQUIRE(world.call(other_root, "Action=CreateUser&UserName=Eve").status == 200);
  const std::string put = "Action=PutUserPolicy&UserName=Eve&PolicyName=p&PolicyDocument=";
  REQUIRE(world.call(other_root, put + ApiWorld::escaped(sts("Allow"))).status == 200);
  // Whom the role trusts: Bob by name, the account, the other account, Eve by name; and last it denies everybody.
  const std::string trusts[] = {trust_in("arn:aws:iam::default:user/Bob"), trust_in("default"), trust_in("other"),
                                trust_in("arn:aws:iam::other:user/Eve"), trust_in("*", "Deny")};
  const std::pair<Keys, const char*> senders[] = {
      {world.user("Bob"), "A...."},
      {world.user("Ann"), "....."},
      {world.user("Tom", sts("Allow")), ".A..."},
      {world.user("Tim", sts("Deny")), "....."},
      {other_root, "..A.."},
      {world.call(other_root, "Action=CreateAccessKey&UserName=Eve").keys(), "..AA."},
      {Keys(), "....."},
  };
  const std::string create = "Action=CreateRole&RoleName=r&AssumeRolePolicyDocument=";
  REQUIRE(world.call(world.root, create + ApiWorld::escaped(trusts[0])).status == 200);
  for (std::size_t i = 0; i < std::size(trusts); ++i) {
    const std::string update = "Action=UpdateAssumeRolePolicy&RoleName=r&PolicyDocument=";
    REQUIRE(world.call(world.root, update + ApiWorld::escaped(trusts[i])).status == 200);
    for (const auto& [keys, expected] : senders) {
      INFO(trusts[i] << " " << keys.access_key);
      const int status = world.call(keys, "Action=AssumeRole&RoleSessionName=it&RoleArn=arn:aws:iam::default:role/r").status;
      CHECK(status == (expected[i] == 'A' ? 200 : 403));
    }
  }
}

}  // namespace
}  // namespace gabion::test
