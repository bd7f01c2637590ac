#include "metadata/local/split_point.h"

#include <algorithm>
#include <cstddef>

#include "common/bytes.h"
#include "metadata/metadata.h"
#include "metadata/state/keys.h"

namespace gabion::metadata {
namespace {

// The smaller half must have this share at least, in percent.
constexpr std::size_t kGoodShare = 25;
constexpr std::size_t kLeastShare = 10;

// The shortest beginning of `upper` that sorts after `lower` and ends with a whole character.
std::string separator(const std::string& lower, const std::string& upper) {
  auto length = static_cast<std::size_t>(std::ranges::mismatch(lower, upper).in2 - upper.begin()) + 1;
  while (length < upper.size() && (static_cast<unsigned char>(upper[length]) & 0xc0) == 0x80) ++length;
  return upper.substr(0, length);
}

}  // namespace

std::string split_point(const std::vector<std::string>& samples) {
  struct Cut {
    std::size_t at = 0;
    std::size_t share = 0;
  };
  Cut between_buckets, between_keys;
  for (std::size_t i = 1; i < samples.size(); ++i) {
    const BucketId bucket = load_be64(samples[i].data());
    const bool begins_bucket = bucket != load_be64(samples[i - 1].data());
    if (!begins_bucket && (is_disk(bucket) || samples[i] == samples[i - 1])) continue;
    Cut& best = begins_bucket ? between_buckets : between_keys;
    const std::size_t share = 100 * std::min(i, samples.size() - i) / samples.size();
    if (share > best.share) best = {i, share};
  }
  if (between_buckets.share >= std::clamp(between_keys.share, kLeastShare, kGoodShare)) {
    return samples[between_buckets.at].substr(0, keys::kBucketSize);
  }
  if (between_keys.share < kLeastShare) return {};
  return separator(samples[between_keys.at - 1], samples[between_keys.at]);
}

}  // namespace gabion::metadata
