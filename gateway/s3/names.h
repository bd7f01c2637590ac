// What a bucket and a key may be called. Pure functions.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/bucketnamingrules.html, object-keys.html
#pragma once

#include <string>
#include <string_view>

#include "gateway/aws/error.h"
#include "gateway/iam/credentials.h"

namespace gabion::gateway::s3 {

inline constexpr std::size_t kKeyBytesMax = 1024;

// A name that may be created: DNS rules and AWS's reserved prefixes and suffixes. "health" and "minio" are reserved here,
// as their paths answer health checks.
bool is_valid_bucket_name(std::string_view name);
// A name worth looking up: what any S3 bucket ever could be called, perhaps behind a tenant's name and a colon. Others are
// refused with InvalidBucketName at once.
bool is_addressable_bucket_name(std::string_view name);
// InvalidURI for what is not UTF-8 or has a NUL, which no listing could show; KeyTooLongError past 1024 bytes.
S3Result<> check_key(std::string_view key);

// Buckets live inside their tenant. A request names one of its sender's tenant as "photos", and any as "acme:photos".
struct BucketName {
  std::string_view tenant;
  std::string_view bucket;
};
BucketName parse_bucket_name(std::string_view name, std::string_view own_tenant);
// What the metadata calls it: the default tenant's buckets by their name alone, all others with their tenant's, or with that of
// the tenant whose names it shares.
std::string bucket_record(const iam::CredentialSource& tenants, std::string_view name, std::string_view own_tenant);

}  // namespace gabion::gateway::s3
