// A small file that holds its content twice, in different sectors, so that one bad sector loses nothing. Each half is the
// content, zeros up to a multiple of 4,096 bytes, and a last line with the length and the checksum. Functions block.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/disk/disk.h"

namespace gabion::serve {

std::string encode_half(std::string_view content);
// Nothing if it is damaged, or no half.
std::optional<std::string> decode_half(std::string_view half);

// The contents of the halves that are sound: none for a file of another format. Fails if no half can be read.
Result<std::vector<std::string>> read_halves(Disk& disk, const std::string& path);
// Overwrites the file in place where it can, so that no free block keeps the earlier content. After a power cut, one half has the
// earlier or the new content.
Result<void> overwrite_halves(Disk& disk, const std::string& path, std::string_view content);

// Runs `unlink`, which replaces or removes the file, and then overwrites the blocks that it had with zeros.
Result<void> erase_after(Disk& disk, const std::string& path, const std::function<Result<void>()>& unlink);

}  // namespace gabion::serve
