#include "gateway/iam_api/sessions.h"

#include <algorithm>

#include "common/crypto/digest.h"
#include "gateway/iam/caller_facts.h"
#include "gateway/iam/names.h"
#include "gateway/iam/namesakes.h"
#include "gateway/iam_api/sign_outs.h"
#include "gateway/policy/policy.h"

namespace gabion::gateway::iam::api {
namespace {

// A token can be long; those that are used come back at once.
constexpr std::size_t kKnownMax = 64;  // in a shard

// What the policies of a session allow together; nullptr: it has none.
Result<PolicyPtr> narrowing_of(const SessionClaims& claims, const TenantView& tenant) {
  std::vector<PolicyPtr> policies;
  for (const std::string& document : claims.policies()) {
    TRY(PolicyPtr policy, policy::parse(document, policy::Kind::identity));
    policies.push_back(std::move(policy));
  }
  for (const std::string& arn : claims.policy_arns()) {
    policies.push_back(tenant.policy(arn));
    if (!policies.back()) return Error(Errc::not_found, "Policy " + arn + " does not exist or is not attachable.");
  }
  if (policies.empty()) return PolicyPtr();
  return policies.size() == 1 ? policies.front() : policy::Policy::unite(policies);
}

std::string session_arn(std::string_view tenant, std::string_view kind, std::string_view name) {
  return std::string("arn:aws:sts::").append(tenant).append(":").append(kind).append("/").append(name);
}

void become_role_session(Identity& identity, const SessionClaims& claims) {
  identity.id += ":" + claims.name();
  identity.arn = session_arn(identity.tenant, "assumed-role", identity.name + "/" + claims.name());
  identity.name = claims.name();
  identity.principals.push_back(identity.arn);
  if (auto& stored = identity.stored_principals; !stored.empty())
    stored.push_back(stored_arn(identity.arn, NumberedArn(stored.front()).namesakes));
  identity.asker_tenant = claims.asker_tenant();
  identity.asker = claims.asker();
  for (const SessionClaims::Pair& tag : claims.tags()) {
    std::string key = to_lower(tag.key());
    if (std::ranges::count(claims.transitive_keys(), key) != 0) identity.transitive_tags.emplace_back(tag.key(), tag.value());
    std::erase_if(identity.tags, [&key](const auto& of_role) { return of_role.first == key; });
    identity.tags.emplace_back(std::move(key), tag.value());
  }
  for (const SessionClaims::Pair& fact : claims.web_facts()) identity.web_facts.emplace_back(fact.key(), fact.value());
}

// Nothing but what both the user and the session's policies allow; root has no policies of its own that could be narrowed.
void become_federated(Identity& identity, const SessionClaims& claims, const PolicyPtr& narrowing) {
  if (identity.kind == Identity::Kind::root && narrowing) identity.policies = {narrowing};
  if (!narrowing) identity.policies.clear();
  const std::string user = identity.kind == Identity::Kind::root ? "" : identity.principals.front();
  identity.groups.clear();  // it is a principal of its own, and a member of no disk
  identity.kind = Identity::Kind::federated;
  identity.id = identity.account + ":" + claims.name();
  identity.arn = session_arn(identity.tenant, "federated-user", claims.name());
  identity.name = claims.name();
  identity.principals = {identity.arn};
  if (!user.empty()) identity.principals.push_back(user);  // a bucket's Deny for the user holds for the session too
  if (!identity.stored_principals.empty()) identity.stored_principals.insert(identity.stored_principals.begin(), identity.arn);
}

bool is_asker_let_in(const Directory& directory, const SessionClaims& claims) {
  if (claims.asker().empty()) return true;
  const TenantPtr tenant = directory.tenant(claims.asker_tenant());
  // The session of a suspended tenant carries that mark itself.
  const bool is_own = claims.asker_tenant() == claims.tenant();
  return tenant && (is_own ? tenant->identity_even_if_suspended(claims.asker()) : tenant->identity(claims.asker()));
}

IdentityPtr parent_of(const Directory& directory, const SessionClaims& claims) {
  const auto parent = directory.find_even_if_suspended(claims.parent_key(), {});
  return parent && parent->identity->id == claims.principal() ? parent->identity : nullptr;
}

bool has_same_secret(const Directory& directory, const SessionClaims& claims) {
  if (claims.parent_digest().empty()) return true;
  const auto parent = directory.find_even_if_suspended(claims.parent_key(), {});
  return parent && equal_in_constant_time(sha256(as_bytes(parent->secret_key)), claims.parent_digest());
}

}  // namespace

WallMicros session_end(const Tenant& tenant, WallMicros issued, WallMicros expires) {
  const bool is_short = tenant.web().short_sessions() || issued < tenant.web().forbidden_us();
  return is_short ? std::min(expires, issued + kSignInTime) : expires;
}

// The user or root, until a sign-out, or a change of the password or key that began the session.
IdentityPtr Sessions::signed_in_as(const SessionClaims& claims, const TenantView& tenant) const {
  if (has_signed_out(tenant, claims)) return nullptr;
  if (claims.proof() == SessionClaims::PASSWORD) {
    const User* const user = tenant.user(claims.principal());
    const bool holds = user != nullptr && user->has_password() && claims.sign_outs() == user->password().sign_outs() &&
                       claims.parent_key() == std::to_string(user->password().changed_us());
    return holds ? tenant.identity_even_if_suspended(user->id()) : nullptr;
  }
  if (claims.sign_outs() != sign_outs_of(tenant, claims.principal())) return nullptr;
  if (claims.proof() == SessionClaims::OPENID || claims.proof() == SessionClaims::LDAP)
    return tenant.identity_even_if_suspended(claims.principal());
  return parent_of(directory_, claims);
}

// Of a role's session, the role; otherwise the caller that asked for the session, with all that narrows its key.
IdentityPtr Sessions::owner_of(const SessionClaims& claims, const TenantView& tenant) const {
  if (claims.kind() == SessionClaims::SIGNED_IN) return signed_in_as(claims, tenant);
  if (claims.kind() != SessionClaims::ROLE) return parent_of(directory_, claims);
  const Role* const role = tenant.data().roles.find(claims.role());
  if (role == nullptr || role->id() != claims.principal() || claims.issued_us() <= role->revoked_us()) return nullptr;
  return tenant.identity_even_if_suspended(role->id());
}

Result<IdentityPtr> Sessions::make_identity(const SessionClaims& claims, const TenantView& tenant) const {
  const IdentityPtr owner = owner_of(claims, tenant);
  if (!owner || owner->account != claims.account()) return Error(Errc::denied,
                                                                 "the session's owner is disabled or no longer exists");
  TRY(const PolicyPtr narrowing, narrowing_of(claims, tenant));
  auto identity = std::make_shared<Identity>(*owner);
  identity->asker_tenant = owner->tenant;
  identity->asker = owner->id;
  if (claims.kind() == SessionClaims::ROLE) become_role_session(*identity, claims);
  if (claims.kind() == SessionClaims::FEDERATED) become_federated(*identity, claims, narrowing);
  if (narrowing) identity->session.push_back(narrowing);
  if (claims.mfa_us() != 0) identity->mfa_us = claims.mfa_us();
  identity->issued_us = claims.issued_us();
  const User* const user = tenant.name() == kDefaultTenant ? tenant.user(owner->id) : nullptr;
  identity->is_signed_in_operator =
      claims.kind() == SessionClaims::SIGNED_IN && (owner->operates || (user != nullptr && user->is_operator()));
  identity->operates = (owner->operates || identity->is_signed_in_operator) &&
                       (claims.kind() == SessionClaims::OWN || claims.operates()) && !narrowing;
  return identity;
}

Result<Credential> Sessions::make_credential(const SessionClaims& claims, const TenantView& tenant) const {
  TRY(IdentityPtr identity, make_identity(claims, tenant));
  Credential credential;
  credential.access_key = claims.access_key();
  credential.secret_key = claims.secret_key();
  credential.identity = std::move(identity);
  credential.signed_in = claims.kind() == SessionClaims::SIGNED_IN;
  credential.expires_us =
      credential.signed_in ? session_end(tenant.data().tenant, claims.issued_us(), claims.expires_us()) : claims.expires_us();
  return credential;
}

Result<SessionClaims> Sessions::claims_of(std::string_view token) const {
  Result<SessionClaims> claims = Error(Errc::denied, "there is no master key");
  for (const SecretKey& master : master_.all()) {
    if (!claims) claims = open_session(session_key(master), token);
  }
  return claims;
}

std::optional<Credential> Sessions::find(std::string_view access_key, std::string_view session_token) const {
  return unless_suspended(find_even_if_suspended(access_key, session_token));
}

std::optional<Credential> Sessions::find_even_if_suspended(std::string_view access_key, std::string_view session_token) const {
  if (session_token.empty()) return directory_.find_even_if_suspended(access_key, session_token);
  const std::string token(session_token);
  Shard& shard = shards_[std::hash<std::string>()(token) % shards_.size()];
  const std::lock_guard lock(shard.mutex);
  auto known = shard.known.find(token);
  if (known == shard.known.end()) {
    Result<SessionClaims> claims = claims_of(token);
    if (!claims) return std::nullopt;
    if (shard.known.size() >= kKnownMax) shard.known.clear();
    known = shard.known.emplace(token, Known()).first;
    known->second.claims = *std::move(claims);
  }
  Known& session = known->second;
  const TenantPtr tenant = directory_.tenant(session.claims.tenant());
  if (!tenant || session.claims.access_key() != access_key) return std::nullopt;
  // Checked each time, because the user and the key may be of another tenant.
  if (!is_asker_let_in(directory_, session.claims) || !has_same_secret(directory_, session.claims)) return std::nullopt;
  if (session.tenant != tenant) {
    auto credential = make_credential(session.claims, *tenant);
    if (!credential) return std::nullopt;
    session.credential = *std::move(credential);
    session.tenant = tenant;
  }
  return session.credential;
}

Result<Sessions::Issued> Sessions::issue(SessionClaims claims) const {
  const TenantPtr tenant = directory_.tenant(claims.tenant());
  if (!tenant) return Error(Errc::denied, "the session's owner is disabled or no longer exists");
  claims.set_access_key(make_id(kTemporaryKeyPrefix, rng_));
  claims.set_secret_key(make_secret(rng_));
  Issued out;
  TRY(out.identity, make_identity(claims, *tenant));
  if (out.identity->suspended && claims.kind() != SessionClaims::SIGNED_IN) return account_suspended();
  TRY(out.token, seal_session(session_key(master_.current()), claims, rng_));
  out.access_key = claims.access_key();
  out.secret_key = claims.secret_key();
  out.expires_us = claims.expires_us();
  return out;
}

}  // namespace gabion::gateway::iam::api
