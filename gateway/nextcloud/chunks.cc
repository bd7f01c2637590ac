#include "gateway/nextcloud/chunks.h"

#include <fmt/format.h>

#include "common/text.h"
#include "gateway/objects/uploads.h"

namespace gabion::gateway::nextcloud {
namespace {

Failure too_many_chunks() { return webdav::bad_request("Chunks have numbers below 10000. Use larger chunks."); }

}  // namespace

Outcome<ChunkName> parse_chunk_name(std::string_view name) {
  const std::size_t dash = name.find('-');
  const auto number = parse_u64(name.substr(0, dash));
  if (!number || (dash != name.npos && !parse_u64(name.substr(dash + 1)))) {
    return webdav::bad_request("The name of a chunk is its number, or its first and last byte as FIRST-LAST.");
  }
  if (dash != name.npos) return ChunkName{0, *number};
  if (*number >= objects::kPartNumberMax) return too_many_chunks();
  return ChunkName{static_cast<std::uint32_t>(*number + 1), 0};
}

// Android ignores a name of more than six digits.
std::string chunk_name(const metadata::Part& part) { return fmt::format("{:05}", part.number() - 1); }

Outcome<std::uint32_t> part_at(Chunks chunks, std::uint64_t offset) {
  std::uint32_t part = 1;
  std::uint64_t reached = 0;
  for (const metadata::Part& chunk : chunks) {
    if (reached >= offset || chunk.number() != part) break;
    reached += chunk.size();
    ++part;
  }
  if (reached != offset) return webdav::bad_request("A chunk named FIRST-LAST must begin where the one before it ends.");
  if (part > objects::kPartNumberMax) return too_many_chunks();
  return part;
}

Outcome<std::optional<std::uint64_t>> parse_total_length(const std::string* header) {
  if (header == nullptr) return std::optional<std::uint64_t>();
  const std::optional<std::uint64_t> total = parse_u64(*header);
  if (!total) return webdav::bad_request("OC-Total-Length must be a number of bytes.");
  if (*total > objects::kObjectBytesMax) return Failure(s3::kEntityTooLarge, "A file has at most 5 TiB.");
  return total;
}

Outcome<std::uint64_t> joined_length(Chunks chunks, std::optional<std::uint64_t> stated) {
  if (chunks.empty() && !stated) return webdav::bad_request("The upload has no chunks.");
  std::uint32_t part = !chunks.empty() && chunks.front().number() == 1 ? 1 : 2;  // clients count from 0 or from 1
  std::uint64_t length = 0;
  for (const metadata::Part& chunk : chunks) {
    if (chunk.number() != part) return webdav::bad_request(fmt::format("Chunk {} of the upload is missing.", part - 1));
    length += chunk.size();
    ++part;
  }
  if (stated.value_or(length) == length) return length;
  return webdav::bad_request(fmt::format("The chunks have {} bytes, but OC-Total-Length is {}.", length, *stated));
}

}  // namespace gabion::gateway::nextcloud
