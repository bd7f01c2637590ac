// The checksum of an object from those of its parts. Pure functions.
// Source: https://docs.aws.amazon.com/AmazonS3/latest/userguide/checking-object-integrity.html
#pragma once

#include <vector>

#include "gateway/aws/checksum.h"

namespace gabion::gateway::objects {

// What a multipart object may have: CRC64NVME only of all its bytes, the digests only of its parts' values.
bool can_be_composite(const s3::ChecksumKind& kind);
bool can_be_full_object(const s3::ChecksumKind& kind);

// None if the parts' checksums are not all of `algorithm`, or if the algorithm does not allow the type.
metadata::Checksum combine_checksums(metadata::ChecksumAlgorithm algorithm, bool composite,
                                     const std::vector<metadata::Part>& parts);

}  // namespace gabion::gateway::objects
