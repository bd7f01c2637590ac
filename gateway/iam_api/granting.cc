#include "gateway/iam_api/granting.h"

#include "gateway/iam/names.h"
#include "gateway/iam_api/authorize.h"

namespace gabion::gateway::iam::api {
namespace {

constexpr std::size_t kPolicyMax = 2048;
constexpr std::size_t kPolicyArnsMax = 10;
constexpr std::size_t kSessionNameMin = 2;
constexpr std::size_t kSessionNameMax = 64;
constexpr WallMicros kMicrosPerSecond = 1'000'000;

// Trusts nobody. What is asked of a role that does not exist takes as long as what is asked of others.
constexpr std::string_view kNobody =
    R"({"Version":"2012-10-17","Statement":[{"Effect":"Deny","Principal":"*","Action":"sts:*"}]})";

ApiError to_grant_error(const Error& error) {
  if (error.code == Errc::too_large) return ApiError(kPackedPolicyTooLarge, error.message);
  return to_api(error);
}

}  // namespace

ApiResult<RoleName> role_in(const Call& call) {
  RoleName role;
  TRY(role.arn, call.require("RoleArn"));
  constexpr std::string_view kPrefix = "arn:aws:iam::";
  const std::string_view rest = std::string_view(role.arn).substr(std::min(role.arn.size(), kPrefix.size()));
  const auto colon = rest.find(':');
  const bool is_role = colon != std::string_view::npos && rest.substr(colon).starts_with(":role/");
  if (!is_role || !role.arn.starts_with(kPrefix)) return ApiError(kValidationError, fmt::format("{} is invalid", role.arn));
  role.tenant = rest.substr(0, colon);
  role.name = rest.substr(rest.rfind('/') + 1);
  return role;
}

ApiResult<std::string> session_name_in(const Call& call, std::string_view parameter) {
  TRY(std::string name, call.require(parameter));
  TRY_OK(for_api(check_name(name, kSessionNameMax, parameter)));
  if (name.size() < kSessionNameMin) return ApiError(kValidationError, fmt::format("{} has at least 2 characters.", parameter));
  return name;
}

ApiResult<> add_policies(const Call& call, SessionClaims& claims) {
  if (const std::string document = policy::standard_form(call.get("Policy"), policy::Kind::identity); !document.empty()) {
    if (document.size() > kPolicyMax) return ApiError(kValidationError, "Policy has at most 2048 characters.");
    TRY(const PolicyPtr parsed, for_policy(policy::parse(document, policy::Kind::identity)));
    TRY_OK(for_policy(parsed->check_condition_keys()));
    claims.add_policies(document);
  }
  const auto members = call.parameters.members("PolicyArns");
  if (members.size() > kPolicyArnsMax) return ApiError(kValidationError, "PolicyArns has at most 10 members.");
  for (const std::string& member : members) claims.add_policy_arns(call.get(member + ".arn"));
  return {};
}

ApiResult<> refuse_source_identity(const Call& call) {
  if (call.get("SourceIdentity").empty()) return {};
  return ApiError(kNotImplemented, "Source identities are not supported.");
}

ApiResult<> refuse_tags(const Call& call) {
  if (call.parameters.members("Tags").empty()) return refuse_source_identity(call);
  return ApiError(kNotImplemented, "Session tags are supported only by AssumeRole with a RoleArn.");
}

ApiResult<Sessions::Issued> grant(const Backend& backend, Call& call, SessionClaims claims, std::uint64_t seconds) {
  claims.set_parent_key(call.parent.access_key);
  claims.set_parent_digest(call.parent.secret_digest);
  claims.set_issued_us(backend.clock.wall());
  claims.set_expires_us(claims.issued_us() + seconds * kMicrosPerSecond);
  auto issued = backend.sessions.issue(std::move(claims));
  if (!issued) return to_grant_error(issued.error());
  call.out.open("Credentials");
  call.out.text("AccessKeyId", issued->access_key);
  call.out.text("SecretAccessKey", issued->secret_key);
  call.out.text("SessionToken", issued->token);
  call.out.date("Expiration", issued->expires_us);
  call.out.close("Credentials");
  return *std::move(issued);
}

std::optional<TrustedRole> find_trusting_role(const Backend& backend, const RoleName& name, const policy::Question& question,
                                              const Identity* own) {
  const TenantPtr tenant = backend.directory.tenant(name.tenant);
  const Role* role = tenant ? tenant->data().roles.find(name.name) : nullptr;
  if (role != nullptr && make_arn(name.tenant, "role", role->path(), role->name()) != name.arn) role = nullptr;
  const auto trust = policy::parse(role ? std::string_view(role->trust()) : kNobody, policy::Kind::trust);
  if (!trust) return std::nullopt;
  const auto side = own != nullptr && own->tenant == name.tenant ? policy::Side::own_account : policy::Side::other_account;
  const policy::Rights rights = own ? rights_of(*own) : policy::Rights();
  const bool allowed = policy::decide(question, rights, trust->get(), side) == policy::Decision::allowed;
  // Unlike with other resources, the caller's own policies alone are never enough.
  const bool trusted = (*trust)->evaluate(question) != policy::Answer::none;
  if (role == nullptr || !allowed || !trusted || !tenant->identity(role->id())) return std::nullopt;
  return TrustedRole{tenant, *role};
}

SessionClaims role_claims(const TrustedRole& trusted, std::string session_name) {
  SessionClaims claims;
  claims.set_kind(SessionClaims::ROLE);
  claims.set_tenant(trusted.tenant->name());
  claims.set_account(trusted.tenant->data().tenant.id());
  claims.set_principal(trusted.role.id());
  claims.set_role(trusted.role.name());
  claims.set_name(std::move(session_name));
  return claims;
}

void write_role_user(s3::XmlWriter& out, const Sessions::Issued& session) {
  out.open("AssumedRoleUser");
  out.text("AssumedRoleId", session.identity->id);
  out.text("Arn", session.identity->arn);
  out.close("AssumedRoleUser");
}

}  // namespace gabion::gateway::iam::api
