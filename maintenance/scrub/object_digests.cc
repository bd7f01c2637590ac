#include "maintenance/scrub/object_digests.h"

#include <algorithm>

#include "gateway/objects/encryption.pb.h"

namespace gabion::gateway::data {
namespace {

// A multipart object does not record how many of its parts were appended later. Trying every number is quadratic.
constexpr std::size_t kAppendsTriedMax = 1000;

bool has_customer_key(const metadata::Version& version) {
  objects::ObjectEncryption encryption;
  return encryption.ParseFromString(version.encryption()) && !encryption.nonce().empty();
}

std::string etag_after_append(const std::string& etag, const std::string& appended) { return md5(as_bytes(etag + appended)); }

}  // namespace

ObjectDigests::ObjectDigests(metadata::Version version, const metadata::Manifest& manifest)
    : version_(std::move(version)), opaque_(has_customer_key(version_)) {
  if (opaque_) return;
  const s3::ChecksumKind* const kind = s3::checksum_kind(version_.checksum().algorithm());
  if (kind != nullptr && !version_.checksum().composite()) of_object_.emplace(*kind);
  plan_pieces(manifest);
  begin_piece();
  end_full_pieces();
}

void ObjectDigests::plan_pieces(const metadata::Manifest& manifest) {
  if (version_.etag_parts() == 0) {
    pieces_.emplace_back().size = version_.size();
    return;
  }
  std::uint64_t in_parts = 0;
  for (const metadata::PartSpan& part : manifest.parts()) in_parts += part.size();
  multipart_ = !manifest.parts().empty() && in_parts == version_.size();
  if (multipart_) {
    for (const metadata::PartSpan& part : manifest.parts()) pieces_.push_back({part.size(), part.checksum(), {}, {}});
    return;
  }
  // Each append added one slice, unless the object was rewritten since. The first piece may be empty.
  std::vector<std::uint64_t> slices;
  for (const metadata::Slice& slice : manifest.slices()) slices.push_back(slice.length());
  if (slices.empty()) slices.push_back(manifest.size());
  const std::size_t appends = version_.etag_parts() - 1;
  if (appends > slices.size()) return;
  pieces_.emplace_back();
  for (std::size_t i = 0; i < slices.size(); ++i) {
    if (i >= slices.size() - appends) pieces_.emplace_back();
    pieces_.back().size += slices[i];
  }
}

void ObjectDigests::begin_piece() {
  of_piece_.reset();
  if (current_ == pieces_.size()) return;
  left_ = pieces_[current_].size;
  if (const s3::ChecksumKind* kind = s3::checksum_kind(pieces_[current_].expected.algorithm())) of_piece_.emplace(*kind);
}

void ObjectDigests::end_full_pieces() {
  while (current_ < pieces_.size() && left_ == 0) {
    pieces_[current_].md5 = md5_.finish();
    if (of_piece_) pieces_[current_].checksum = of_piece_->finish();
    ++current_;
    begin_piece();
  }
}

void ObjectDigests::update(ByteView plaintext) {
  if (of_object_) of_object_->update(plaintext);
  while (!plaintext.empty() && current_ < pieces_.size()) {
    const ByteView now = plaintext.first(std::min<std::uint64_t>(plaintext.size(), left_));
    md5_.update(now);
    if (of_piece_) of_piece_->update(now);
    left_ -= now.size();
    plaintext = plaintext.subspan(now.size());
    end_full_pieces();
  }
}

std::optional<bool> ObjectDigests::multipart_etag_matches() const {
  std::string digests;
  for (const Piece& piece : pieces_) digests += piece.md5;
  // An append removes a composite checksum.
  const std::size_t possible = version_.checksum().composite() ? 0 : pieces_.size() - 1;
  for (std::size_t appends = 0; appends <= std::min(possible, kAppendsTriedMax); ++appends) {
    const std::size_t uploaded = pieces_.size() - appends;
    std::string etag = md5(as_bytes(std::string_view(digests).substr(0, uploaded * pieces_.front().md5.size())));
    for (std::size_t i = uploaded; i < pieces_.size(); ++i) etag = etag_after_append(etag, pieces_[i].md5);
    if (etag == version_.etag()) return true;
  }
  if (possible > kAppendsTriedMax) return std::nullopt;
  return false;
}

std::optional<bool> ObjectDigests::etag_matches() const {
  if (version_.etag().empty() || pieces_.empty()) return std::nullopt;
  if (multipart_) return multipart_etag_matches();
  std::string etag = pieces_.front().md5;
  for (std::size_t i = 1; i < pieces_.size(); ++i) etag = etag_after_append(etag, pieces_[i].md5);
  if (etag == version_.etag()) return true;
  if (version_.etag_parts() != 0) return std::nullopt;  // the slices need not be the appends
  return false;
}

std::optional<bool> ObjectDigests::checksums_match() {
  std::optional<bool> out;
  const auto compare = [&out](const std::string& a, const std::string& b) { out = out.value_or(true) && a == b; };
  if (of_object_) compare(of_object_->finish(), version_.checksum().value());
  std::string of_parts;
  for (const Piece& piece : pieces_) {
    if (!piece.checksum.empty()) compare(piece.checksum, piece.expected.value());
    of_parts += piece.checksum;
  }
  const s3::ChecksumKind* const kind = s3::checksum_kind(version_.checksum().algorithm());
  if (kind != nullptr && version_.checksum().composite() && version_.size() != 0) {
    compare(s3::checksum_of(*kind, as_bytes(of_parts)), version_.checksum().value());
  }
  return out;
}

ObjectDigests::Comparison ObjectDigests::finish() {
  if (opaque_) return {Match::nothing_to_compare, {}};
  const std::optional<bool> checksums = checksums_match();
  if (checksums == false) return {Match::no, "its bytes do not match its checksum"};
  const std::optional<bool> etag = etag_matches();
  if (etag != false) return {etag || checksums ? Match::yes : Match::nothing_to_compare, {}};
  if (!checksums) return {Match::no, "its bytes do not match its ETag"};
  return {Match::checksum_only, "its bytes match its checksum but not its ETag, which is normal for a copy of an SSE-C object"};
}

}  // namespace gabion::gateway::data
