// Between request headers and what a version stores, and back: content headers, user metadata, storage class. Pure but
// for setting headers on the exchange.
#pragma once

#include <string>
#include <string_view>

#include "gateway/s3/request.h"
#include "gateway/s3/service.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::s3 {

inline constexpr std::string_view kDefaultContentType = "binary/octet-stream";
inline constexpr std::size_t kUserMetadataMax = 2 * KiB;  // names and values together

// Reads Content-Type, the stored headers and x-amz-meta-* into `version`. MetadataTooLarge.
S3Result<> read_object_headers(const Request& request, metadata::Version& version);

// Where browsers are sent that ask a website for the object: x-amz-website-redirect-location, which copies do not take over.
// InvalidRedirectLocation.
S3Result<> read_redirect_location(const Request& request, metadata::Version& version);
const std::string* redirect_location(const metadata::Version& version);  // nullptr: nowhere

// Sets what GET and HEAD say about a version: ETag, Last-Modified, content headers, metadata, class. The
// response-* parameters replace content headers.
void set_object_headers(Request& request, const metadata::Version& version);
// A 304, with those that tell which it is and how long it may be cached (RFC 9110, 15.4.5).
task<S3Result<>> respond_not_modified(Request& request, const metadata::Version& version);

// User metadata travels as ASCII: other text comes and goes as an encoded word (RFC 2047).
std::string decode_metadata_value(std::string_view value);
std::string encode_metadata_value(std::string_view value);

}  // namespace gabion::gateway::s3
