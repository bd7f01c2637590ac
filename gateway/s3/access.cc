#include "gateway/s3/access.h"

#include <fmt/format.h>

#include <algorithm>

#include "gateway/policy/decide.h"
#include "gateway/s3/acl.h"
#include "gateway/s3/catalog.h"
#include "gateway/s3/facts.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/names.h"
#include "gateway/s3/object_tags.h"
#include "gateway/s3/owners_answer.h"
#include "gateway/s3/routes.h"
#include "gateway/s3/uploads.h"
#include "gateway/s3/version_operations.h"
#include "gateway/s3/versions.h"

namespace gabion::gateway::s3 {
namespace {

using iam::Identity;

constexpr std::string_view kExpectedOwner = "x-amz-expected-bucket-owner";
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

std::string_view of_version(std::string_view action) {
  const auto found = std::find_if(std::begin(kVersioned), std::end(kVersioned),
                                  [&](const Versioned& entry) { return entry.plain == action; });
  return found == std::end(kVersioned) ? action : found->versioned;
}

// What only identities of the bucket's tenant may do, whatever its policy grants to others: they could take the bucket over. The
// root of the tenant always may, whatever the policy says.
bool is_about_policy(std::string_view action) {
  return action == "s3:GetBucketPolicy" || action == "s3:PutBucketPolicy" || action == "s3:DeleteBucketPolicy";
}

bool is_unlimited(const Identity& who) { return who.kind == Identity::Kind::root && who.session.empty(); }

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
};

// What policies of a tenant that does not share the owner's names call the resource, as a bucket of its own may have the same
// name: "arn:aws:s3:::acme:photos/key".
std::string arn_elsewhere(const Asked& asked) {
  std::string out = asked.resource;
  return out.insert(kBucketArn.size(), std::string(asked.owner).append(":"));
}

policy::Caller caller_of(const Request& request) {
  policy::Caller out;
  if (request.service) out.service = request.service->name;
  if (const Identity* who = request.authentication.identity.get()) {
    out.account = out.canonical_id = who->tenant;
    out.names = who->principals;
  }
  return out;
}

policy::Decision decide(const Service& service, const Request& request, const Asked& asked) {
  const policy::Caller caller = caller_of(request);
  policy::Rights rights;
  const Identity* who = request.authentication.identity.get();
  if (who) {
    rights.root = who->kind == Identity::Kind::root;
    rights.role = who->kind == Identity::Kind::role;
    rights.identity = who->policies;
    rights.boundary = who->boundary.get();
    rights.session = who->session;
  }
  const bool has_names = !who || who->tenant == asked.owner ||
                         service.credentials.traits(who->tenant).names == service.credentials.traits(asked.owner).names;
  const std::string elsewhere = has_names ? std::string() : arn_elsewhere(asked);
  rights.resource = elsewhere;
  const RequestFacts facts(request, service.clock.wall(), asked.owner, service.options.region);
  const policy::Question question{asked.action, asked.resource, caller, facts};
  const OwnersAnswer owners = asked.bucket ? ask_owner(*asked.bucket, asked.object, question)
                                           : OwnersAnswer{policy::Answer::none, policy::Answer::none, policy::Side::own_account};
  const policy::Decision decision = policy::decide(question, rights, owners.answer, owners.side);
  // The access log of a bucket tells it, so that its owner knows whether he can do without ACLs.
  if (decision == policy::Decision::allowed && owners.answer != owners.by_policy) {
    request.needed_acl |= policy::decide(question, rights, owners.by_policy, owners.side) != policy::Decision::allowed;
  }
  return decision;
}

// Within his own tenant a sender is told what is missing; others learn nothing.
S3Error refusal(const Request& request, const Asked& asked, policy::Decision decision) {
  const Identity* who = request.authentication.identity.get();
  if (!who || who->tenant != asked.owner) return S3Error(kAccessDenied);
  return S3Error(kAccessDenied, fmt::format("User: {} is not authorized to perform: {} on resource: \"{}\" because {}", who->arn,
                                            asked.action, asked.resource, policy::reason(decision)));
}

S3Result<> authorize(const Service& service, const Request& request, const Asked& asked) {
  const auto decision = decide(service, request, asked);
  if (decision == policy::Decision::allowed) return {};
  return refusal(request, asked, decision);
}

// What is about no bucket that exists: the list of all, and a new one, which is made in the sender's tenant alone.
S3Result<> authorize_in_own_tenant(const Service& service, const Request& request) {
  if (!request.authentication.identity) return S3Error(kAccessDenied);
  const std::string& tenant = request.authentication.identity->tenant;
  const BucketName name = parse_bucket_name(request.target.bucket, tenant);
  if (name.tenant != tenant) return S3Error(kAccessDenied);
  const Asked asked{request.route->action, arn(request.target.bucket.empty() ? "*" : name.bucket, {}), tenant};
  return authorize(service, request, asked);
}

Asked about(const KnownBucket& bucket, std::string_view action, std::string_view key) {
  return {action, arn(parse_bucket_name(bucket.record.name(), {}).bucket, key), bucket.record.owner(), &bucket};
}

// Whether the sender may hope to do to any key of another tenant's bucket what the operation asks for when it has read its body.
bool may_hope(const Request& request) {
  const KnownBucket& bucket = request.bucket;
  const policy::Caller caller = caller_of(request);
  const bool tagging = request.route->run == &put_object_tagging;
  const std::string_view plain = tagging ? "s3:PutObjectTagging" : "s3:DeleteObject";
  const std::string_view versioned = tagging ? "s3:PutObjectVersionTagging" : "s3:DeleteObjectVersion";
  if (bucket.policy && (bucket.policy->may_allow(plain, caller) || bucket.policy->may_allow(versioned, caller))) return true;
  return bucket.acl && bucket.acl->answer(Permission::write, caller, bucket.block.ignore_public_acls) != policy::Answer::none;
}

// A part or a completion that was refused is asked for once more, with the headers that its upload was begun with.
task<S3Result<>> admit_as_begun(const Service& service, Request& request, S3Error refused) {
  const bool goes_on = request.route->query == "uploadId" && request.route->action == "s3:PutObject";
  if (!goes_on || refused.code != &kAccessDenied || !request.begun_with.empty()) co_return refused;
  // Also where there is no such bucket, so that the time it takes tells nobody.
  const auto upload = co_await find_upload(service, request, request.bucket.record.id());
  if (!upload) co_return upload.error().code->status >= 500 ? upload.error() : refused;
  for (const metadata::Pair& kept : upload->attributes().headers()) request.begun_with.push_back({kept.name(), kept.value()});
  if (request.begun_with.empty()) co_return refused;
  co_return co_await admit(service, request);
}

}  // namespace

