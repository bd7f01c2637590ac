// What a result failed with, for tests that compare it with one code.
#pragma once

#include "common/result.h"

namespace gabion::test {

// `internal` for one that did not fail.
Errc code_of(const auto& result) { return result ? Errc::internal : result.error().code; }

}  // namespace gabion::test
