// The source of CopyObject and UploadPartCopy: naming it, finding it, checking its conditions.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "gateway/s3/range.h"
#include "gateway/s3/request.h"
#include "gateway/s3/service.h"

namespace gabion::gateway::s3 {

struct CopySource {
  CopySource() = default;
  std::string bucket;
  std::string key;
  std::optional<std::string> version;  // that it names, by the id that the metadata has
};

// x-amz-copy-source: "bucket/key" or "/bucket/key", percent-encoded once, and "?versionId=" with an id behind it where a
// version is meant. InvalidArgument for anything else.
S3Result<CopySource> parse_copy_source(std::string_view header, const OpaqueIds& version_ids = {});

// The source's bucket: it exists, is whose x-amz-source-expected-bucket-owner says, and the sender may read the source there.
task<S3Result<KnownBucket>> find_source_bucket(const Service& service, const Request& request, CopySource source);
// The object with its manifest, for which the x-amz-copy-source-if-* conditions hold; the answer names its version. References
// must outlive the tasks.
task<S3Result<metadata::Object>> find_source(const Service& service, const Request& request,
                                             const KnownBucket& bucket, CopySource source);

using WrappedKeys = google::protobuf::RepeatedPtrField<metadata::WrappedAnew>;
// For the command of a copy that shares these bytes of the source: without them it would be lost with the key of that bucket.
task<S3Result<WrappedKeys>> keys_for_copy(const Service& service, const Request& request, const metadata::Bucket& from,
                                          const metadata::Object& source, ByteRange range);
// For the access log of the source's bucket, once the copy is made.
void note_source(Request& request, const KnownBucket& bucket, const CopySource& source, std::uint64_t size);

}  // namespace gabion::gateway::s3
