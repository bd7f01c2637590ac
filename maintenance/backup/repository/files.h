// Every file but a pack is stored twice, as NAME and NAME.copy, so that one lost or damaged file costs at most the objects of one
// pack, whose names are still known. This header reads and writes such files, and has small helpers for the whole component.
#pragma once

#include <string>
#include <string_view>

#include "maintenance/backup/repository/repository.h"

namespace gabion::repository {

inline constexpr std::string_view kCopySuffix = ".copy";
inline constexpr std::size_t kSmallFileMax = 4 * KiB;

std::string copy_name(std::string_view name);
std::string_view original_name(std::string_view name);

// The copy is written first. A copy alone may therefore be an interrupted write, while an original alone is damage.
task<Result<void>> put_twice(Target& target, std::string name, Bytes content);

// Checks what was read, and gives what it contains.
using Decode = std::function<task<Result<Bytes>>(Bytes)>;

// A range of a file that is stored twice.
struct Twin {
  Twin() = default;
  std::string name;
  std::uint64_t offset = 0;
  std::size_t length = 0;
  Decode decode;
};

// corrupt, with the file's name, if it is missing or does not decode.
task<Result<Bytes>> read_one(Target& target, Twin twin, bool copy);
// corrupt only if both are.
task<Result<Bytes>> read_either(Target& target, Twin twin);

std::string random_bytes(Rng& rng, std::size_t count);
Bytes to_bytes(std::string text);

}  // namespace gabion::repository
