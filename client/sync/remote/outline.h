// An Outline describes a file's content without its bytes: the digest of each part, and pieces that are cut where the content
// says. Comparing two outlines tells which bytes a delta upload can leave out. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "client/sync/remote/body.h"
#include "common/content_cutter.h"
#include "common/crypto/digest.h"

namespace gabion::sync::remote {

inline constexpr std::size_t kSha256Bytes = 32;

// A digest as the engine has it. The number of parts keeps a large file apart from a small one that consists of its parts'
// hashes.
std::string file_digest(std::string_view sha256, std::uint64_t parts);
// As the API writes it.
std::string digest_text(std::string_view digest);

struct Outline {
  using Fingerprint = std::array<char, 16>;
  struct Piece {
    Fingerprint fingerprint{};
    std::uint32_t length = 0;
    bool operator==(const Piece&) const = default;
  };

  std::uint64_t size = 0;
  std::vector<std::string> parts;  // the SHA-256 of each
  std::vector<Piece> pieces;       // none for a small file

  std::string digest() const;
  std::string encode() const;
  // Absent unless the text is intact.
  static std::optional<Outline> decode(std::string_view text);
  bool operator==(const Outline&) const = default;
};

class Outliner {
 public:
  explicit Outliner(std::uint64_t size);
  void add(ByteView bytes);
  // Once, after exactly `size` bytes.
  Outline finish();

 private:
  void add_to_parts(ByteView bytes);
  void add_to_pieces(ByteView bytes);
  void end_piece();

  Outline outline_;
  Digest part_{DigestKind::sha256};
  std::uint64_t part_length_ = 0;
  std::optional<ContentCutter> cutter_;
  std::optional<Digest> piece_;
  std::size_t piece_length_ = 0;
};

// Bytes of a file that its base has too.
struct Match {
  std::uint64_t offset = 0;
  std::uint64_t length = 0;
  std::uint64_t base_offset = 0;
  bool operator==(const Match&) const = default;
};

// In the order of their offsets.
std::vector<Match> find_matches(const Outline& base, const Outline& file);
// Appends a record of a delta upload with this range of the body's file.
void add_literal(Body& body, std::uint64_t offset, std::uint64_t length);
// The records of a delta upload for this range of the file; absent if the base has none of it.
std::optional<Body> delta_body(FileReader& file, const std::vector<Match>& matches, std::uint64_t offset, std::uint64_t length);

}  // namespace gabion::sync::remote
