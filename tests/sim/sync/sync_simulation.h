// The sync engine with one to three clients and a user of the web application, under random changes, faults and accidents.
// docs/design/sync.md lists the invariants.
#pragma once

#include <cstdint>
#include <string>

namespace gabion::sync::sim {

// The invariant that the run broke; empty if none. With `trace`, prints everything that happens.
std::string simulate(std::uint64_t seed, bool trace = false);

}  // namespace gabion::sync::sim
