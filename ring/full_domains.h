// Finds the full domains that keep new blocks from meeting the rule. Writers and health both go by it. Pure.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "ring/tolerance.h"

namespace gabion::ring {

enum class DriveSpace { free, full, down };

// The names of the domains of that height whose working drives are all full, if the other domains are too few for a block to
// survive the loss of one: "zone-a/rack-7", or "n3" for a node. None while a whole domain is down, as no block meets the rule
// then anyway. `spaces` is indexed like Ring::drives().
std::vector<std::string> full_domains(const Ring& ring, Height rule, Spread spread, std::span<const DriveSpace> spaces);

}  // namespace gabion::ring
