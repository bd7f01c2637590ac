#include "gateway/objects/checksums.h"

#include <algorithm>

#include "common/crypto/crc.h"

namespace gabion::gateway::objects {
namespace {

// CRCs are big-endian in a checksum.
std::uint64_t to_number(std::string_view bytes) {
  std::uint64_t value = 0;
  for (const char c : bytes) value = value << 8 | static_cast<unsigned char>(c);
  return value;
}

std::string to_bytes(std::uint64_t value, std::size_t bytes) {
  std::string out(bytes, '\0');
  for (std::size_t i = 0; i < bytes; ++i) out[i] = static_cast<char>(value >> (8 * (bytes - 1 - i)));
  return out;
}

std::uint64_t combine(metadata::ChecksumAlgorithm algorithm, std::uint64_t a, std::uint64_t b, std::uint64_t b_length) {
  switch (algorithm) {
    case metadata::CRC32: return crc32_combine(static_cast<std::uint32_t>(a), static_cast<std::uint32_t>(b), b_length);
    case metadata::CRC32C: return crc32c_combine(static_cast<std::uint32_t>(a), static_cast<std::uint32_t>(b), b_length);
    default: return crc64nvme_combine(a, b, b_length);
  }
}

std::string composite_of(const s3::ChecksumKind& kind, const std::vector<metadata::Part>& parts) {
  s3::ChecksumStream stream(kind);
  for (const auto& part : parts) stream.update(as_bytes(part.checksum().value()));
  return stream.finish();
}

std::string full_object_of(const s3::ChecksumKind& kind, const std::vector<metadata::Part>& parts) {
  std::uint64_t value = to_number(parts.front().checksum().value());
  for (std::size_t i = 1; i < parts.size(); ++i) {
    value = combine(kind.algorithm, value, to_number(parts[i].checksum().value()), parts[i].size());
  }
  return to_bytes(value, kind.bytes);
}

}  // namespace

bool can_be_composite(const s3::ChecksumKind& kind) { return kind.algorithm != metadata::CRC64NVME; }

bool can_be_full_object(const s3::ChecksumKind& kind) {
  return kind.algorithm == metadata::CRC32 || kind.algorithm == metadata::CRC32C || kind.algorithm == metadata::CRC64NVME;
}

metadata::Checksum combine_checksums(metadata::ChecksumAlgorithm algorithm, bool composite,
                                     const std::vector<metadata::Part>& parts) {
  const s3::ChecksumKind* kind = s3::checksum_kind(algorithm);
  const auto fits = [&](const metadata::Part& part) {
    return part.checksum().algorithm() == algorithm && part.checksum().value().size() == kind->bytes;
  };
  if (!kind || parts.empty() || !std::all_of(parts.begin(), parts.end(), fits)) return {};
  if (composite ? !can_be_composite(*kind) : !can_be_full_object(*kind)) return {};
  metadata::Checksum out;
  out.set_algorithm(algorithm);
  out.set_composite(composite);
  out.set_value(composite ? composite_of(*kind, parts) : full_object_of(*kind, parts));
  return out;
}

}  // namespace gabion::gateway::objects
