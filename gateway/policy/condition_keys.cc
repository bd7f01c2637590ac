// Finds misspelled condition keys. No request has such a key, so its condition would not guard what its author meant it to.
#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <utility>
#include <vector>

#include "common/text.h"
#include "gateway/policy/policy.h"
#include "gateway/policy/statement.h"

namespace gabion::gateway::policy {
namespace {

// Also those of AWS, MinIO and Ceph that no request has here, so that their policies can be stored.
constexpr std::string_view kKnownConditionKeys =
    "aws:AssumedRoot aws:CalledVia aws:CalledViaFirst aws:CalledViaLast aws:CalledViaAWSMCP aws:ChatbotSourceArn "
    "aws:CurrentTime aws:Ec2InstanceSourcePrivateIPv4 aws:Ec2InstanceSourceVpc aws:EpochTime aws:FederatedProvider aws:groups "
    "aws:MultiFactorAuthAge aws:MultiFactorAuthPresent aws:PrincipalAccount aws:PrincipalArn aws:PrincipalIsAWSService "
    "aws:PrincipalOrgID aws:PrincipalOrgPaths aws:PrincipalServiceName aws:PrincipalServiceNamesList aws:PrincipalTag "
    "aws:PrincipalType aws:Referer aws:RequestedRegion aws:RequestTag aws:ResourceAccount aws:ResourceOrgID "
    "aws:ResourceOrgPaths aws:ResourceTag aws:SecureTransport aws:SourceAccount aws:SourceArn aws:SourceIdentity aws:SourceIp "
    "aws:SourceOrgID aws:SourceOrgPaths aws:SourceOwner aws:SourceVpc aws:SourceVpcArn aws:SourceVpce aws:TagKeys "
    "aws:TokenIssueTime aws:UserAgent aws:userid aws:username aws:ViaAWSMCPService aws:ViaAWSService aws:VpceAccount "
    "aws:VpceOrgID aws:VpceOrgPaths aws:VpcSourceIp s3:AccessGrantsInstanceArn s3:AccessPointNetworkOrigin s3:AccessPointTag "
    "s3:authType s3:BucketTag s3:DataAccessPointAccount s3:DataAccessPointArn s3:delimiter s3:destinationRegion "
    "s3:ExistingJobOperation s3:ExistingJobPriority s3:ExistingObjectTag s3:if-match s3:if-none-match "
    "s3:InventoryAccessibleOptionalFields s3:isReplicationPauseRequest s3:JobSuspendedCause s3:LocationConstraint s3:max-keys "
    "s3:object-lock-legal-hold s3:object-lock-mode s3:object-lock-remaining-retention-days s3:object-lock-retain-until-date "
    "s3:ObjectCreationOperation s3:prefix s3:RequestJobOperation s3:RequestJobPriority s3:RequestObjectTag "
    "s3:RequestObjectTagKeys s3:ResourceAccount s3:ResourceTag s3:signatureAge s3:signatureversion s3:TlsVersion s3:versionid "
    "s3:x-amz-acl s3:x-amz-content-sha256 s3:x-amz-copy-source s3:x-amz-grant-full-control s3:x-amz-grant-read "
    "s3:x-amz-grant-read-acp s3:x-amz-grant-write s3:x-amz-grant-write-acp s3:x-amz-metadata-directive "
    "s3:x-amz-object-ownership s3:x-amz-server-side-encryption s3:x-amz-server-side-encryption-aws-kms-key-id "
    "s3:x-amz-server-side-encryption-customer-algorithm s3:x-amz-storage-class s3:x-amz-website-redirect-location "
    "iam:PermissionsBoundary iam:PolicyARN iam:ResourceTag sts:ExternalId sts:RoleSessionName sts:SourceIdentity "
    "sts:TransitiveTagKeys gabion:BucketRole gabion:MinioAction aws:IsMcpServiceAction s3:AccessGrantScope "
    "s3:AccessGrantsLocationScope s3:annotation-prefix s3:deliverySourceArn s3:logType s3:max-annotation-results "
    "s3:object-lock-event-hold s3:object-lock-event-hold-duration-days s3:resourceArnBeingAuthorized";

constexpr std::size_t kTyposMax = 2;

// The Levenshtein distance, or any number above kTyposMax if it is.
std::size_t count_typos(std::string_view a, std::string_view b) {
  if (a.size() > b.size() + kTyposMax || b.size() > a.size() + kTyposMax) return kTyposMax + 1;
  std::vector<std::size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (const char letter : a) {
    std::size_t diagonal = row[0]++;
    for (std::size_t i = 1; i <= b.size(); ++i) {
      diagonal = std::exchange(row[i], std::min({row[i] + 1, row[i - 1] + 1, diagonal + (letter == b[i - 1] ? 0 : 1)}));
    }
  }
  return row.back();
}

Result<void> check_condition_key(std::string_view key) {
  const std::string_view name = key.substr(0, key.find('/'));  // without the name of a tag
  const std::string_view service = name.substr(0, name.find(':'));
  const bool is_listed_service = service == "aws" || service == "gabion" || (service == "s3" && !name.starts_with("s3:x-amz-"));
  std::pair<std::size_t, std::string_view> nearest(kTyposMax + 1, {});
  for (const std::string_view known : split(kKnownConditionKeys, ' ')) {
    nearest = std::min(nearest, {count_typos(name, to_lower(known)), known});
  }
  // Many services have a key of the same name: "rds:ResourceTag", "jwt:groups".
  const bool is_of_other_service = !is_listed_service && (service == "jwt" || service == "eks" || name.ends_with("tag"));
  if (nearest.first == 0 || is_of_other_service || (nearest.second.empty() && !is_listed_service)) return {};
  const std::string advice = nearest.second.empty() ? "" : fmt::format(". Did you mean '{}'?", nearest.second);
  return Error(Errc::invalid, fmt::format("no request has the condition key '{}'{}", key, advice));
}

}  // namespace

Result<void> Policy::check_condition_keys() const {
  for (const Statement& statement : statements_) {
    for (const Condition& condition : statement.conditions) {
      if (condition.holds(ListedFacts(), statement.denies) != statement.denies) TRY_OK(check_condition_key(condition.key()));
    }
  }
  return {};
}

}  // namespace gabion::gateway::policy
