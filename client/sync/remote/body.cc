#include "client/sync/remote/body.h"

#include <algorithm>
#include <cstring>

#include "client/s3/signer.h"
#include "common/crypto/digest.h"
#include "common/encoding.h"

namespace gabion::sync::remote {

void Body::add_text(std::string text) {
  const std::uint64_t end = size() + text.size();
  if (!text.empty()) segments_.push_back({size(), end, std::move(text), 0});
}

void Body::add_range(std::uint64_t offset, std::uint64_t length) {
  if (length != 0) segments_.push_back({size(), size() + length, {}, offset});
}

Body Body::slice(std::uint64_t begin, std::uint64_t end) const {
  Body part;
  part.file_ = file_;
  for (const Segment& segment : segments_) {
    const std::uint64_t from = std::max(begin, segment.begin), to = std::min(end, segment.end);
    if (from >= to) continue;
    if (segment.text.empty()) {
      part.add_range(segment.offset + from - segment.begin, to - from);
    } else {
      part.add_text(segment.text.substr(from - segment.begin, to - from));
    }
  }
  return part;
}

std::string Body::payload_hash() const {
  if (file_) return std::string(bench::kUnsignedPayload);
  Digest digest(DigestKind::sha256);
  for (const Segment& segment : segments_) digest.update(as_bytes(segment.text));
  return hex_encode(as_bytes(digest.finish()));
}

Result<> Body::read(std::uint64_t position, MutableBytes out) const {
  for (auto segment = std::ranges::upper_bound(segments_, position, {}, &Segment::end); !out.empty(); ++segment) {
    const std::uint64_t skipped = position - segment->begin;
    const MutableBytes piece = out.first(std::min<std::uint64_t>(out.size(), segment->end - position));
    if (segment->text.empty()) {
      TRY_OK(file_->read(segment->offset + skipped, piece));
    } else {
      std::memcpy(piece.data(), segment->text.data() + skipped, piece.size());
    }
    position += piece.size();
    out = out.subspan(piece.size());
  }
  return {};
}

}  // namespace gabion::sync::remote
