// The inventories of a bucket, as S3 writes them. A parser of bytes from outside: bounded, and it refuses what cannot be listed.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketInventoryConfiguration.html
#pragma once

#include <string>
#include <string_view>

#include "gateway/aws/error.h"
#include "gateway/s3/reports.pb.h"

namespace gabion::gateway::s3 {

// What a list can say of an object besides its bucket and key.
inline constexpr std::string_view kInventoryFields[] = {
    "Size", "LastModifiedDate", "StorageClass", "ETag", "IsMultipartUploaded", "ReplicationStatus", "EncryptionStatus",
    "ObjectLockRetainUntilDate", "ObjectLockMode", "ObjectLockLegalHoldStatus", "IntelligentTieringAccessTier", "BucketKeyStatus",
    "ChecksumAlgorithm", "ObjectAccessControlList", "ObjectOwner"};

// The target is as the client calls it.
S3Result<Inventory> parse_inventory(std::string body);

std::string inventory_xml(const Inventory& inventory);
// All of them: ListBucketInventoryConfigurations.
std::string inventories_xml(const Inventories& inventories);

// What the keys of all its files begin with. `bucket`: the one that is listed, as its tenant calls it.
std::string inventory_folder(const Inventory& inventory, std::string_view bucket);

}  // namespace gabion::gateway::s3
