// Runs numbered pieces of work, several at a time, on the caller's executor.
#pragma once

#include <functional>

#include "common/result.h"
#include "common/task.h"

namespace gabion {

// Runs `work` for 0 to count - 1, at most `width` at once. After an error, which it returns, no more is started.
task<Result<void>> for_each_index(std::size_t count, std::size_t width, std::function<task<Result<void>>(std::size_t)> work);

}  // namespace gabion
