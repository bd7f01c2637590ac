// The sync engine with one to three clients and a user of the web application, under random changes, faults and accidents.
// docs/design/sync.md lists the invariants.
#pragma once

#include <cstdint>
#include <string>

namespace gabion::sync::sim {

// In a mixed run, the first and the third client have the rules of Windows, and users choose names that differ in case.
enum class Systems { only_linux, mixed };

// The invariant that the run broke; empty if none. With `trace`, prints everything that happens.
std::string simulate(std::uint64_t seed, bool trace = false, Systems systems = Systems::only_linux);

}  // namespace gabion::sync::sim
