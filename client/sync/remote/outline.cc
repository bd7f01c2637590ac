#include "client/sync/remote/outline.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <map>

#include "client/sync/jobs.h"
#include "common/digest_parts.h"
#include "common/encoding.h"

namespace gabion::sync::remote {
namespace {

// The stored form, with big-endian integers: this mark, the size (8 bytes), the parts' hashes, a fingerprint and a length (4
// bytes) for each piece, and the SHA-256 of all that.
constexpr std::string_view kOutlineMark = "gabion outline 1";
constexpr std::size_t kPieceRecordBytes = sizeof(Outline::Fingerprint) + sizeof(std::uint32_t);

std::uint32_t load_be32(std::string_view from) { return __builtin_bswap32(load_le<std::uint32_t>(as_bytes(from).data())); }

std::string_view take_front(std::string_view& text, std::size_t length) {
  const std::string_view front = text.substr(0, length);
  text.remove_prefix(front.size());
  return front;
}

}  // namespace

std::string file_digest(std::string_view sha256, std::uint64_t parts) {
  std::string digest(sha256);
  if (parts > 1) append_be32(digest, static_cast<std::uint32_t>(parts));
  return digest;
}

std::string digest_text(std::string_view digest) {
  std::string text = hex_encode(as_bytes(take_front(digest, kSha256Bytes)));
  if (digest.size() == sizeof(std::uint32_t)) text += fmt::format("-{}", load_be32(digest));
  return text;
}

std::string Outline::digest() const {
  if (parts.size() == 1) return parts.front();
  Digest all(DigestKind::sha256);
  for (const std::string& part : parts) all.update(as_bytes(part));
  return file_digest(all.finish(), parts.size());
}

std::string Outline::encode() const {
  std::string text(kOutlineMark);
  append_be64(text, size);
  for (const std::string& part : parts) text.append(part);
  for (const Piece& piece : pieces) {
    text.append(piece.fingerprint.data(), piece.fingerprint.size());
    append_be32(text, piece.length);
  }
  return text + sha256(as_bytes(text));
}

std::optional<Outline> Outline::decode(std::string_view text) {
  if (text.size() < kOutlineMark.size() + sizeof size + kSha256Bytes) return std::nullopt;
  std::string_view rest = take_front(text, text.size() - kSha256Bytes);
  if (sha256(as_bytes(rest)) != text || take_front(rest, kOutlineMark.size()) != kOutlineMark) return std::nullopt;
  Outline outline;
  outline.size = load_be64(take_front(rest, sizeof size).data());
  const std::uint64_t count = digest_part_count(outline.size);
  if (rest.size() < count * kSha256Bytes) return std::nullopt;
  while (outline.parts.size() < count) outline.parts.emplace_back(take_front(rest, kSha256Bytes));
  std::uint64_t covered = 0;
  while (rest.size() >= kPieceRecordBytes) {
    Piece& piece = outline.pieces.emplace_back();
    std::ranges::copy(take_front(rest, piece.fingerprint.size()), piece.fingerprint.begin());
    piece.length = load_be32(take_front(rest, sizeof piece.length));
    if (piece.length == 0) return std::nullopt;
    covered += piece.length;
  }
  return rest.empty() && covered == outline.size ? std::optional(std::move(outline)) : std::nullopt;
}

Outliner::Outliner(std::uint64_t size) {
  outline_.size = size;
  if (size <= kSmallFileMax) return;
  // The cuts need no secret: only the server, which has the content, sees them.
  cutter_.emplace(SecretKey());
  piece_.emplace(DigestKind::sha256);
}

void Outliner::add(ByteView bytes) {
  add_to_parts(bytes);
  if (cutter_) add_to_pieces(bytes);
}

void Outliner::add_to_parts(ByteView bytes) {
  const std::uint64_t part_bytes = digest_part_bytes(outline_.size);
  while (!bytes.empty()) {
    if (part_length_ == part_bytes) {
      outline_.parts.push_back(part_.finish());
      part_length_ = 0;
    }
    const std::size_t length = std::min<std::uint64_t>(bytes.size(), part_bytes - part_length_);
    part_.update(bytes.first(length));
    part_length_ += length;
    bytes = bytes.subspan(length);
  }
}

void Outliner::add_to_pieces(ByteView bytes) {
  while (!bytes.empty()) {
    const std::size_t length = cutter_->take(bytes);
    piece_->update(bytes.first(length));
    piece_length_ += length;
    bytes = bytes.subspan(length);
    if (cutter_->at_cut()) end_piece();
  }
}

void Outliner::end_piece() {
  Outline::Piece& piece = outline_.pieces.emplace_back();
  piece_->finish().copy(piece.fingerprint.data(), piece.fingerprint.size());
  piece.length = static_cast<std::uint32_t>(std::exchange(piece_length_, 0));
}

Outline Outliner::finish() {
  outline_.parts.push_back(part_.finish());
  if (piece_length_ != 0) end_piece();
  return std::move(outline_);
}

std::vector<Match> find_matches(const Outline& base, const Outline& file) {
  std::map<std::pair<Outline::Fingerprint, std::uint32_t>, std::uint64_t> offsets;
  std::uint64_t offset = 0;
  for (const Outline::Piece& piece : base.pieces) {
    offsets.try_emplace({piece.fingerprint, piece.length}, offset);
    offset += piece.length;
  }
  std::vector<Match> matches;
  offset = 0;
  for (const Outline::Piece& piece : file.pieces) {
    const std::uint64_t begin = std::exchange(offset, offset + piece.length);
    const auto found = offsets.find({piece.fingerprint, piece.length});
    if (found == offsets.end()) continue;
    Match* const last = matches.empty() ? nullptr : &matches.back();
    if (last && last->offset + last->length == begin && last->base_offset + last->length == found->second) {
      last->length += piece.length;
    } else {
      matches.push_back({begin, piece.length, found->second});
    }
  }
  return matches;
}

void add_literal(Body& body, std::uint64_t offset, std::uint64_t length) {
  std::string record = "L";
  append_be32(record, static_cast<std::uint32_t>(length));
  body.add_text(std::move(record));
  body.add_range(offset, length);
}

std::optional<Body> delta_body(FileReader& file, const std::vector<Match>& matches, std::uint64_t offset, std::uint64_t length) {
  const std::uint64_t end = offset + length;
  auto match = std::ranges::upper_bound(matches, offset, {}, [](const Match& each) { return each.offset + each.length; });
  if (match == matches.end() || match->offset >= end) return std::nullopt;
  Body body(file);
  const auto add_literal_until = [&](std::uint64_t until) {
    if (until <= offset) return;
    add_literal(body, offset, until - offset);
    offset = until;
  };
  for (; match != matches.end() && match->offset < end; ++match) {
    add_literal_until(match->offset);
    const std::uint64_t until = std::min(end, match->offset + match->length);
    std::string record = "C";
    append_be64(record, match->base_offset + (offset - match->offset));
    append_be64(record, until - offset);
    body.add_text(std::move(record));
    offset = until;
  }
  add_literal_until(end);
  return body;
}

}  // namespace gabion::sync::remote
