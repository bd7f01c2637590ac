// Every operation, asked by every kind of sender, with every source of a permission: what must come of it is written down in the
// table of senders, and is the same for all operations.
#include <fmt/format.h>

#include <catch2/catch_test_macros.hpp>

#include "gateway/s3/routes.h"
#include "tests/support/sim/s3_world.h"
#include "tests/unit/s3/identities.h"

using namespace gabion;
using gateway::iam::Identity;
using test::Answer;
using test::S3World;
using Kind = gateway::iam::Identity::Kind;

namespace {

struct Operation {
  const char* name;
  const char* method;
  const char* target;
  const char* actions;  // that AWS's documentation asks for, separated by spaces
  const char* body = nullptr;
};

constexpr const char* kTagging = "<Tagging><TagSet><Tag><Key>a</Key><Value>b</Value></Tag></TagSet></Tagging>";
constexpr const char* kOneKey = "<Delete><Object><Key>key</Key></Object></Delete>";

constexpr Operation kOperations[] = {
    {"GetObject", "GET", "/acme:b/key", "s3:GetObject"},
    {"GetObject", "GET", "/acme:b/key?versionId=null", "s3:GetObjectVersion"},
    {"HeadObject", "HEAD", "/acme:b/key", "s3:GetObject"},
    {"PutObject", "PUT", "/acme:b/key", "s3:PutObject", "text"},
    {"CopyObject", "PUT", "/acme:b/copy", "s3:PutObject"},
    {"RenameObject", "PUT", "/acme:b/new?renameObject", "s3:PutObject s3:GetObject s3:DeleteObject"},
    {"RestoreObject", "POST", "/acme:b/key?restore", "s3:RestoreObject", "<RestoreRequest><Days>1</Days></RestoreRequest>"},
    {"DeleteObject", "DELETE", "/acme:b/other", "s3:DeleteObject"},
    {"DeleteObject", "DELETE", "/acme:b/other?versionId=null", "s3:DeleteObjectVersion"},
    {"DeleteObjects", "POST", "/acme:b?delete", "s3:DeleteObject", kOneKey},
    {"ListObjects", "GET", "/acme:b", "s3:ListBucket"},
    {"ListObjectsV2", "GET", "/acme:b?list-type=2", "s3:ListBucket"},
    {"HeadBucket", "HEAD", "/acme:b", "s3:ListBucket"},
    {"DeleteBucket", "DELETE", "/acme:b", "s3:DeleteBucket"},
    {"CreateMultipartUpload", "POST", "/acme:b/key?uploads", "s3:PutObject", ""},
    {"UploadPart", "PUT", "/acme:b/key?uploadId=x&partNumber=1", "s3:PutObject", "text"},
    {"UploadPartCopy", "PUT", "/acme:b/key?uploadId=x&partNumber=1", "s3:PutObject"},
    {"CompleteMultipartUpload", "POST", "/acme:b/key?uploadId=x", "s3:PutObject", "<x/>"},
    {"AbortMultipartUpload", "DELETE", "/acme:b/key?uploadId=x", "s3:AbortMultipartUpload"},
    {"ListParts", "GET", "/acme:b/key?uploadId=x", "s3:ListMultipartUploadParts"},
    {"ListMultipartUploads", "GET", "/acme:b?uploads", "s3:ListBucketMultipartUploads"},
    {"GetObjectAttributes", "GET", "/acme:b/key?attributes", "s3:GetObjectAttributes s3:GetObject"},
    {"GetBucketLocation", "GET", "/acme:b?location", "s3:GetBucketLocation"},
    {"GetBucketVersioning", "GET", "/acme:b?versioning", "s3:GetBucketVersioning"},
    {"PutBucketVersioning", "PUT", "/acme:b?versioning", "s3:PutBucketVersioning", "{}"},
    {"ListObjectVersions", "GET", "/acme:b?versions", "s3:ListBucketVersions"},
    {"GetBucketAcl", "GET", "/acme:b?acl", "s3:GetBucketAcl"},
    {"PutBucketAcl", "PUT", "/acme:b?acl", "s3:PutBucketAcl"},
    {"GetObjectAcl", "GET", "/acme:b/key?acl", "s3:GetObjectAcl"},
    {"PutObjectAcl", "PUT", "/acme:b/key?acl", "s3:PutObjectAcl"},
    {"GetObjectTagging", "GET", "/acme:b/key?tagging", "s3:GetObjectTagging"},
    {"PutObjectTagging", "PUT", "/acme:b/key?tagging", "s3:PutObjectTagging", kTagging},
    {"PutObjectTagging", "PUT", "/acme:b/key?tagging&versionId=null", "s3:PutObjectVersionTagging", kTagging},
    {"DeleteObjectTagging", "DELETE", "/acme:b/key?tagging", "s3:DeleteObjectTagging"},
    {"PutBucketTagging", "PUT", "/acme:b?tagging", "s3:PutBucketTagging", kTagging},
    {"DeleteBucketTagging", "DELETE", "/acme:b?tagging", "s3:PutBucketTagging"},
    {"PutBucketCors", "PUT", "/acme:b?cors", "s3:PutBucketCORS", "<x/>"},
    {"DeleteBucketCors", "DELETE", "/acme:b?cors", "s3:PutBucketCORS"},
    {"PutBucketWebsite", "PUT", "/acme:b?website", "s3:PutBucketWebsite", "<x/>"},
    {"DeleteBucketWebsite", "DELETE", "/acme:b?website", "s3:DeleteBucketWebsite"},
    {"PutBucketRequestPayment", "PUT", "/acme:b?requestPayment", "s3:PutBucketRequestPayment", "<x/>"},
    {"ListTagsForResource", "GET", "/v20180820/tags/arn:aws:s3:::acme:b", "s3:GetBucketTagging"},
    {"TagResource", "POST", "/v20180820/tags/arn:aws:s3:::acme:b", "s3:PutBucketTagging", "{}"},
    {"UntagResource", "DELETE", "/v20180820/tags/arn:aws:s3:::acme:b?tagKeys=a", "s3:PutBucketTagging"},
    {"ListenBucketNotification", "GET", "/acme:b?events=none", "s3:ListenBucketNotification"},
    {"PostObject", "POST", "/acme:b", "s3:PutObject", "no form"},
    {"GetBucketAnalyticsConfiguration", "GET", "/acme:b?analytics", "s3:GetAnalyticsConfiguration"},
    {"GetBucketInventoryConfiguration", "GET", "/acme:b?inventory", "s3:GetInventoryConfiguration"},
    {"GetBucketMetricsConfiguration", "GET", "/acme:b?metrics", "s3:GetMetricsConfiguration"},
    {"GetBucketIntelligentTieringConfiguration", "GET", "/acme:b?intelligent-tiering", "s3:GetIntelligentTieringConfiguration"},
    {"GetBucketEncryption", "GET", "/acme:b?encryption", "s3:GetEncryptionConfiguration"},
    {"GetBucketRequestPayment", "GET", "/acme:b?requestPayment", "s3:GetBucketRequestPayment"},
    {"GetBucketOwnershipControls", "GET", "/acme:b?ownershipControls", "s3:GetBucketOwnershipControls"},
    {"PutBucketOwnershipControls", "PUT", "/acme:b?ownershipControls", "s3:PutBucketOwnershipControls", "{}"},
    {"DeleteBucketOwnershipControls", "DELETE", "/acme:b?ownershipControls", "s3:PutBucketOwnershipControls"},
    {"PutBucketEncryption", "PUT", "/acme:b?encryption", "s3:PutEncryptionConfiguration", "{}"},
    {"DeleteBucketEncryption", "DELETE", "/acme:b?encryption", "s3:PutEncryptionConfiguration"},
    {"GetBucketPolicy", "GET", "/acme:b?policy", "s3:GetBucketPolicy"},
    {"PutBucketPolicy", "PUT", "/acme:b?policy", "s3:PutBucketPolicy", "{}"},
    {"DeleteBucketPolicy", "DELETE", "/acme:b?policy", "s3:DeleteBucketPolicy"},
    {"GetBucketPolicyStatus", "GET", "/acme:b?policyStatus", "s3:GetBucketPolicyStatus"},
    {"GetPublicAccessBlock", "GET", "/acme:b?publicAccessBlock", "s3:GetBucketPublicAccessBlock"},
    {"PutPublicAccessBlock", "PUT", "/acme:b?publicAccessBlock", "s3:PutBucketPublicAccessBlock", "{}"},
    {"DeletePublicAccessBlock", "DELETE", "/acme:b?publicAccessBlock", "s3:PutBucketPublicAccessBlock"},
    {"GetBucketCors", "GET", "/acme:b?cors", "s3:GetBucketCORS"},
    {"GetBucketTagging", "GET", "/acme:b?tagging", "s3:GetBucketTagging"},
    {"GetBucketLifecycleConfiguration", "GET", "/acme:b?lifecycle", "s3:GetLifecycleConfiguration"},
    {"PutBucketLifecycleConfiguration", "PUT", "/acme:b?lifecycle", "s3:PutLifecycleConfiguration", "{}"},
    {"DeleteBucketLifecycle", "DELETE", "/acme:b?lifecycle", "s3:PutLifecycleConfiguration"},
    {"GetObjectLockConfiguration", "GET", "/acme:b?object-lock", "s3:GetBucketObjectLockConfiguration"},
    {"PutObjectLockConfiguration", "PUT", "/acme:b?object-lock", "s3:PutBucketObjectLockConfiguration", "{}"},
    {"GetObjectRetention", "GET", "/acme:b/key?retention", "s3:GetObjectRetention"},
    {"PutObjectRetention", "PUT", "/acme:b/key?retention", "s3:PutObjectRetention", "{}"},
    {"GetObjectLegalHold", "GET", "/acme:b/key?legal-hold", "s3:GetObjectLegalHold"},
    {"PutObjectLegalHold", "PUT", "/acme:b/key?legal-hold", "s3:PutObjectLegalHold", "{}"},
    {"GetBucketReplication", "GET", "/acme:b?replication", "s3:GetReplicationConfiguration"},
    {"PutBucketReplication", "PUT", "/acme:b?replication", "s3:PutReplicationConfiguration", "{}"},
    {"DeleteBucketReplication", "DELETE", "/acme:b?replication", "s3:PutReplicationConfiguration"},
    {"GetBucketWebsite", "GET", "/acme:b?website", "s3:GetBucketWebsite"},
    {"GetBucketNotificationConfiguration", "GET", "/acme:b?notification", "s3:GetBucketNotification"},
    {"PutBucketNotificationConfiguration", "PUT", "/acme:b?notification", "s3:PutBucketNotification", "{}"},
    {"GetBucketLogging", "GET", "/acme:b?logging", "s3:GetBucketLogging"},
    {"PutBucketLogging", "PUT", "/acme:b?logging", "s3:PutBucketLogging", "{}"},
    {"PutBucketInventoryConfiguration", "PUT", "/acme:b?inventory&id=x", "s3:PutInventoryConfiguration", "{}"},
    {"DeleteBucketInventoryConfiguration", "DELETE", "/acme:b?inventory&id=x", "s3:PutInventoryConfiguration"},
    {"PutBucketAccelerateConfiguration", "PUT", "/acme:b?accelerate", "s3:PutAccelerateConfiguration", "{}"},
    {"GetBucketAccelerateConfiguration", "GET", "/acme:b?accelerate", "s3:GetAccelerateConfiguration"},
};

// What the policy of the bucket grants: nothing (there is none), the action to the sender by name, to his tenant, to everybody;
// and it denies the action to everybody. `expected` of a sender has a letter for each: 'A' when he is let in.
constexpr std::string_view kGrants = "-nt*D";

// The sender's own policies, a letter each: '-' there is none, 'A' allows the action, 'O' allows all others, 'D' denies it and
// allows all others.
struct Sender {
  const char* what;
  const char* tenant;  // "" for nobody
  Kind kind;
  char policy;
  char boundary;
  char session;
  std::string_view expected;
};

constexpr Sender kSenders[] = {
    {"nobody", "", Kind::user, '-', '-', '-', "...A."},
    {"the owner", "acme", Kind::root, '-', '-', '-', "AAAA."},
    {"the owner, narrowed by a session", "acme", Kind::root, '-', '-', 'O', "....."},
    {"a user without policies", "acme", Kind::user, '-', '-', '-', ".A.A."},
    {"a user who may", "acme", Kind::user, 'A', '-', '-', "AAAA."},
    {"a user who may do all else", "acme", Kind::user, 'O', '-', '-', ".A.A."},
    {"a user who is denied it", "acme", Kind::user, 'D', '-', '-', "....."},
    {"a user within his boundary", "acme", Kind::user, 'A', 'A', '-', "AAAA."},
    {"a user beyond his boundary", "acme", Kind::user, 'A', 'O', '-', ".A.A."},
    {"a user whose boundary denies it", "acme", Kind::user, 'A', 'D', '-', "....."},
    {"a user within his session", "acme", Kind::user, 'A', '-', 'A', "AAAA."},
    {"a user beyond his session", "acme", Kind::user, 'A', '-', 'O', "....."},
    {"a role that may", "acme", Kind::role, 'A', '-', '-', "AAAA."},
    {"a role without policies", "acme", Kind::role, '-', '-', '-', ".A.A."},
    {"a role beyond its boundary", "acme", Kind::role, 'A', 'O', '-', "....."},
    {"the root of another tenant", "other", Kind::root, '-', '-', '-', ".AAA."},
    {"a user of another tenant without policies", "other", Kind::user, '-', '-', '-', "....."},
    {"a user of another tenant who may", "other", Kind::user, 'A', '-', '-', ".AAA."},
    {"a user of another tenant who may do all else", "other", Kind::user, 'O', '-', '-', "....."},
    {"a user of another tenant beyond his boundary", "other", Kind::user, 'A', 'O', '-', "....."},
    {"a user of another tenant beyond his session", "other", Kind::user, 'A', '-', 'O', "....."},
    {"a role of another tenant that may", "other", Kind::role, 'A', '-', '-', ".AAA."},
};

std::string json_list(std::string_view words) {
  std::string out;
  for (const auto word : split(words, ' ')) out += fmt::format("{}\"{}\"", out.empty() ? "" : ",", word);
  return "[" + out + "]";
}

// All may read what copies are made of.
std::string own_policy(char says, const std::string& actions) {
  constexpr auto kPolicy =
      R"({{"Statement":[{{"Effect":"Allow","Action":"s3:GetObject","Resource":"arn:aws:s3:::*open/*"}},{}]}})";
  const std::string all_others = fmt::format(R"({{"Effect":"Allow","NotAction":{},"Resource":"*"}})", actions);
  if (says == 'A') return fmt::format(kPolicy, fmt::format(R"({{"Effect":"Allow","Action":{},"Resource":"*"}})", actions));
  if (says == 'O') return fmt::format(kPolicy, all_others);
  const std::string denial = fmt::format(R"({{"Effect":"Deny","Action":{},"Resource":"arn:aws:s3:::b*"}})", actions);
  return fmt::format(kPolicy, all_others + "," + denial);
}

std::shared_ptr<Identity> make(const Sender& sender, const std::string& actions) {
  auto out = test::identity(sender.kind, sender.tenant, "someone");
  if (sender.policy != '-') out->policies = {test::parsed(own_policy(sender.policy, actions))};
  if (sender.boundary != '-') out->boundary = test::parsed(own_policy(sender.boundary, actions));
  if (sender.session != '-') out->session = {test::parsed(own_policy(sender.session, actions))};
  return out;
}

std::string bucket_policy(char grant, const Identity& who, const std::string& actions) {
  const std::string principal = grant == 'n'   ? fmt::format(R"({{"AWS":"{}"}})", who.arn)
                                : grant == 't' ? fmt::format(R"({{"AWS":"{}"}})", who.tenant)
                                               : std::string("\"*\"");
  return fmt::format(R"({{"Statement":{{"Effect":"{}","Principal":{},"Action":{},
                         "Resource":["arn:aws:s3:::b","arn:aws:s3:::b/*"]}}}})",
                     grant == 'D' ? "Deny" : "Allow", principal, actions);
}

class Matrix {
 public:
  Matrix() {
    metadata::Command create;
    create.mutable_create_bucket()->set_name("acme:b");
    create.mutable_create_bucket()->set_owner("acme");
    bucket_ = world_.metadata.apply(create).bucket().id();
    world_.put("/b/key", "text");
    world_.put("/open");
    world_.put("/open/source", "text");
    REQUIRE(world_.put("/open?policy", R"({"Statement":{"Effect":"Allow","Principal":"*","Action":"s3:GetObject",
                                          "Resource":"arn:aws:s3:::open/*"}})").status == 204);
  }

  void set(metadata::DocumentKind kind, const std::string& text) {
    metadata::Command command;
    command.mutable_set_document()->set_bucket(bucket_);
    command.mutable_set_document()->set_kind(kind);
    command.mutable_set_document()->set_content(text);
    world_.metadata.apply(command);
  }

  bool admits(const Operation& operation, std::shared_ptr<Identity> who) {
    world_.sender = who->tenant.empty() ? "" : "SOMEONE";
    world_.credentials.add("SOMEONE", std::move(who));
    S3World::Headers headers;
    const std::string_view name = operation.name;
    if (name.ends_with("Resource")) headers.push_back({"x-amz-account-id", "acme"});
    if (name.ends_with("Copy") || name == "CopyObject") headers.push_back({"x-amz-copy-source", "acme:open/source"});
    if (name.ends_with("Acl") && name.starts_with("Put")) headers.push_back({"x-amz-acl", "private"});
    if (name == "RenameObject") headers.push_back({"x-amz-rename-source", "key"});
    if (name == "GetObjectAttributes") headers.push_back({"x-amz-object-attributes", "ETag"});
    if (name == "DeleteObjects") headers.push_back({"content-md5", base64_encode(as_bytes(md5(as_bytes(kOneKey))))});
    const Answer answer = world_.send(operation.method, operation.target, headers,
                                      operation.body ? std::optional<std::string>(operation.body) : std::nullopt);
    world_.sender = test::kAccessKey;
    if (name == "DeleteObjects" || name == "RenameObject") world_.put("/b/key", "text");
    if (name == "RestoreObject" && answer.body.find("InvalidObjectState") != std::string::npos) return true;  // also a 403
    return answer.status != 403 && answer.status != 405 && answer.body.find("AccessDenied") == std::string::npos;
  }

 private:
  S3World world_;
  metadata::BucketId bucket_ = 0;
};

// Its own tenant's root mends a policy that denies everything.
bool is_mending(const Sender& sender, const Operation& operation, char grant) {
  const std::string_view name = operation.name;
  return grant == 'D' && std::string_view(sender.what) == "the owner" && name.ends_with("BucketPolicy");
}

// Nobody of another tenant comes near a bucket's policy, whatever it grants.
bool is_for_owners(const Operation& operation) { return std::string_view(operation.name).ends_with("BucketPolicy"); }

// `ownership`: of the bucket. Where there are ACLs, private ones change nothing.
void check_operations(const std::string& ownership) {
  for (const Operation& operation : kOperations) {
    Matrix matrix;
    matrix.set(metadata::DOCUMENT_OWNERSHIP, ownership);
    const std::string actions = json_list(operation.actions);
    for (const Sender& sender : kSenders) {
      const auto who = make(sender, actions);
      for (std::size_t i = 0; i < kGrants.size(); ++i) {
        const char grant = kGrants[i];
        if ((grant == 'n' || grant == 't') && who->tenant.empty()) continue;  // he has no name
        matrix.set(metadata::DOCUMENT_POLICY, grant == '-' ? std::string() : bucket_policy(grant, *who, actions));
        const bool foreign = who->tenant != "acme";
        const bool expected = (sender.expected[i] == 'A' && !(foreign && is_for_owners(operation))) ||
                              is_mending(sender, operation, grant);
        if (matrix.admits(operation, who) == expected) continue;
        FAIL_CHECK(operation.name << " " << operation.target << " by " << sender.what << ", grant '" << grant << "': expected "
                                  << (expected ? "to be let in" : "to be refused"));
      }
    }
  }
}

}  // namespace

TEST_CASE("every operation lets in whom policies let in, and nobody else") { check_operations(""); }

TEST_CASE("every operation does so in a bucket with ACLs, too") { check_operations("ObjectWriter"); }

TEST_CASE("the matrix has every operation on buckets that runs") {
  for (const auto& route : gateway::s3::routes()) {
    if (!route.run || route.level == gateway::s3::Level::service || route.name == "CreateBucket") continue;
    INFO(route.name);
    CHECK(std::any_of(std::begin(kOperations), std::end(kOperations),
                      [&](const Operation& operation) { return route.name == operation.name; }));
  }
}
