// DeltaDecoder takes apart the body of a delta upload as it arrives. Pure; for one thread. Integers are big-endian:
//
//   'C' offset (8 bytes) length (8 bytes)   copy these bytes of the base
//   'L' length (4 bytes) bytes              a literal
#pragma once

#include <cstdint>
#include <string>

#include "common/bytes.h"
#include "gateway/objects/outcome.h"

namespace gabion::gateway::disk {

inline constexpr s3::ErrorCode kMalformedDelta{"MalformedDelta", 400, "The delta is malformed."};

class DeltaDecoder {
 public:
  // So that reading the base in tiny pieces costs little more than reading the result once.
  static constexpr std::uint64_t kFreeCopies = 1000, kBytesPerCopy = 16 * KiB;

  // A literal's bytes, or a range of the base. Neither: the input is used up.
  struct Piece {
    ByteView literal;
    std::uint64_t offset = 0, length = 0;
  };

  DeltaDecoder(std::uint64_t base_size, std::uint64_t result_size)
      : base_size_(base_size), left_(result_size), copies_left_(kFreeCopies + result_size / kBytesPerCopy) {}

  // Removes what it has decoded from the front of `input`.
  objects::Outcome<Piece> next(ByteView& input);
  // After the last input.
  objects::Outcome<> finish() const;

 private:
  objects::Outcome<> claim(std::uint64_t length);

  const std::uint64_t base_size_;
  std::uint64_t left_;  // of the result, for records still to come
  std::uint64_t copies_left_;
  std::uint64_t literal_left_ = 0;
  std::string header_;  // of the record that is arriving
};

}  // namespace gabion::gateway::disk
