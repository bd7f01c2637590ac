// One operation of a batch, as POST /operations has it. Parsing is pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "gateway/disk/placing.h"

namespace gabion::gateway::disk {

inline constexpr std::size_t kOperationsMax = 1000;
inline constexpr std::size_t kBatchBytesMax = 16 * MiB;
inline constexpr std::size_t kSmallFileBytesMax = 1 * MiB;

struct Operation {
  enum class Kind { mkdir, put, move, remove, restore, revert, copy, keep };

  Operation() = default;

  Kind kind = Kind::mkdir;
  std::string token;
  Place place;  // of a restore, its path
  std::string node;
  std::optional<std::uint64_t> if_revision;
  objects::WriteOptions write;          // put
  std::string data;                     // put
  std::size_t attached_bytes = 0;       // put
  metadata::Preconditions replaced;     // move
  bool recursive = false;               // remove
  std::optional<std::string> deletion;  // remove and restore
  std::optional<std::string> seen;      // remove: a cursor
  std::uint64_t revision = 0;           // revert
  std::string disk;                     // copy: of the source; empty: the same
};

// Fails as a whole, naming the first operation that is malformed. `attached` has the bytes of each put with a "length".
Outcome<std::vector<Operation>> parse_operations(const OpaqueIds& ids, const json::object& body, std::string_view attached);

}  // namespace gabion::gateway::disk
