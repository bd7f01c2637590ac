#include "gateway/objects/rules/access.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/check.h"
#include "gateway/http/claimed_client.h"
#include "gateway/objects/container_acl.h"
#include "gateway/objects/aside_names.h"
#include "gateway/objects/disks/roles.h"
#include "gateway/objects/rules/catalog.h"
#include "gateway/objects/rules/facts.h"
#include "gateway/objects/rules/owners_answer.h"
#include "gateway/objects/rules/renewal.h"
#include "gateway/policy/decide.h"
#include "gateway/policy/rehearsal.h"

namespace gabion::gateway::objects {
namespace {

using iam::Identity;

constexpr std::string_view kBucketArn = "arn:aws:s3:::";

// A request that names a version needs another permission than the plain one.
struct Versioned {
  std::string_view plain;
  std::string_view versioned;
};
constexpr Versioned kVersioned[] = {
    {"s3:GetObject", "s3:GetObjectVersion"},
    {"s3:DeleteObject", "s3:DeleteObjectVersion"},
    {"s3:GetObjectAcl", "s3:GetObjectVersionAcl"},
    {"s3:PutObjectAcl", "s3:PutObjectVersionAcl"},
    {"s3:GetObjectAttributes", "s3:GetObjectVersionAttributes"},
    {"s3:GetObjectTagging", "s3:GetObjectVersionTagging"},
    {"s3:PutObjectTagging", "s3:PutObjectVersionTagging"},
    {"s3:DeleteObjectTagging", "s3:DeleteObjectVersionTagging"},
};

std::string arn(std::string_view bucket, std::string_view key) {
  std::string out;
  out.reserve(kBucketArn.size() + bucket.size() + 1 + key.size());
  out.append(kBucketArn).append(bucket);
  if (!key.empty()) out.append("/").append(key);
  return out;
}

// What is asked of policies and ACLs.
struct Asked {
  std::string_view action;
  std::string resource;
  std::string_view owner;                     // tenant of the bucket
  const KnownBucket* bucket = nullptr;        // nullptr: it is about no bucket that exists
  const metadata::Version* object = nullptr;  // where it decides
  policy::Extent extent = policy::Extent::exactly;
};

// What policies of a tenant that does not share the owner's names call the resource, as a bucket of its own may have the same
// name: "arn:aws:s3:::acme:photos/key".
std::string arn_elsewhere(const Asked& asked) {
  std::string out = asked.resource;
  return out.insert(kBucketArn.size(), std::string(asked.owner).append(":"));
}

// The second of such a session's principals is the user who asked for it.
bool is_federated_by_user(const Identity& who) { return who.kind == Identity::Kind::federated && who.principals.size() == 2; }

// That user, as the policy of a bucket sees it.
Identity asking_user(const Identity& session) {
  Identity user = session;
  user.kind = Identity::Kind::user;
  user.id = session.asker;
  user.arn = session.principals.back();
  user.name = user.arn.substr(user.arn.rfind('/') + 1);
  user.principals = {user.arn};
  if (!user.stored_principals.empty()) user.stored_principals.erase(user.stored_principals.begin());
  return user;
}

policy::Caller caller_of(const Call& call, const Identity* who) {
  policy::Caller out;
  if (call.service) out.service = call.service->name;
  if (who) {
    out.account = out.canonical_id = who->tenant;
    out.names = iam::names_in_policies(*who);
    if (is_federated_by_user(*who)) out.names = out.names.first(1);
  }
  return out;
}

AclQuestion acl_question(const Call& call, const Identity* who, std::string_view action, const KnownBucket* bucket) {
  const std::string* const referer = call.transport().referer;
  return {action, who, referer ? std::string_view(*referer) : std::string_view(),
          bucket != nullptr && bucket->block.ignore_public_acls};
}

// What the Swift ACLs of the container and its account grant. Like a bucket's policy, they grant nothing about others' objects.
policy::Answer ask_swift_acls(const Backend& backend, const Call& call, const Identity* who, const Asked& asked) {
  if (asked.bucket && owner_of(*asked.bucket, asked.object) != asked.owner) return policy::Answer::none;
  const AclQuestion question = acl_question(call, who, asked.action, asked.bucket);
  const Container* const container = asked.bucket ? asked.bucket->container.get() : nullptr;
  if (container && ask_container_acl(*container, question) == policy::Answer::allow) return policy::Answer::allow;
  if (!who) return policy::Answer::none;
  const auto stored = backend.credentials.swift_account(asked.owner);
  Account account;
  return stored && account.ParseFromString(stored->content) ? ask_account_acl(account, question) : policy::Answer::none;
}

policy::Decision decide_for(const Backend& backend, const Call& call, const Identity* who, const Asked& asked) {
  const policy::Caller caller = caller_of(call, who);
  policy::Rights rights;
  if (who) {
    const bool on_disk = asked.bucket && metadata::is_disk(asked.bucket->record.id());
    // A device's policy cannot tell disks from other buckets.
    if (who->device && asked.bucket && !on_disk) return policy::Decision::no_session_policy;
    // Membership counts like an identity policy, so a Deny, a boundary and a session policy still limit it.
    rights.root = who->kind == Identity::Kind::root || (on_disk && is_granted_by(member_role(*asked.bucket, *who), asked.action));
    rights.role = who->kind == Identity::Kind::role;
    rights.identity = who->policies;
    rights.boundary = who->boundary.get();
    rights.session = who->session;
  }
  const bool has_names = !who || who->tenant == asked.owner ||
                         backend.credentials.traits(who->tenant).names == backend.credentials.traits(asked.owner).names;
  const std::string elsewhere = has_names ? std::string() : arn_elsewhere(asked);
  rights.resource = elsewhere;
  CallFacts facts(call, backend.clock.wall(), asked.owner, backend.options.region, asked.bucket);
  facts.who = who;
  const policy::Question question{asked.action, asked.resource, caller, facts, asked.extent};
  OwnersAnswer owners;
  if (asked.bucket) owners = ask_owner(*asked.bucket, asked.object, question);
  else if (caller.account == asked.owner) owners.side = policy::Side::own_account;
  policy::Decision decision = policy::decide(question, rights, owners.answer, owners.side);
  const bool lacks_grant = decision != policy::Decision::allowed && decision != policy::Decision::denied;
  if (lacks_grant && ask_swift_acls(backend, call, who, asked) == policy::Answer::allow) {
    owners.answer = policy::Answer::allow;
    rights.role = true;  // as for a role, the grant does not pass a permissions boundary
    decision = policy::decide(question, rights, owners.answer, owners.side);
  }
  // The access log of a bucket records it, so that its owner knows whether ACLs are still needed.
  if (decision == policy::Decision::allowed && owners.answer != owners.by_policy) {
    call.state.needed_acl |= policy::decide(question, rights, owners.by_policy, owners.side) != policy::Decision::allowed;
  }
  return decision;
}

policy::Decision decide_as_asked(const Backend& backend, const Call& call, const Asked& asked) {
  policy::Decision decision = decide_for(backend, call, call.identity.get(), asked);
  for (const iam::IdentityPtr& other : call.limited_by) {
    if (decision == policy::Decision::allowed) decision = decide_for(backend, call, other.get(), asked);
  }
  if (decision != policy::Decision::allowed || !call.identity || !is_federated_by_user(*call.identity)) return decision;
  const Identity user = asking_user(*call.identity);
  return decide_for(backend, call, &user, asked) == policy::Decision::denied ? policy::Decision::denied : decision;
}

// Every role includes the actions on versions, and clients name the current version by its id. So a Deny of the plain action
// covers them.
policy::Decision decide_with_plain_action(const Backend& backend, const Call& call, const Asked& asked) {
  const policy::Decision decision = decide_as_asked(backend, call, asked);
  const auto* const versioned = std::ranges::find(kVersioned, asked.action, &Versioned::versioned);
  if (decision != policy::Decision::allowed || versioned == std::end(kVersioned)) return decision;
  Asked plain = asked;
  plain.action = versioned->plain;
  return decide_as_asked(backend, call, plain) == policy::Decision::denied ? policy::Decision::denied : decision;
}

// Whether a Deny or a permissions boundary keeps the caller from the action on some key of the disk. Tags do not count, as every
// editor can change them.
bool is_withheld_somewhere(const Backend& backend, const Call& call, const KnownBucket& disk, std::string_view action) {
  const Asked asked{action, arn(name_in_tenant(disk.record.name()), {}) + "/", disk.record.owner(), &disk, nullptr,
                    policy::Extent::all};
  const policy::Decision decision = decide_with_plain_action(backend, call, asked);
  call.state.asked_existing_tags = false;
  return decision == policy::Decision::denied || decision == policy::Decision::no_boundary;
}

// What an allowed action on a disk needs besides.
policy::Decision decide_on_disk(const Backend& backend, const Call& call, const Asked& asked) {
  if (const std::size_t slash = asked.resource.find('/'); slash != std::string::npos) {
    const auto former = former_path(std::string_view(asked.resource).substr(slash + 1));
    if (!former) return policy::Decision::allowed;
    Asked before = asked;
    before.resource.resize(slash + 1);
    before.resource.append(former->path);
    if (former->is_prefix) before.extent = policy::Extent::all;
    const policy::Decision decision = decide_with_plain_action(backend, call, before);
    return decision != policy::Decision::allowed || former->is_prefix ? decision : decide_on_disk(backend, call, before);
  }
  if (asked.action == "s3:ListBucket" || asked.action == "s3:ListBucketVersions") {
    const policy::Values prefix = CallFacts(call, backend.clock.wall(), asked.owner, backend.options.region).find("s3:prefix");
    const auto former = prefix.empty() ? std::nullopt : former_path(prefix.front());
    if (!former) return policy::Decision::allowed;
    const StatedFact stated(call, "s3:prefix", former->path);
    return decide_as_asked(backend, call, asked);
  }
  // Its rules erase files and history on the caller's behalf.
  const bool erases = asked.action == "s3:PutLifecycleConfiguration" && !is_unlimited(call);
  return erases && is_withheld_somewhere(backend, call, *asked.bucket, "s3:DeleteObjectVersion") ? policy::Decision::denied
                                                                                                 : policy::Decision::allowed;
}

policy::Decision decide_in_whole_disk(const Backend& backend, const Call& call, const Asked& asked) {
  const policy::Decision decision = decide_with_plain_action(backend, call, asked);
  return decision == policy::Decision::allowed ? decide_on_disk(backend, call, asked) : decision;
}

// Policies see the name and the paths of the whole disk. Nothing about the disk itself is done through a share.
policy::Decision decide_in_share(const Backend& backend, const Call& call, Asked asked) {
  const SharePlace& share = *asked.bucket->share;
  const std::size_t slash = asked.resource.find('/');
  const std::string key = slash == std::string::npos ? std::string() : asked.resource.substr(slash + 1);
  asked.resource = arn(name_in_tenant(asked.bucket->record.name()), {});
  if (slash == std::string::npos && asked.action != "s3:PutObject") {
    if (!is_granted_by(ROLE_EDITOR, asked.action)) return policy::Decision::no_identity_policy;
    const policy::Values prefix = CallFacts(call, backend.clock.wall(), asked.owner, backend.options.region).find("s3:prefix");
    const StatedFact stated(call, "s3:prefix", share.root + (prefix.empty() ? std::string() : prefix.front()));
    return decide_in_whole_disk(backend, call, asked);
  }
  const bool writes_file = key == share.title && asked.action != "s3:DeleteObject";
  if (share.is_file && !writes_file && !is_granted_by(ROLE_READER, asked.action)) return policy::Decision::no_identity_policy;
  asked.resource.append("/").append(share.root).append(share.is_file ? share.title : key);
  return decide_in_whole_disk(backend, call, asked);
}

// In MinIO the plain action covers versions, and a version is deleted only with it. A Deny of either action holds.
policy::Decision decide_as_minio(const Backend& backend, const Call& call, Asked asked) {
  const policy::Decision own = decide_as_asked(backend, call, asked);
  const auto* const versioned = std::ranges::find(kVersioned, asked.action, &Versioned::versioned);
  const bool lists = asked.action == "s3:ListBucketVersions";
  if (own == policy::Decision::denied || (!lists && versioned == std::end(kVersioned))) return own;
  asked.action = lists ? "s3:ListBucket" : versioned->plain;
  const policy::Decision plain = decide_as_asked(backend, call, asked);
  const bool suffices = own == policy::Decision::allowed && asked.action != "s3:DeleteObject";
  return suffices && plain != policy::Decision::denied ? own : plain;
}

policy::Decision decide_for_peer(const Backend& backend, const Call& call, const Asked& asked) {
  if (!asked.bucket) return decide_as_asked(backend, call, asked);
  if (!metadata::is_disk(asked.bucket->record.id())) {
    return backend.options.minio_policies ? decide_as_minio(backend, call, asked) : decide_as_asked(backend, call, asked);
  }
  return asked.bucket->share ? decide_in_share(backend, call, asked) : decide_in_whole_disk(backend, call, asked);
}

// MinIO believes every proxy. Behind one that is not trusted here, a grant to the internal network must not become public.
// Neither must it through an edge cache.
policy::Decision decide(const Backend& backend, const Call& call, const Asked& asked) {
  const policy::Decision decision = decide_for_peer(backend, call, asked);
  if (decision != policy::Decision::allowed) return decision;
  policy::Values hops = backend.options.minio_policies ? call.find_fact(http::kClaimedClientFact) : policy::Values();
  if (std::string behind_edge = call.edge_client(); !behind_edge.empty()) hops.push_back(std::move(behind_edge));
  for (const std::string& hop : hops) {
    const StatedFact client(call, "aws:sourceip", std::string(address_of(hop)));
    if (const auto of_hop = decide_for_peer(backend, call, asked); of_hop != policy::Decision::allowed) return of_hop;
  }
  return decision;
}

// A caller of the same tenant is told what is missing; others learn nothing.
Failure denial(const Call& call, const Asked& asked, policy::Decision decision) {
  const Identity* who = call.identity.get();
  if (!who || who->tenant != asked.owner) return Failure(s3::kAccessDenied);
  if (call.state.rehearsal != nullptr) call.state.rehearsal->refusal = decision;
  return Failure(s3::kAccessDenied, fmt::format("User: {} is not authorized to perform: {} on resource: \"{}\" because {}",
                                                who->arn, asked.action, asked.resource, policy::reason(decision)));
}

Outcome<> authorize(const Backend& backend, const Call& call, const Asked& asked) {
  const auto decision = decide(backend, call, asked);
  if (decision == policy::Decision::allowed) return {};
  return denial(call, asked, decision);
}

Asked about(const KnownBucket& bucket, std::string_view action, std::string_view key) {
  return {action, arn(bucket.name(), key), bucket.record.owner(), &bucket};
}

void forget_tags(const Call& call) {
  call.state.asked_existing_tags = false;
  call.state.existing_tags.reset();
}

Outcome<> authorize_all(const Backend& backend, const Call& call, const KnownBucket& bucket, KeyActions actions,
                        std::string_view key) {
  for (const std::string_view action : actions) {
    if (!action.empty()) TRY_OK(authorize(backend, call, bucket, action, key));
  }
  return {};
}

}  // namespace

std::string_view of_version(std::string_view action) {
  const auto found = std::find_if(std::begin(kVersioned), std::end(kVersioned),
                                  [&](const Versioned& entry) { return entry.plain == action; });
  return found == std::end(kVersioned) ? action : found->versioned;
}

bool is_about_policy(std::string_view action) {
  return action == "s3:GetBucketPolicy" || action == "s3:PutBucketPolicy" || action == "s3:DeleteBucketPolicy";
}

bool is_in_scope(const Call& call, std::string_view tenant, std::string_view bucket) {
  return !call.scope || (call.scope->tenant == tenant && (call.scope->name.empty() || call.scope->name == bucket));
}

Outcome<> authorize(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view action,
                     std::string_view key) {
  if (is_own(call, bucket.record)) {
    // Most requests come from here: nothing could refuse them, so nothing is asked.
    const bool unlimited = is_unlimited(call);
    if (unlimited && (!bucket.policy || is_about_policy(action))) return {};
  }
  return authorize(backend, call, about(bucket, action, key));
}

bool is_unlimited(const Call& call) {
  const Identity* const who = call.identity.get();
  return who && who->kind == Identity::Kind::root && who->session.empty() && call.limited_by.empty();
}

bool is_explicitly_denied(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view action,
                          std::string_view key) {
  return decide(backend, call, about(bucket, action, key)) == policy::Decision::denied;
}

bool is_unrestricted(const Call& call, const KnownBucket& bucket) {
  return is_own(call, bucket.record) && is_unlimited(call) && !bucket.policy &&
         bucket.ownership == Ownership::bucket_owner_enforced;
}

Outcome<> authorize_tagged(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view action,
                           std::string_view key, const TagSet& tags, Authorize check) {
  call.state.existing_tags = tags;
  auto allowed = check(backend, call, bucket, action, key);
  forget_tags(call);
  return allowed;
}

Outcome<> authorize_carried_tags(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view action,
                                 std::string_view key) {
  // An ACL has no permission for tags.
  const bool everybody_writes =
      action == "s3:PutObjectTagging" && bucket.acl &&
      bucket.acl->answer(Permission::write, policy::Caller(), bucket.block.ignore_public_acls) == policy::Answer::allow;
  const bool needs_allow = !backend.options.minio_policies && !everybody_writes;
  if (!needs_allow && !is_explicitly_denied(backend, call, bucket, action, key)) return {};
  return authorize(backend, call, bucket, action, key);
}

bool lists_only_usable_buckets(const Backend& backend, const Call& call) {
  if (!call.identity || call.scope) return false;
  return decide(backend, call, Asked{"s3:ListAllMyBuckets", arn("*", {}), call.identity->tenant}) != policy::Decision::allowed;
}

// A Deny of everything but this bucket, as the console's keys have it, does not hide the bucket.
bool is_usable_bucket(const Backend& backend, const Call& call, std::string_view name) {
  const std::string& tenant = call.identity->tenant;
  if (decide(backend, call, Asked{"s3:ListAllMyBuckets", arn(name, {}), tenant}) == policy::Decision::denied) return false;
  const StatedFact top(call, "s3:prefix", ""), folders(call, "s3:delimiter", "/");
  return authorize_in_tenant(backend, call, tenant, "s3:ListBucket", name) ||
         authorize_in_tenant(backend, call, tenant, "s3:GetBucketLocation", name);
}

Outcome<> authorize_below(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view action,
                          std::string_view prefix) {
  if (is_unrestricted(call, bucket)) return {};
  Asked asked = about(bucket, action, {});
  asked.resource.append("/").append(prefix);
  asked.extent = policy::Extent::all;
  forget_tags(call);
  auto decision = decide(backend, call, asked);
  // The tags of everything below are not known.
  if (call.state.asked_existing_tags) decision = policy::Decision::denied;
  forget_tags(call);
  if (decision == policy::Decision::allowed) return {};
  asked.resource.append("*");
  return denial(call, asked, decision);
}

bool may_be_allowed_below(const Backend& backend, const Call& call, std::string_view action, std::string_view prefix) {
  Asked asked = about(call.bucket, action, {});
  asked.resource.append("/").append(prefix);
  asked.extent = policy::Extent::any;
  forget_tags(call);
  const bool may_be = decide(backend, call, asked) == policy::Decision::allowed || call.state.asked_existing_tags;
  forget_tags(call);
  return may_be;
}

Outcome<> authorize_granting(const Backend& backend, const Call& call, std::span<const std::string_view> actions) {
  if (is_own(call, call.bucket.record) && is_unlimited(call)) return {};
  KnownBucket disk = call.bucket;
  const std::string resource = about(disk, {}, {}).resource + "/";
  policy::Caller anybody;
  anybody.account = disk.record.owner();
  const policy::ListedFacts no_facts;
  const auto binds_everybody = [&](std::string_view action) {
    return disk.policy->evaluate({action, resource, anybody, no_facts, policy::Extent::all}) == policy::Answer::deny;
  };
  for (const std::string_view action : actions) {
    disk.policy = call.bucket.policy;
    const auto* const versioned = std::ranges::find(kVersioned, action, &Versioned::versioned);
    // Such a Deny holds for the new member too.
    if (disk.policy && (binds_everybody(action) || (versioned != std::end(kVersioned) && binds_everybody(versioned->plain)))) {
      disk.policy = nullptr;
    }
    if (!is_withheld_somewhere(backend, call, disk, action)) continue;
    return Failure(s3::kAccessDenied, fmt::format("A policy denies you {} on files of this disk, so you cannot give a role that "
                                                  "includes it. Ask another manager or the tenant's root user.",
                                                  action));
  }
  return {};
}

Outcome<> authorize_in_tenant(const Backend& backend, const Call& call, std::string_view tenant, std::string_view action,
                              std::string_view bucket) {
  if (!call.identity || !is_in_scope(call, tenant, bucket)) return Failure(s3::kAccessDenied);
  if (call.identity->tenant != tenant && backend.credentials.traits(tenant).suspended) return Failure(s3::kAccessDenied);
  const StatedFact region(call, "s3:locationconstraint", bucket.empty() ? std::nullopt : std::optional(backend.options.region));
  return authorize(backend, call, Asked{action, arn(bucket.empty() ? "*" : bucket, {}), tenant});
}

Outcome<> authorize_in_all_buckets(const Backend& backend, const Call& call, std::string_view tenant, std::string_view action) {
  Asked asked{action, std::string(kBucketArn), tenant};
  asked.extent = policy::Extent::all;
  const auto decision = decide(backend, call, asked);
  if (decision == policy::Decision::allowed) return {};
  asked.resource.append("*");
  return denial(call, asked, decision);
}

task<Outcome<KeyActions>> admit_to_key(const Backend& backend, const Call& call, const KnownBucket& bucket, KeyActions actions,
                                       std::string_view key, const VersionId& version) {
  if (is_decided_by_object(bucket, actions.front())) co_return actions;
  forget_tags(call);
  auto allowed = authorize_all(backend, call, bucket, actions, key);
  if (call.state.asked_existing_tags) {
    const auto found = co_await read_version(backend, call, bucket, key, version, With::version);
    if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
    call.state.existing_tags = found ? found->version.tags() : TagSet();
    allowed = authorize_all(backend, call, bucket, actions, key);
    forget_tags(call);  // the next question may be about another object
  }
  CO_CHECK(allowed);
  co_return KeyActions();
}

Outcome<> authorize_object(const Backend& backend, const Call& call, const KnownBucket& bucket, KeyActions actions,
                           std::string_view key, const metadata::Version& object) {
  const bool is_bucket_owners = object.owner().empty() || object.owner() == bucket.record.owner();
  if (is_bucket_owners && !bucket.policy && is_own(call, bucket.record)) {
    // As in authorize(): nothing could refuse them.
    if (is_unlimited(call)) return {};
  }
  call.state.existing_tags = object.tags();
  for (const std::string_view action : actions) {
    if (action.empty()) continue;
    Asked asked = about(bucket, action, key);
    asked.object = &object;
    TRY_OK(authorize(backend, call, asked));
  }
  return {};
}

Outcome<> authorize_absence(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string_view key) {
  if (backend.options.minio_policies && authorize_tagged(backend, call, bucket, "s3:GetObject", key, {})) return {};
  const StatedFact prefix(call, "s3:prefix", std::string(key));
  auto allowed = authorize(backend, call, bucket, "s3:ListBucket", {});
  if (allowed || !bucket.container) return allowed;
  // Swift tells the readers of a container which objects are missing, also without ".rlistings".
  const AclQuestion as_reader = acl_question(call, call.identity.get(), "s3:GetObject", &bucket);
  const bool is_reader = ask_container_acl(*bucket.container, as_reader) == policy::Answer::allow;
  return is_reader && authorize(backend, call, bucket, "s3:GetObject", key) ? Outcome<>() : allowed;
}

task<Outcome<KeyActions>> screen_stranger(const Backend& backend, const Call& call, const KnownBucket& bucket, KeyActions actions,
                                          std::string_view key, const VersionId& version, Outcome<KeyActions> so_far) {
  if (!needed_for(actions.front(), AclOf::object)) co_return so_far;
  if (so_far ? so_far->front().empty() : so_far.error().code != &s3::kAccessDenied) co_return so_far;
  forget_tags(call);
  if (so_far && authorize(backend, call, bucket, actions.front(), key)) co_return so_far;
  const auto found = co_await read_version(backend, call, bucket, key, version, With::version);
  if (!so_far) co_return so_far;
  if (!found && found.error().code != Errc::not_found) co_return failure(call, found.error());
  const bool is_there = found && (version || !found->version.delete_marker());
  const auto allowed = is_there ? authorize_object(backend, call, bucket, actions, key, found->version)
                                : authorize_absence(backend, call, bucket, key);
  forget_tags(call);
  CO_CHECK(allowed);
  co_return so_far;
}

task<Outcome<KeyActions>> require(const Backend& backend, const Call& call, KeyActions actions, std::string_view key,
                                  const VersionId& version) {
  if (are_rights_old(backend, call)) CO_CHECK(co_await renew_rights(backend, call));
  if (is_granted(call, actions.front(), key)) co_return call.state.undecided;
  GABION_CHECK(call.state.began && call.bucket.record.id() != 0, "Buckets::open() has admitted the call");
  co_return co_await admit_to_key(backend, call, call.bucket, actions, key, version);
}

Outcome<> require_of_bucket(const Backend& backend, const Call& call, std::string_view action) {
  GABION_CHECK(call.state.began && call.bucket.record.id() != 0, "Buckets::open() has admitted the call");
  return is_granted(call, action, {}) ? Outcome<>() : authorize(backend, call, call.bucket, action, {});
}

bool may_hope(const Backend& backend, const Call& call, std::string_view action) {
  const KnownBucket& bucket = call.bucket;
  const policy::Caller caller = caller_of(call, call.identity.get());
  if (bucket.policy && (bucket.policy->may_allow(action, caller) || bucket.policy->may_allow(of_version(action), caller))) {
    return true;
  }
  if (bucket.acl && bucket.acl->answer(Permission::write, caller, bucket.block.ignore_public_acls) != policy::Answer::none) {
    return true;
  }
  return ask_swift_acls(backend, call, call.identity.get(), about(bucket, action, {})) == policy::Answer::allow;
}

bool could_change_policy(const Backend& backend, const Call& call, iam::PolicyPtr policy) {
  if (is_own(call, call.bucket.record) && is_unlimited(call)) return true;
  KnownBucket changed = call.bucket;
  changed.policy = std::move(policy);
  return decide(backend, call, about(changed, "s3:PutBucketPolicy", {})) == policy::Decision::allowed;
}

bool may_be_granted(const Call& call, std::string_view action) {
  const Identity& who = *call.identity;
  if (who.kind == Identity::Kind::root || is_granted_by(member_role(call.bucket, who), action)) return true;
  const policy::Caller caller = caller_of(call, &who);
  const auto may_allow = [&](const auto& each) { return each && each->may_allow(action, caller); };
  return may_allow(call.bucket.policy) || std::ranges::any_of(who.policies, may_allow);
}

}  // namespace gabion::gateway::objects
