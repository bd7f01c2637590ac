// Finds the full domains that keep new blocks from meeting the rule. Writers and health both go by it. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "ring/tolerance.h"

namespace gabion::ring {

enum class DriveSpace { free, full, down };

// The names of the domains of that height whose drives are all full, if the other domains are too few for a block to survive the
// loss of one: "zone-a/rack-7", or "n3" for a node. A drive that is down may have room, and while a whole domain is down, no
// block meets the rule anyway, so neither makes a domain count. `spaces` is indexed like Ring::drives().
std::vector<std::string> full_domains(const Ring& ring, Height rule, Spread spread, std::span<const DriveSpace> spaces);

}  // namespace gabion::ring
