// Get, Put and DeleteBucketEncryption: https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketEncryption.html
// Every bucket has a default. Only one that a client has set is stored.
#include "gateway/aws/xml.h"
#include "gateway/aws/xml_fields.h"
#include "gateway/s3/encryption.h"
#include "gateway/s3/operations.h"
#include "gateway/s3/respond.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::size_t kEncryptionBytesMax = 64 * KiB;
// An ObjectEncryption with named_key = false written out. Plain AES256 serializes to nothing, which would remove the document.
constexpr std::string_view kExplicitAes256("\x08\x00", 2);

std::string text_of(const XmlElement& element) {
  const std::string text = element.text();
  const auto first = text.find_first_not_of(" \t\r\n");
  return first == text.npos ? std::string() : text.substr(first, text.find_last_not_of(" \t\r\n") - first + 1);
}

S3Result<> read_default(const XmlElement& element, std::string_view owner, ObjectEncryption& out) {
  const std::string algorithm = text_of(element.child("SSEAlgorithm"));
  const std::string key = text_of(element.child("KMSMasterKeyID"));
  if (algorithm == "aws:kms:dsse") return not_implemented(algorithm, "Data is encrypted by one layer of AES-256-GCM.");
  if (algorithm != "aws:kms" && algorithm != "AES256") return S3Error(kMalformedXML);
  out.set_named_key(algorithm == "aws:kms");
  if (!out.named_key() && !key.empty()) {
    return S3Error(kInvalidArgument,
                   "a KMSMasterKeyID is not applicable if the default sse algorithm is not aws:kms or aws:kms:dsse")
        .with("ArgumentName", "ApplyServerSideEncryptionByDefault");
  }
  TRY(*out.mutable_key(), parse_key_id(key, owner));
  out.set_key_id(key);
  return {};
}

S3Result<> read_blocked_types(const XmlElement& element, ObjectEncryption& out) {
  TRY(const XmlFields types, fields_of(element, {}, {"EncryptionType"}));
  for (const auto& [name, type] : types) {
    const std::string text = text_of(type);
    if (text != "NONE" && text != "SSE-C") return malformed_xml("EncryptionType must be NONE or SSE-C");
    if (out.has_blocks_customer_keys() && out.blocks_customer_keys() != (text == "SSE-C")) {
      return invalid_argument("NONE cannot be combined with another encryption type", name, text);
    }
    out.set_blocks_customer_keys(text == "SSE-C");
  }
  return {};
}

S3Result<> read_rule(const XmlElement& rule, std::string_view owner, ObjectEncryption& out) {
  for (const XmlElement& child : rule.children()) {
    if (child.name() == "ApplyServerSideEncryptionByDefault") {
      TRY_OK(read_default(child, owner, out));
    } else if (child.name() == "BucketKeyEnabled") {
      if (text_of(child) != "true" && text_of(child) != "false") return S3Error(kMalformedXML);
      out.set_bucket_key(text_of(child) == "true");
    } else if (child.name() == "BlockedEncryptionTypes") {
      TRY_OK(read_blocked_types(child, out));
    } else {
      return unexpected_element(child, rule);
    }
  }
  return {};
}

}  // namespace

S3Result<ObjectEncryption> parse_bucket_encryption(std::string body, std::string_view owner) {
  TRY(const XmlDocument document, XmlDocument::parse(std::move(body), "ServerSideEncryptionConfiguration"));
  const auto rules = document.root().children();
  if (rules.size() != 1 || rules.front().name() != "Rule") return S3Error(kMalformedXML);
  ObjectEncryption out;
  TRY_OK(read_rule(rules.front(), owner, out));
  return out;
}

task<S3Result<>> get_bucket_encryption(const Service& service, Request& request) {
  CO_TRY(const auto document, co_await service.buckets.document(request, metadata::DOCUMENT_ENCRYPTION));
  const ObjectEncryption encryption = document ? *objects::decode_default_encryption(document->content()) : ObjectEncryption();
  XmlWriter xml("ServerSideEncryptionConfiguration");
  xml.open("Rule");
  xml.open("ApplyServerSideEncryptionByDefault");
  xml.text("SSEAlgorithm", encryption.named_key() ? "aws:kms" : "AES256");
  const std::string& key = encryption.key_id().empty() ? encryption.key() : encryption.key_id();
  if (!key.empty()) xml.text("KMSMasterKeyID", key);
  xml.close("ApplyServerSideEncryptionByDefault");
  xml.boolean("BucketKeyEnabled", encryption.bucket_key());
  if (encryption.has_blocks_customer_keys()) {
    xml.open("BlockedEncryptionTypes");
    xml.text("EncryptionType", encryption.blocks_customer_keys() ? "SSE-C" : "NONE");
    xml.close("BlockedEncryptionTypes");
  }
  xml.close("Rule");
  co_return co_await respond_xml(request, std::move(xml).finish());
}

task<S3Result<>> put_bucket_encryption(const Service& service, Request& request) {
  CO_TRY(auto payload, Payload::open(request.exchange, request.authentication, PayloadOptions()));
  CO_TRY(auto body, co_await payload->read_all(kEncryptionBytesMax));
  CO_TRY(const ObjectEncryption encryption, parse_bucket_encryption(std::move(body), request.bucket.record.owner()));
  std::string content = encryption.ByteSizeLong() == 0 ? std::string(kExplicitAes256) : encryption.SerializeAsString();
  CO_CHECK(co_await service.buckets.set_document(request, metadata::DOCUMENT_ENCRYPTION, std::move(content)));
  co_await request.exchange.respond(200, {});
  co_return S3Result<>();
}

task<S3Result<>> delete_bucket_encryption(const Service& service, Request& request) {
  CO_CHECK(co_await service.buckets.set_document(request, metadata::DOCUMENT_ENCRYPTION, {}));
  co_await request.exchange.respond(204, {});
  co_return S3Result<>();
}

}  // namespace gabion::gateway::s3
