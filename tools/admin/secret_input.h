// Secrets that the user gives to a command. Other users of the machine can see arguments, so they come in a file or at a prompt.
#pragma once

#include <string>
#include <string_view>

#include "common/result.h"
#include "tools/admin/session.h"

namespace gabion::admin {

// The text of a file, or for "-" one line of standard input, which a terminal asks for as `what` and does not show.
Result<std::string> read_hidden(Session& session, const std::string& file, std::string_view what);
// The same for a secret of one line: see secret_of() in common/text_file.h.
Result<std::string> read_secret_input(Session& session, const std::string& file, std::string_view what);

}  // namespace gabion::admin
