// The headers and the bucket configuration that say how objects are encrypted. gateway/objects/encryption.h has the values.
// Sources: https://docs.aws.amazon.com/AmazonS3/latest/userguide/serv-side-encryption.html and the pages below it
#pragma once

#include <optional>
#include <string>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"
#include "gateway/s3/vocabulary.h"

namespace gabion::gateway::s3 {

// In headers about the object of the request, or about the source of a copy.
enum class KeyOf { target, source };

// nullopt: there is none. InvalidArgument unless the three headers are there and fit together; InvalidRequest over plain HTTP,
// unless the options allow that.
S3Result<std::optional<CustomerKey>> read_customer_key(const Service& service, const Request& request, KeyOf what);
// The same for a request that reads its target, which must not name a method.
S3Result<std::optional<CustomerKey>> read_key_to_read(const Service& service, const Request& request);
// Of an object that the request makes.
S3Result<objects::EncryptionChoice> read_encryption(const Service& service, const Request& request);

// The headers of the answer, which say nothing of a client's key that is not known.
void set_encryption_headers(Request& request, const Encryption& encryption);

// The body of PutBucketEncryption. MalformedXML for what is none; NotImplemented for what cannot be had here.
S3Result<ObjectEncryption> parse_bucket_encryption(std::string body, std::string_view owner);

}  // namespace gabion::gateway::s3
