// Writes files that hold secrets, without ever replacing what is in them. Blocks.
#pragma once

#include <sys/types.h>

#include <filesystem>
#include <optional>
#include <string_view>

#include "common/result.h"

namespace gabion::admin {

struct FileOwner {
  uid_t user = 0;
  gid_t group = 0;
};

// With mode 0600, and synced with its folder. It fails if the path exists. With an owner, it also creates the folder if
// necessary.
Result<void> create_secret_file(const std::filesystem::path& path, std::string_view text, std::optional<FileOwner> owner = {});
// The same for a file that may exist, which then keeps its mode.
Result<void> append_to_secret_file(const std::filesystem::path& path, std::string_view text);

}  // namespace gabion::admin
