// Body is the content of an upload, from any source. It belongs to one task.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "common/bytes.h"
#include "common/task.h"
#include "gateway/objects/outcome.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::s3 {
class Md5Lanes;
}

namespace gabion::gateway::objects {

class Body {
 public:
  virtual ~Body() = default;
  virtual std::optional<std::uint64_t> length() const = 0;
  // The next bytes, valid until the next call. Empty at the end, once everything is verified.
  virtual task<Outcome<ByteView>> next() = 0;
  // Valid after the end.
  virtual const std::string& md5() const = 0;  // 16 raw bytes
  virtual const metadata::Checksum& checksum() const = 0;
};

struct PlainBodyOptions {
  PlainBodyOptions() = default;
  std::optional<std::uint64_t> length;  // IncompleteBody if the source has another one
  std::optional<std::string> md5;       // raw; BadDigest if the content has another one
  s3::Md5Lanes* lanes = nullptr;        // Layer::md5_lanes()
  metadata::ChecksumAlgorithm checksum = metadata::CRC64NVME;
};

// Returns the next bytes, valid until its next call; empty at the end.
using ByteSource = std::function<task<Outcome<ByteView>>()>;

// Computes the digests of bytes that arrive without framing of their own.
std::unique_ptr<Body> plain_body(ByteSource source, const PlainBodyOptions& options);
std::unique_ptr<Body> text_body(std::string text);

}  // namespace gabion::gateway::objects