bool is_own(const Request& request, const metadata::Bucket& bucket) {
  return request.authentication.identity && request.authentication.identity->tenant == bucket.owner();
}

S3Result<> authorize(const Service& service, const Request& request, const KnownBucket& bucket, std::string_view action,
                     std::string_view key) {
  if (is_own(request, bucket.record)) {
    // Most requests come from here: nothing could refuse them, so nothing is asked.
    const bool unlimited = is_unlimited(*request.authentication.identity);
    if (unlimited && (!bucket.policy || is_about_policy(action))) return {};
  }
  return authorize(service, request, about(bucket, action, key));
}

S3Result<> admit_to_key(const Service& service, const Request& request, KnownBucket& bucket, KeyActions actions,
                        std::string_view key) {
  if (is_decided_by_object(bucket, actions.front())) {
    bucket.undecided = actions;
    return {};
  }
  for (const std::string_view action : actions) {
    if (!action.empty()) TRY_OK(authorize(service, request, bucket, action, key));
  }
  return {};
}

S3Result<> authorize_object(const Service& service, const Request& request, const KnownBucket& bucket, KeyActions actions,
                            std::string_view key, const metadata::Version& object) {
  const bool is_bucket_owners = object.owner().empty() || object.owner() == bucket.record.owner();
  if (is_bucket_owners && !bucket.policy && is_own(request, bucket.record)) {
    // As in authorize(): nothing could refuse them.
    if (is_unlimited(*request.authentication.identity)) return {};
  }
  request.existing_tags.known = object.tags();
  for (const std::string_view action : actions) {
    if (action.empty()) continue;
    Asked asked = about(bucket, action, key);
    asked.object = &object;
    TRY_OK(authorize(service, request, asked));
  }
  return {};
}

