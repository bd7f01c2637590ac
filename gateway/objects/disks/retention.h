// A disk keeps its trash and history by an ordinary lifecycle rule. Pure.
#pragma once

#include <cstdint>

#include "gateway/objects/outcome.h"
#include "gateway/upkeep/lifecycle.pb.h"

namespace gabion::gateway::objects {

Outcome<> check_history_days(std::uint32_t days);
// The rules, in which every one that expires all noncurrent versions does so after `days`. One is added if there is none.
upkeep::Rules with_history_days(upkeep::Rules rules, std::uint32_t days);

}  // namespace gabion::gateway::objects
