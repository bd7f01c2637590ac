// Decompressor expands a gzip or bzip2 stream piece by piece, in constant memory. Concatenated streams count as one.
// No I/O; belongs to one task.
#pragma once

#include <memory>

#include "common/bytes.h"
#include "common/result.h"

namespace gabion::gateway::swift::front {

enum class Compression { gzip, bzip2 };

class Decompressor {
 public:
  static constexpr std::size_t kMemoryBytes = 4 * MiB;  // an upper bound, which bzip2 comes close to
  // Output may exceed the allowance only up to this multiple of the input so far.
  static constexpr std::uint64_t kRatioMax = 200;
  static constexpr std::uint64_t kAllowance = 64 * MiB;

  explicit Decompressor(Compression compression);
  ~Decompressor();

  // Consumes from `input`, and returns output that is valid until the next call. It needs more input once it returns nothing and
  // `input` is empty. invalid: the data is damaged. too_large: it expands too much.
  Result<ByteView> next(ByteView& input);
  // Whether the input so far ends with a complete stream, whose checksum was right.
  bool complete() const { return complete_; }

 private:
  struct Stream;
  const Compression compression_;
  const Buffer output_;
  std::unique_ptr<Stream> stream_;  // nullptr between streams
  std::uint64_t bytes_in_ = 0, bytes_out_ = 0;
  bool complete_ = false;
};

}  // namespace gabion::gateway::swift::front
