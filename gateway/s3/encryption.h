// How the bytes of an object are encrypted: always by the tenant's key or a named one (SSE-S3, SSE-KMS), and by a key of the
// client's before that where he brings one (SSE-C). What the headers of a request and the bucket's default say is decided here,
// and so is what may be read. References must outlive the tasks.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/userguide/serv-side-encryption.html and the pages below it
#pragma once

#include <optional>
#include <string>

#include "gateway/s3/customer_key.h"
#include "gateway/s3/encryption.pb.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

inline constexpr ErrorCode kNoSuchEncryptionKey{"KMS.NotFoundException", 400, "The key does not exist."};

struct Encryption {
  Encryption() = default;  // as always
  ObjectEncryption stored;
  std::string key_arn;  // of a named key
  std::optional<CustomerKey> customer;
  std::uint32_t part = 0;  // that it is about, of a multipart upload
  std::string salt;        // of that part: see Span
};

// Of an object that the request makes: as its headers say, or else the bucket.
task<S3Result<Encryption>> choose_encryption(const Service& service, const Request& request);
// What the bucket says for objects of which a request says nothing.
task<S3Result<ObjectEncryption>> default_encryption(const Service& service, const Request& request);
// Of a part of an upload: as was said when that was begun, with the same key of the client's.
S3Result<Encryption> encryption_of_part(const Service& service, const Request& request, const metadata::Upload& upload,
                                        std::uint32_t part);
// Of a version that is to be read. InvalidRequest without the client's key that it needs, or with one that it does not;
// AccessDenied with another.
S3Result<Encryption> encryption_to_read(const Service& service, const Request& request, const metadata::Version& version,
                                        KeyOf what = KeyOf::target);

// Of a version that is told of and not read. `owner`: tenant of its bucket.
Encryption encryption_of(const Service& service, std::string_view owner, const metadata::Version& version);

// Notes it in the version that is to be stored.
void keep_encryption(const Encryption& encryption, metadata::Version& version);
// Whether bytes that are stored one way may be shared by an object that is to be the other way.
bool are_alike(const Encryption& one, std::string_view its_owner, const Encryption& other, std::string_view others_owner);
// The key's name for the data store: TENANT#BUCKET or TENANT/NAME#BUCKET, with the bucket's number.
std::string key_name(const metadata::Bucket& bucket, const Encryption& encryption);

// The headers of the answer, which say nothing of a client's key that is not known.
void set_encryption_headers(Request& request, const Encryption& encryption);

// The name of a key of the tenant's in any form that AWS knows: NAME, alias/NAME, or an ARN. Empty, the tenant's own one, for
// alias/aws/s3.
S3Result<std::string> parse_key_id(std::string_view id, std::string_view owner);
// Whether it is an encryption context of SSE-KMS as its header has it.
bool is_key_context(std::string_view text);
// The body of PutBucketEncryption. MalformedXML for what is none; NotImplemented for what cannot be had here.
S3Result<ObjectEncryption> parse_bucket_encryption(std::string body, std::string_view owner);
// What the ETag is made of where it must not tell anything of the bytes: 16 random ones.
std::string opaque_digest(Rng& rng);
std::string arn_of_key(std::string_view region, std::string_view owner, std::string_view name);

}  // namespace gabion::gateway::s3
