// Whole reads and writes, and the errors of system calls as sentences for the user.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "client/sync/platform/handle.h"
#include "common/bytes.h"
#include "common/result.h"

namespace gabion::sync {

// `action` completes "Cannot ...", such as "read the file". What another program's change can cause is Errc::conflict.
Error file_error(int error_number, std::string_view action);
Error changed_meanwhile();

// Errc::conflict if the file ends first.
Result<> read_exactly(int file, std::uint64_t offset, MutableBytes out);
Result<> write_exactly(int file, std::uint64_t offset, ByteView bytes);

// The contents of a regular file in `folder`; `title` names it in errors. Errc::not_found only if it does not exist.
Result<std::string> read_small_file(int folder, const char* name, std::size_t bytes_max, std::string_view title);
// Creates or overwrites a file in `folder`, without syncing it.
Result<FileHandle> write_small_file(int folder, const char* name, std::string_view text);

}  // namespace gabion::sync
