// Get, Put and DeleteBucketPolicy, GetBucketPolicyStatus:
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketPolicy.html
#include <algorithm>

#include "common/text.h"
#include "gateway/aws/xml.h"
#include "gateway/iam/namesakes.h"
#include "gateway/iam/tenant_view.h"
#include "gateway/policy/account_number.h"
#include "gateway/policy/minio_meaning.h"
#include "gateway/policy/pattern.h"
#include "gateway/policy/policy.h"
#include "gateway/policy/statement.h"
#include "gateway/s3/access.h"
#include "gateway/s3/bucket/policy_actions.h"
#include "gateway/s3/configuration.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"
#include "gateway/s3/routes.h"

namespace gabion::gateway::s3 {
namespace {

using objects::kMalformedPolicy;

constexpr std::size_t kPolicyBytesMax = 64 * KiB;  // with white space, which does not count as the policy's size
constexpr std::string_view kArnOfBuckets = "arn:aws:s3:::";
constexpr std::string_view kConfirm = "x-amz-confirm-remove-self-bucket-access";
constexpr ErrorCode kNoPolicy{"NoSuchBucketPolicy", 404, "The bucket policy does not exist"};

// What AWS has for buckets and objects beside the actions of routes. Policies may name what cannot be done here.
// Source: https://docs.aws.amazon.com/service-authorization/latest/reference/list_amazons3.html
constexpr std::string_view kActionsWithoutRoute[] = {
    "s3:BypassGovernanceRetention", "s3:CreateBucketMetadataTableConfiguration", "s3:DeleteBucketMetadataTableConfiguration",
    "s3:DeleteObjectVersion", "s3:DeleteObjectVersionTagging", "s3:GetBucketAbac", "s3:GetBucketMetadataTableConfiguration",
    "s3:GetObjectTorrent", "s3:GetObjectVersion", "s3:GetObjectVersionAcl", "s3:GetObjectVersionAttributes",
    "s3:GetObjectVersionForReplication", "s3:GetObjectVersionTagging", "s3:GetObjectVersionTorrent", "s3:InitiateReplication",
    "s3:ListTagsForResource", "s3:ObjectOwnerOverrideToBucketOwner", "s3:PauseReplication", "s3:PutAnalyticsConfiguration",
    "s3:PutBucketAbac", "s3:PutIntelligentTieringConfiguration", "s3:PutMetricsConfiguration", "s3:PutObjectTagging",
    "s3:PutObjectVersionAcl", "s3:PutObjectVersionTagging", "s3:ReplicateDelete",
    "s3:ReplicateObject", "s3:ReplicateTags", "s3:RestoreObject", "s3:TagResource", "s3:UntagResource",
    "s3:UpdateBucketMetadataInventoryTableConfiguration", "s3:UpdateBucketMetadataJournalTableConfiguration",
    "s3:UpdateObjectEncryption",
    // MinIO's own
    "s3:DeleteBucketCors", "s3:ForceDeleteBucket", "s3:HeadBucket", "s3:ListenNotification", "s3:PutObjectFanOut",
    "s3:ResetBucketReplicationState"};

S3Error no_policy(const Request& request) { return S3Error(kNoPolicy).with("BucketName", request.target.bucket); }

// Whether a pattern can be about the bucket or its keys: its part up to the first '/' matches the name.
bool concerns(std::string_view pattern, std::string_view bucket) {
  if (pattern == "*") return true;
  if (!pattern.starts_with(kArnOfBuckets)) return false;
  pattern.remove_prefix(kArnOfBuckets.size());
  return policy::matches_wildcards(pattern.substr(0, pattern.find('/')), bucket);
}

// As far as `owner` may know: which tenants there are, as grants of ACLs tell him too, but not whom another one has.
bool may_exist(const policy::Principal& principal, const CredentialSource& known, std::string_view owner) {
  using Type = policy::Principal::Type;
  switch (principal.type) {
    case Type::everybody:
    case Type::federated: return true;
    case Type::service: return principal.name.ends_with(".amazonaws.com");
    case Type::account: return known.has_tenant(known.tenant_named(principal.name));
    case Type::canonical_user: return known.has_tenant(principal.name);
    case Type::identity: break;
  }
  const auto parts = split(principal.name, ':');  // arn:aws:iam::TENANT:user/NAME; sessions, which come and go, are of "sts"
  const std::string tenant = known.tenant_named(parts[4]);
  if (parts[1] != "aws" || !known.has_tenant(tenant)) return false;
  if (tenant != owner || parts[2] != "iam") return true;
  const iam::TenantPtr own = known.tenant(owner);
  return own && iam::has_principal(own->data(), policy::with_account(principal.name, tenant));
}

S3Result<> check_principals(const policy::Policy& parsed, const CredentialSource& known, std::string_view owner) {
  for (const policy::Principal& principal : parsed.principals()) {
    if (may_exist(principal, known, owner)) continue;
    return S3Error(kMalformedPolicy, "Invalid principal in policy").with("Detail", principal.name);
  }
  return {};
}

S3Result<iam::PolicyPtr> parse_policy(std::string_view text, std::string_view bucket) {
  if (!text.starts_with('{')) return S3Error(kMalformedPolicy);
  const auto policy = policy::parse(text, policy::Kind::resource);
  if (!policy) return S3Error(kMalformedPolicy, policy.error().message);
  if (const auto keys = (*policy)->check_condition_keys(); !keys) return S3Error(kMalformedPolicy, keys.error().message);
  for (const std::string& action : (*policy)->actions()) {
    if (!names_an_action(action)) return S3Error(kMalformedPolicy, "Policy has invalid action: " + action);
  }
  for (const std::string& resource : (*policy)->resources()) {
    if (!concerns(resource, bucket)) return S3Error(kMalformedPolicy, "Policy has invalid resource: " + resource);
  }
  return *policy;
}

}  // namespace

bool names_an_action(std::string_view written) {
  const auto pattern = policy::Pattern::compile(written, {.variables = false, .ignores_case = true});
  if (!pattern) return false;
  const policy::ListedFacts none;
  const auto is_named = [&](std::string_view action) { return pattern->match(to_lower(action), none) == policy::Match::yes; };
  return std::ranges::any_of(routes(), is_named, &Route::action) || std::ranges::any_of(kActionsWithoutRoute, is_named);
}

std::string_view spelled_action(std::string_view written) {
  const auto is_it = [written](std::string_view action) { return equals_ignoring_case(action, written); };
  if (const auto route = std::ranges::find_if(routes(), is_it, &Route::action); route != routes().end()) return route->action;
  const auto* const other = std::ranges::find_if(kActionsWithoutRoute, is_it);
  return other != std::end(kActionsWithoutRoute) ? *other : written;
}

task<S3Result<>> get_bucket_policy(const Service& service, Request& request) {
  CO_TRY(auto document, co_await service.buckets.document(request, metadata::DOCUMENT_POLICY));
  if (!document) co_return no_policy(request);
  if (const iam::TenantPtr owner = service.credentials.tenant(request.bucket.record.owner())) {
    document->set_content(iam::show_principals(owner->data(), document->content()));
  }
  request.exchange.set_header("Content-Type", "application/json");
  co_await request.exchange.respond(200, std::move(*document->mutable_content()));
  co_return S3Result<>();
}

task<S3Result<>> put_bucket_policy(const Service& service, Request& request) {
  CO_TRY(auto body, co_await read_configuration(request, kPolicyBytesMax));
  body.erase(0, body.find_first_not_of(" \t\r\n"));
  body = policy::standard_form(body, policy::Kind::resource);
  if (service.options.minio_policies && policy::parse(body, policy::Kind::resource)) body = policy::adapt_minio_policy(body);
  const metadata::Bucket& bucket = request.bucket.record;
  const std::string_view name = parse_bucket_name(bucket.name(), {}).bucket;
  CO_TRY(const auto written, parse_policy(body, name));
  // A principal may have been made or replaced through another gateway just now.
  const auto caught_up = co_await service.credentials.catch_up(request.context);
  if (!caught_up) co_return failure(request, caught_up.error());
  CO_CHECK(check_principals(*written, service.credentials, bucket.owner()));
  body = iam::bind_principals(service.credentials, bucket.owner(), std::move(body));
  CO_TRY(const auto policy, parse_policy(body, name));
  const bool confirmed = equals_ignoring_case(request.header(kConfirm), "true");
  CO_CHECK(co_await service.buckets.set_policy(request, std::move(body), policy, confirmed));
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

task<S3Result<>> delete_bucket_policy(const Service& service, Request& request) {
  co_return co_await respond_removed(service, request, metadata::DOCUMENT_POLICY);
}

task<S3Result<>> get_bucket_policy_status(const Service&, Request& request) {
  const KnownBucket& bucket = request.bucket;
  XmlWriter xml("PolicyStatus");
  xml.boolean("IsPublic", (bucket.policy && bucket.policy->is_public()) || (bucket.acl && bucket.acl->is_public()));
  co_return co_await respond_xml(request, std::move(xml).finish());
}

}  // namespace gabion::gateway::s3
