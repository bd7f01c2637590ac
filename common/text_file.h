// Files that people write: secrets, keys, settings and policies, as any editor saves them. The functions that take a path block,
// also read pipes such as /dev/stdin, and name the file and the real cause in their errors.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "common/result.h"

namespace gabion {

// UTF-8 with "\n" at the ends of lines, from UTF-8 or UTF-16 with or without a byte order mark and with any line ends. Bytes of
// other encodings stay as they are.
Result<std::string> decode_text(std::string_view bytes);
// The one line of a decoded text, without the white space around it. An empty text, a second line, a control character and
// invalid UTF-8 are errors, whose messages continue a sentence: "is empty".
Result<std::string> secret_of(std::string_view text);

// too_large for a file of more than `limit` bytes.
Result<std::string> read_text_file(const std::string& path, std::size_t limit);
// A secret, token or passphrase. The file has at most 64 KiB.
Result<std::string> read_secret_file(const std::string& path);

}  // namespace gabion
