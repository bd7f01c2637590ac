// Secrets for servers elsewhere are in files, as neither a configuration nor a command line keeps them.
#pragma once

#include <string>

#include "common/result.h"

namespace gabion::serve {

// The value of an Authorization header, which is the one line of the file; empty without a file. Blocks.
Result<std::string> read_authorization(const std::string& file);

}  // namespace gabion::serve
