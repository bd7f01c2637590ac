// What a bucket and a key may be called. Pure functions.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/bucketnamingrules.html, object-keys.html
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/objects/outcome.h"
#include "gateway/iam/credentials.h"

namespace gabion::gateway::objects {

inline constexpr std::size_t kKeyBytesMax = 1024;

// A name that may be created: DNS rules and AWS's reserved prefixes and suffixes. "minio" is reserved for the paths of
// MinIO's own APIs.
bool is_valid_bucket_name(std::string_view name);
// A name worth looking up: what any S3 bucket ever could be called, perhaps behind a tenant's name and a colon. Others are
// refused with InvalidBucketName at once.
bool is_addressable_bucket_name(std::string_view name);
// InvalidURI for what is not UTF-8 or has a NUL, which no listing could show; KeyTooLongError past 1024 bytes.
Outcome<> check_key(std::string_view key);
// Whether S3 cannot name the key if it drops leading slashes. A key of only slashes stays as it is.
inline bool has_leading_slash(std::string_view key) {
  return key.starts_with('/') && key.find_first_not_of('/') != std::string_view::npos;
}

// Whether reading the key as a path would leave the bucket. Such a key is never stored: other tools would obey it.
bool climbs_out(std::string_view key);

// Buckets live inside their tenant. A request names one of its sender's tenant as "photos", and any as "acme:photos".
struct BucketName {
  std::string_view tenant;
  std::string_view bucket;
};
BucketName parse_bucket_name(std::string_view name, std::string_view own_tenant);
// The name of a bucket's record within its tenant.
inline std::string_view name_in_tenant(std::string_view record) { return parse_bucket_name(record, {}).bucket; }

// What the metadata calls it: the default tenant's buckets by their name alone, all others with their tenant's, or with that of
// the tenant whose names it shares. A name that could be mistaken for another tenant's bucket or an internal one, as Swift allows
// it, has the prefix in the default tenant too.
std::string bucket_record(const iam::CredentialSource& tenants, const BucketName& name);
inline std::string bucket_record(const iam::CredentialSource& tenants, std::string_view name, std::string_view own_tenant) {
  return bucket_record(tenants, parse_bucket_name(name, own_tenant));
}

// A bucket as a call names it.
struct BucketRef {
  BucketRef() = default;
  BucketRef(std::string of_tenant, std::string bucket) : tenant(std::move(of_tenant)), name(std::move(bucket)) {}
  // From "photos" or "acme:photos".
  static BucketRef parse(std::string_view text);

  std::string tenant;  // empty: the caller's; for an anonymous caller, the default tenant
  std::string name;
  std::optional<std::string> expected_owner;  // AccessDenied if the bucket has another one
};

}  // namespace gabion::gateway::objects
