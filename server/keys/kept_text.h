// Small texts that are kept on several drives, mode 0600, so that losing drives does not lose them: a line, and its checksum on
// another, so that a damaged copy is not believed. One that has replaced another has its generation between them.
// They are stored as small_file.h says. Blocks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "common/crypto/node_key.h"
#include "common/disk/disk.h"
#include "common/result.h"

namespace gabion::serve {

// The newest sound copy. Nothing when no drive has one.
std::optional<std::string> read_kept(const std::vector<Disk*>& drives, const char* file, const NodeKey& key);
// Fails if a drive has the file and cannot read it, which explains why no copy was found.
Result<void> check_readable(const std::vector<Disk*>& drives, const char* file);
// Those that have no other text than the newest.
std::vector<Disk*> agreeing(std::vector<Disk*> drives, const char* file, const NodeKey& key);
// Gives a new drive the newest copy, if there is one, with its generation.
Result<void> copy_kept(const std::vector<Disk*>& drives, const char* file, const NodeKey& key, Disk& to);
// On each of the drives, in place of what it had there.
Result<void> keep_text(const std::vector<Disk*>& drives, const char* file, const NodeKey& key, const std::string& text);
// From each of them.
Result<void> forget_text(const std::vector<Disk*>& drives, const char* file);

}  // namespace gabion::serve
