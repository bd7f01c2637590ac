// `gabion-sync selftest`: the tests of platform/windows. They are part of the program, so that users can run them on a real
// Windows.
#pragma once

#include <functional>
#include <string>
#include "common/result.h"

namespace gabion::sync::selftest {

// Works in a new folder inside `directory`, and deletes that. Returns whether every check could be made and has passed.
Result<bool> run(const std::string& directory, const std::function<void(const std::string&)>& print);

}  // namespace gabion::sync::selftest