S3Result<> authorize_absence(const Service& service, const Request& request, const KnownBucket& bucket, std::string_view key) {
  const StatedFact prefix(request, "s3:prefix", std::string(key));
  return authorize(service, request, bucket, "s3:ListBucket", {});
}

task<void> hold_refusal(const Service& service, const Request& request) {
  co_await service.clock.sleep(kRefusalTime - (service.clock.now() - request.received) % kRefusalTime);
}

task<S3Result<>> screen_stranger(const Service& service, const Request& request, const KnownBucket& bucket, KeyActions actions,
                                 std::string key, std::optional<std::string> version, S3Result<> so_far) {
  if (!needed_for(actions.front(), AclOf::object)) co_return so_far;
  if (so_far ? bucket.undecided.front().empty() : so_far.error().code != &kAccessDenied) co_return so_far;
  const ExistingTags tags = request.existing_tags;
  const bool is_let_in = so_far && authorize(service, request, bucket, actions.front(), key);
  request.existing_tags = tags;
  if (is_let_in) co_return so_far;
  constexpr auto kWith = metadata::Metadata::With::version;
  auto reading = version ? service.metadata.version(request.context, bucket.record.id(), key, *version, kWith)
                         : service.metadata.object(request.context, bucket.record.id(), key, kWith);
  const auto found = co_await std::move(reading);
  if (!so_far) co_return so_far;
  if (!found && found.error().code != Errc::not_found) co_return failure(request, found.error());
  const bool is_there = found && (version || !found->version.delete_marker());
  auto allowed = is_there ? authorize_object(service, request, bucket, actions, key, found->version)
                          : authorize_absence(service, request, bucket, key);
  request.existing_tags = tags;
  co_return allowed;
}

bool could_change_policy(const Service& service, const Request& request, iam::PolicyPtr policy) {
  if (is_own(request, request.bucket.record) && is_unlimited(*request.authentication.identity)) return true;
  KnownBucket changed = request.bucket;
  changed.policy = std::move(policy);
  return decide(service, request, about(changed, "s3:PutBucketPolicy", {})) == policy::Decision::allowed;
}

task<S3Result<>> admit(const Service& service, Request& request) {
  const Route& route = *request.route;
  if (route.level == Level::service || route.run == &create_bucket) co_return authorize_in_own_tenant(service, request);
  // Before the bucket is looked for, so that waiting for the body tells nobody that it exists.
  const bool sends_lock = route.run == &put_object_retention || route.run == &put_object_legal_hold;
  if (sends_lock) {
    request.sent_lock.emplace(co_await read_sent_lock(request));
    request.received = service.clock.now();
  }
  auto bucket = co_await find_bucket(service, request, request.target.bucket, kExpectedOwner);
  S3Result<> allowed;
  if (bucket) request.bucket = std::move(*bucket);
  else allowed = bucket.error();
  const bool own = is_own(request, request.bucket.record);
  if (route.action.empty()) {
    CO_CHECK(allowed);
    // A deletion of many keys asks for each of them, which are in its body, as are the tags of an object. To wait for that would
    // tell whoever may do nothing of the kind that the bucket exists.
    if (!own && !may_hope(request)) co_return S3Error(kAccessDenied);
    co_return S3Result<>();
  }
  const bool versioned = request.has_parameter("versionId");
  KeyActions actions{versioned ? of_version(route.action) : route.action};
  // Its answer tells of the content, so it needs the permission to read that, too.
  if (route.run == &get_object_attributes) actions.back() = versioned ? "s3:GetObjectVersion" : "s3:GetObject";
  if (allowed) {
    allowed = admit_to_key(service, request, request.bucket, actions, request.target.key);
    if (request.existing_tags.asked) {
      const auto version = named_version(request);
      if (!version) co_return own ? version.error() : S3Error(kAccessDenied);
      allowed = co_await authorize_with_tags(service, request, request.bucket, actions, request.target.key, *version);
    }
  }
  if (!own) {
    auto version = versioned ? parse_version_text(request.version_ids, request.parameter("versionId")) : std::nullopt;
    allowed = co_await screen_stranger(service, request, request.bucket, actions, request.target.key, std::move(version),
                                       allowed);
  }
  if (!allowed) co_return co_await admit_as_begun(service, request, allowed.error());
  if (!own && is_about_policy(route.action)) co_return method_not_allowed(request, route.query);
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
