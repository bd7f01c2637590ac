// All that the metadata knows of the wrapped data key of a manifest; gateway/data/keys.h has the rest.
#pragma once

namespace gabion::metadata {

// The first byte of one that is wrapped by the key of a bucket, and so is of no use once that bucket is destroyed.
inline constexpr char kWrappedForOneBucket = 3;

}  // namespace gabion::metadata
