// Secrets for servers elsewhere are in files, as neither a configuration nor a command line keeps them.
#pragma once

#include <string>

#include "common/result.h"

namespace gabion::serve {

// The value of an Authorization header, which is all of the file but for the end of its line; empty without a file. Blocks.
Result<std::string> read_authorization(const std::string& file);

}  // namespace gabion::serve
