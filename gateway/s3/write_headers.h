// What the headers of a writing request ask of the object layer, and the request's body as that layer reads it.
#pragma once

#include <memory>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

// The conditions, storage class, lock, ACL and encryption. Of the attributes, only a disk's entry is read.
S3Result<> read_write_options(const Service& service, const Request& request, objects::WriteOptions& out);
// The content headers, user metadata and tags.
S3Result<> read_attributes(const Request& request, metadata::Version& attributes);
// From x-amz-tagging.
S3Result<> read_tags(const Request& request, metadata::Version& attributes);
// Writes make the version; naming one is an error.
S3Result<> refuse_version_id(const Request& request);

// Checks the headers that concern the body. `default_checksum` is computed if the client sends none.
S3Result<std::unique_ptr<objects::Body>> open_upload(const Service& service, Request& request,
                                                     metadata::ChecksumAlgorithm default_checksum);

}  // namespace gabion::gateway::s3
