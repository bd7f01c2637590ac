// ObjectDigests compares the plaintext of an object version with the ETag and the checksums that were stored with it. Pure; it
// belongs to one task.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/crypto/digest.h"
#include "gateway/aws/checksum.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::data {

class ObjectDigests {
 public:
  enum class Match {
    yes,
    nothing_to_compare,  // SSE-C, internal records, and appended objects whose boundaries and checksum are gone
    checksum_only,       // the ETag differs. A copy of an SSE-C object keeps the random ETag of its source
    no,
  };
  struct Comparison {
    Match match = Match::yes;
    std::string reason;  // unless it matches or there is nothing to compare
  };

  // `manifest` is the version's own and has its size.
  ObjectDigests(metadata::Version version, const metadata::Manifest& manifest);
  void update(ByteView plaintext);
  Comparison finish();  // once, after all bytes

 private:
  // A part, an append, or the whole object: what has an MD5 of its own in the ETag.
  struct Piece {
    std::uint64_t size = 0;
    metadata::Checksum expected;
    std::string md5, checksum;
  };
  void plan_pieces(const metadata::Manifest& manifest);
  void begin_piece();
  void end_full_pieces();
  // nullopt: it cannot be told.
  std::optional<bool> etag_matches() const;
  std::optional<bool> multipart_etag_matches() const;
  std::optional<bool> checksums_match();

  const metadata::Version version_;
  const bool opaque_;  // the bytes are still encrypted with the client's key
  bool multipart_ = false;
  std::vector<Piece> pieces_;
  std::size_t current_ = 0;
  std::uint64_t left_ = 0;  // of the current piece
  Digest md5_{DigestKind::md5};
  std::optional<s3::ChecksumStream> of_piece_, of_object_;
};

}  // namespace gabion::gateway::data
