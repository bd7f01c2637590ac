#include "gateway/disk/delta_decoder.h"

#include <algorithm>

namespace gabion::gateway::disk {
namespace {

constexpr std::size_t kCopyHeaderBytes = 17, kLiteralHeaderBytes = 5;

objects::Failure malformed_delta(const char* why) { return {kMalformedDelta, why}; }

}  // namespace

objects::Outcome<> DeltaDecoder::claim(std::uint64_t length) {
  if (length == 0) return malformed_delta("A record of the delta is empty.");
  if (length > left_) return malformed_delta("The delta gives more bytes than 'size'.");
  left_ -= length;
  return {};
}

objects::Outcome<DeltaDecoder::Piece> DeltaDecoder::next(ByteView& input) {
  Piece piece;
  while (!input.empty() && literal_left_ == 0) {
    header_.push_back(static_cast<char>(input.front()));
    input = input.subspan(1);
    const bool copies = header_.front() == 'C';
    if (!copies && header_.front() != 'L') return malformed_delta("A record of the delta begins with neither 'C' nor 'L'.");
    if (header_.size() < (copies ? kCopyHeaderBytes : kLiteralHeaderBytes)) continue;
    const std::string header = std::exchange(header_, {});
    if (!copies) {
      literal_left_ = __builtin_bswap32(load_le<std::uint32_t>(header.data() + 1));
      TRY_OK(claim(literal_left_));
      break;
    }
    piece.offset = load_be64(header.data() + 1);
    piece.length = load_be64(header.data() + 1 + sizeof piece.offset);
    if (piece.offset > base_size_ || piece.length > base_size_ - piece.offset) {
      return malformed_delta("A record of the delta copies bytes that the base does not have.");
    }
    if (copies_left_-- == 0) return malformed_delta("The delta has more than 1,000 copy records and one for each 16 KiB.");
    TRY_OK(claim(piece.length));
    return piece;
  }
  piece.literal = input.first(std::min<std::uint64_t>(input.size(), literal_left_));
  input = input.subspan(piece.literal.size());
  literal_left_ -= piece.literal.size();
  return piece;
}

objects::Outcome<> DeltaDecoder::finish() const {
  if (!header_.empty() || literal_left_ != 0) return malformed_delta("The delta ends within a record.");
  return left_ == 0 ? objects::Outcome<>() : malformed_delta("The delta gives fewer bytes than 'size'.");
}

}  // namespace gabion::gateway::disk
