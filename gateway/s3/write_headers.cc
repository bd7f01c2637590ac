#include "gateway/s3/write_headers.h"

#include "gateway/s3/acl_request.h"
#include "gateway/s3/conditions.h"
#include "gateway/s3/disk_headers.h"
#include "gateway/s3/encryption.h"
#include "gateway/s3/locks.h"
#include "gateway/s3/object_headers.h"
#include "gateway/s3/tags.h"

namespace gabion::gateway::s3 {
namespace {

class PayloadBody final : public objects::Body {
 public:
  explicit PayloadBody(std::unique_ptr<Payload> payload) : payload_(std::move(payload)) {}
  std::optional<std::uint64_t> length() const override { return payload_->length(); }
  task<S3Result<ByteView>> next() override { return payload_->next(); }
  const std::string& md5() const override { return payload_->md5(); }
  const metadata::Checksum& checksum() const override { return payload_->checksum(); }

 private:
  const std::unique_ptr<Payload> payload_;
};

// The grants of a canned ACL depend on the owner of the new object, which the layer decides.
S3Result<> read_acl_choice(const Service& service, const Request& request, objects::WriteOptions& options) {
  if (service.options.ignores_acls || !has_acl_headers(request)) return {};
  const std::string& owner = request.bucket.record.owner();
  TRY(Acl acl, read_acl_headers(service, request, AclOf::object, owner, owner));
  if (const std::string* canned = request.find_header("x-amz-acl"))
    options.canned_acl = *canned;
  else
    options.acl = std::move(acl);
  return {};
}

}  // namespace

S3Result<> read_write_options(const Service& service, const Request& request, objects::WriteOptions& out) {
  out.conditions = write_conditions(request);
  TRY_OK(read_disk_conditions(request, out.conditions));
  TRY_OK(read_disk_entry(request, out.attributes));
  if (const std::string* name = request.find_header("x-amz-storage-class")) out.storage_class = *name;
  TRY_OK(read_lock(service, request, out));
  TRY_OK(read_acl_choice(service, request, out));
  TRY(out.encryption, read_encryption(service, request));
  return {};
}

S3Result<> read_attributes(const Request& request, metadata::Version& attributes) {
  TRY_OK(read_object_headers(request, attributes));
  return read_tags(request, attributes);
}

S3Result<> read_tags(const Request& request, metadata::Version& attributes) {
  const std::string_view header = request.header("x-amz-tagging");
  if (header.empty()) return {};
  TRY(*attributes.mutable_tags(), parse_tag_header(header));
  return {};
}

S3Result<> refuse_version_id(const Request& request) {
  const std::string* id = request.find_parameter("versionId");
  if (!id) return {};
  return S3Error(kInvalidArgument, "This operation does not accept a version-id.")
      .with("ArgumentName", "versionId")
      .with("ArgumentValue", *id);
}

S3Result<std::unique_ptr<objects::Body>> open_upload(const Service& service, Request& request,
                                                     metadata::ChecksumAlgorithm default_checksum) {
  PayloadOptions options;
  options.default_checksum = default_checksum;
  options.compute_md5 = true;
  options.lanes = service.layer.md5_lanes();
  TRY(auto payload, Payload::open(request.exchange, request.authentication, options));
  return std::unique_ptr<objects::Body>(std::make_unique<PayloadBody>(std::move(payload)));
}

}  // namespace gabion::gateway::s3
