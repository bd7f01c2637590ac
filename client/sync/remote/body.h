// Body is what a request sends: texts and ranges of one file, which is read as the request goes out. For one thread.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "client/sync/files.h"

namespace gabion::sync::remote {

class Body {
 public:
  Body() = default;
  explicit Body(std::string text) { add_text(std::move(text)); }
  // The file must outlive the body.
  explicit Body(FileReader& file) : file_(&file) {}

  void add_text(std::string text);
  void add_range(std::uint64_t offset, std::uint64_t length);
  // The bytes from `begin` to `end`.
  Body slice(std::uint64_t begin, std::uint64_t end) const;

  std::uint64_t size() const { return segments_.empty() ? 0 : segments_.back().end; }
  // In hexadecimal, or UNSIGNED-PAYLOAD if it has a file: then a signed header or parameter has the digest.
  std::string payload_hash() const;
  // `out` must lie within size().
  Result<> read(std::uint64_t position, MutableBytes out) const;

 private:
  struct Segment {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    std::string text;  // empty for a range of the file
    std::uint64_t offset = 0;
  };

  FileReader* file_ = nullptr;
  std::vector<Segment> segments_;
};

}  // namespace gabion::sync::remote
