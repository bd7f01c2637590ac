// The small files at the top of a drive that hold secrets or names. Once the node has its key, they are encrypted and doubled
// (doubled_file.h). Those named `master.key.*` lead to that key and hold no secret, so they are only doubled. Functions block.
#pragma once

#include <string>
#include <string_view>

#include "common/crypto/node_key.h"
#include "common/disk/disk.h"

namespace gabion::serve {

// A file from before the key comes as it is, and so does one whose halves are both damaged: the content needs its own checksum.
Result<std::string> read_small_file(Disk& disk, const std::string& name, const NodeKey& key, std::size_t limit);
// Durable and atomic.
Result<void> write_small_file(Disk& disk, const std::string& name, const NodeKey& key, std::string_view content);
// Whether the file is from before the key, or has a damaged half.
bool needs_rewriting(Disk& disk, const std::string& name, const NodeKey& key);

}  // namespace gabion::serve
