// What the tables of a ring must survive. The builder meets these goals before it spreads evenly, and before it weighs, as far
// as the drives allow. In this order:
//   1. No domain of the rule's level holds more shards of a block than the code's parity; else no smaller domain or node does.
//   2. Each code survives what it survived before.
//   3. Each code survives the wanted number of devices. A ring stores no devices, so only its tables reflect them.
// Pure.
#pragma once

#include <map>
#include <span>
#include <vector>

#include "ring/tolerance.h"

namespace gabion::ring {

// Drives of one node with the same number fail together. Any other drive is a device of its own.
using Devices = std::map<DriveId, std::size_t>;

struct Goal {
  Spread spread;
  Tolerance kept = {};
  int devices = 0;
};

struct Goals {
  Height rule = kNodeHeight;
  std::vector<Goal> codes = {};
  Devices devices = {};
};

// As build(), with the goals for that width.
Result<Ring> build(const Ring& previous, std::vector<Drive> drives, unsigned width, unsigned partition_bits, const Goals& goals);
// The same with a table for each of `widths`, which is not empty.
Result<Ring> build_tables(const Ring& previous, const std::vector<Drive>& drives, const Widths& widths, unsigned partition_bits,
                          const Goals& goals);

// What a table for one code would give at least. It costs far less than a build.
struct Forecast {
  Tolerance tolerance;  // not readable: there are too few drives
  double capacity = 0;  // objects that fit until the first drive is full, in the unit of the weights
};
Forecast forecast(std::span<const Drive> drives, Height rule, const Goal& goal);

// How many devices blocks survive on a ring, and would survive at least on a table that is built for that.
int devices_survived(const Ring& ring, const Devices& devices, Spread spread);
int devices_forecast(std::vector<Drive> drives, const Devices& devices, Spread spread);

// What blocks would survive on the drives of `ring` after a rebalance that gives their width a table.
Tolerance achievable(const Ring& ring, Spread spread, Height rule);

}  // namespace gabion::ring
