// Object checksums where S3 shows them: response headers, XML, and the checksum of a multipart object from those of its
// parts. auth/checksum.h computes them. Pure but for setting headers.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/checking-object-integrity.html
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/aws/checksum.h"
#include "gateway/aws/xml.h"
#include "gateway/s3/request.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::s3 {

std::string checksum_text(std::string_view raw);  // base64
// Base64, and "-N" behind it for the composite checksum of N parts. 0: it is that of one of them.
std::string checksum_text(const metadata::Checksum& checksum, std::uint32_t parts);
std::string_view checksum_type(bool composite);  // "FULL_OBJECT" or "COMPOSITE"

// Adds x-amz-checksum-* and x-amz-checksum-type to the response. Nothing without a checksum.
void set_checksum_headers(Request& request, const metadata::Checksum& checksum, std::uint32_t parts);
// <ChecksumCRC32> and the like; nothing without a checksum.
void write_checksum(XmlWriter& xml, const metadata::Checksum& checksum, std::uint32_t parts);
void write_checksum_type(XmlWriter& xml, const metadata::Checksum& checksum);

// The checksum that an element such as <ChecksumCRC32> inside `element` gives. InvalidRequest when its value is not of
// its algorithm. Without one, the algorithm is CHECKSUM_NONE.
S3Result<metadata::Checksum> read_checksum(const XmlElement& element);

}  // namespace gabion::gateway::s3
