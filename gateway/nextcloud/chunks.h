// The chunks of an upload are the parts of a multipart upload. The chunk named N is part N + 1, and an empty part stands for a
// deleted chunk. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "gateway/nextcloud/address.h"
#include "metadata/records.pb.h"

namespace gabion::gateway::nextcloud {

// In the order of their numbers, without empty ones.
using Chunks = std::span<const metadata::Part>;

struct ChunkName {
  std::uint32_t part = 0;    // 0: the name has the form FIRST-LAST, and only tells the offset
  std::uint64_t offset = 0;  // in the file
};

Outcome<ChunkName> parse_chunk_name(std::string_view name);
std::string chunk_name(const metadata::Part& part);
// The part that begins at this offset. Fails unless all bytes before it have arrived.
Outcome<std::uint32_t> part_at(Chunks chunks, std::uint64_t offset);
// From the header OC-Total-Length, which may be nullptr.
Outcome<std::optional<std::uint64_t>> parse_total_length(const std::string* header);
// The size of the file. Fails if a chunk is missing, or if the size is not `stated`.
Outcome<std::uint64_t> joined_length(Chunks chunks, std::optional<std::uint64_t> stated);

}  // namespace gabion::gateway::nextcloud
