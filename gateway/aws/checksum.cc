#include "gateway/aws/checksum.h"

#include <xxhash.h>

#include <algorithm>
#include <array>

#include "common/check.h"
#include "common/crypto/crc.h"
#include "common/crypto/digest.h"
#include "common/crypto/streams.h"
#include "common/encoding.h"
#include "common/text.h"

namespace gabion::gateway::s3 {
namespace {

constexpr std::array<ChecksumKind, 10> kKinds = {{
    {metadata::CRC32, "CRC32", "x-amz-checksum-crc32", 4},
    {metadata::CRC32C, "CRC32C", "x-amz-checksum-crc32c", 4},
    {metadata::CRC64NVME, "CRC64NVME", "x-amz-checksum-crc64nvme", 8},
    {metadata::SHA1, "SHA1", "x-amz-checksum-sha1", 20},
    {metadata::SHA256, "SHA256", "x-amz-checksum-sha256", 32},
    {metadata::SHA512, "SHA512", "x-amz-checksum-sha512", 64},
    {metadata::MD5, "MD5", "x-amz-checksum-md5", 16},
    {metadata::XXHASH64, "XXHASH64", "x-amz-checksum-xxhash64", 8},
    {metadata::XXHASH3, "XXHASH3", "x-amz-checksum-xxhash3", 8},
    {metadata::XXHASH128, "XXHASH128", "x-amz-checksum-xxhash128", 16},
}};

std::string big_endian(std::uint64_t value, std::size_t bytes) {
  std::string out;
  for (std::size_t i = bytes; i-- > 0;) out.push_back(static_cast<char>(value >> (8 * i)));
  return out;
}

}  // namespace

std::span<const ChecksumKind> checksum_kinds() { return kKinds; }

const ChecksumKind* checksum_kind(metadata::ChecksumAlgorithm algorithm) {
  const auto found = std::find_if(kKinds.begin(), kKinds.end(),
                                  [&](const ChecksumKind& kind) { return kind.algorithm == algorithm; });
  return found == kKinds.end() ? nullptr : &*found;
}

const ChecksumKind* checksum_of_header(std::string_view header) {
  const auto found =
      std::find_if(kKinds.begin(), kKinds.end(), [&](const ChecksumKind& kind) { return kind.header == header; });
  return found == kKinds.end() ? nullptr : &*found;
}

S3Result<const ChecksumKind*> checksum_of_name(std::string_view name) {
  for (const ChecksumKind& kind : kKinds) {
    if (equals_ignoring_case(kind.name, name)) return &kind;
  }
  return S3Error(kInvalidRequest,
                 "Checksum algorithm provided is unsupported. Please try again with any of the valid types: "
                 "[CRC32, CRC32C, CRC64NVME, MD5, SHA1, SHA256, SHA512, XXHASH128, XXHASH3, XXHASH64]");
}

std::optional<std::string> parse_checksum(const ChecksumKind& kind, std::string_view text) {
  auto raw = base64_decode(text);
  if (!raw || raw->size() != kind.bytes) return std::nullopt;
  return raw;
}

struct ChecksumStream::State {
  std::uint64_t crc = 0;
  Sha256Stream sha256;
  std::optional<Digest> digest;
  std::unique_ptr<XXH64_state_t, decltype(&XXH64_freeState)> xxh64{nullptr, &XXH64_freeState};
  std::unique_ptr<XXH3_state_t, decltype(&XXH3_freeState)> xxh3{nullptr, &XXH3_freeState};
};

ChecksumStream::ChecksumStream(const ChecksumKind& kind) : kind_(&kind), state_(std::make_unique<State>()) {
  switch (kind.algorithm) {
    case metadata::SHA1: state_->digest.emplace(DigestKind::sha1); break;
    case metadata::SHA512: state_->digest.emplace(DigestKind::sha512); break;
    case metadata::MD5: state_->digest.emplace(DigestKind::md5); break;
    case metadata::XXHASH64:
      state_->xxh64.reset(XXH64_createState());
      GABION_CHECK(state_->xxh64 && XXH64_reset(state_->xxh64.get(), 0) == XXH_OK, "a hash must initialise");
      break;
    case metadata::XXHASH3:
    case metadata::XXHASH128:  // both widths have the same state, and differ only in their digests
      state_->xxh3.reset(XXH3_createState());
      GABION_CHECK(state_->xxh3 && XXH3_64bits_reset(state_->xxh3.get()) == XXH_OK, "a hash must initialise");
      break;
    default: break;
  }
}
ChecksumStream::~ChecksumStream() = default;
ChecksumStream::ChecksumStream(ChecksumStream&&) noexcept = default;
ChecksumStream& ChecksumStream::operator=(ChecksumStream&&) noexcept = default;

void ChecksumStream::update(ByteView bytes) {
  std::uint64_t& crc = state_->crc;
  switch (kind_->algorithm) {
    case metadata::CRC32: crc = crc32(static_cast<std::uint32_t>(crc), bytes); break;
    case metadata::CRC32C: crc = crc32c(static_cast<std::uint32_t>(crc), bytes); break;
    case metadata::CRC64NVME: crc = crc64nvme(crc, bytes); break;
    case metadata::SHA1:
    case metadata::SHA512:
    case metadata::MD5: state_->digest->update(bytes); break;
    case metadata::XXHASH64: XXH64_update(state_->xxh64.get(), bytes.data(), bytes.size()); break;
    case metadata::XXHASH3:
    case metadata::XXHASH128: XXH3_64bits_update(state_->xxh3.get(), bytes.data(), bytes.size()); break;
    case metadata::SHA256: state_->sha256.update(bytes); break;
    default: GABION_CHECK(false, "a kind of checksum is one of the table");
  }
}

std::string ChecksumStream::finish() {
  if (state_->digest) return state_->digest->finish();
  if (kind_->algorithm == metadata::XXHASH64) return big_endian(XXH64_digest(state_->xxh64.get()), 8);
  if (kind_->algorithm == metadata::XXHASH3) return big_endian(XXH3_64bits_digest(state_->xxh3.get()), 8);
  if (kind_->algorithm == metadata::XXHASH128) {
    const XXH128_hash_t hash = XXH3_128bits_digest(state_->xxh3.get());
    return big_endian(hash.high64, 8) + big_endian(hash.low64, 8);
  }
  if (kind_->algorithm == metadata::SHA256) return std::string(as_text(state_->sha256.finish()));
  return big_endian(state_->crc, kind_->bytes);
}

std::string checksum_of(const ChecksumKind& kind, ByteView bytes) {
  ChecksumStream stream(kind);
  stream.update(bytes);
  return stream.finish();
}

}  // namespace gabion::gateway::s3
