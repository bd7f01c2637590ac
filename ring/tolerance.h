// How many failures blocks survive on a set of drives. Domains::survived() is the one place that decides it: placement, the
// automatic code, plans and health all go by its result. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <vector>

#include "ring/ring.h"

namespace gabion::ring {

// The size of a failure: a drive, a node, and from kDomainHeight on the levels of cluster.domain, narrowest first.
using Height = unsigned;
inline constexpr Height kDriveHeight = 0, kNodeHeight = 1, kDomainHeight = 2, kHeightsMax = 9;

// Any `nodes` nodes may fail, or any `drives` drives, or so many domains of one level. -1: too few shards are left already.
struct Tolerance {
  static Tolerance unlimited();

  int& at(Height height) {
    return height == kDriveHeight ? drives : height == kNodeHeight ? nodes : domains[height - kDomainHeight];
  }
  int at(Height height) const { return Tolerance(*this).at(height); }
  bool readable() const { return drives >= 0; }
  bool meets(Height rule) const { return at(rule) > 0; }
  // It survives whatever `other` does.
  bool covers(const Tolerance& other) const;
  // A change from `other` to this is worth moving data: it reaches the rule, or else gains nodes or drives and loses nothing.
  bool improves_on(const Tolerance& other, Height rule) const;
  friend bool operator==(const Tolerance&, const Tolerance&) = default;

  int nodes = 0;
  int drives = 0;
  std::array<int, kHeightsMax - kDomainHeight> domains = {};  // 0 for the levels that the cluster does not have
};

// What both survive.
Tolerance weakest(Tolerance a, const Tolerance& b);

// A block has `shards` shards on the first drives of its row. Any `needed` of them suffice to read it.
struct Spread {
  unsigned needed = 1;
  unsigned shards = 1;
  unsigned width = shards;  // the k+m that selects the row. It is more than `shards` for a block that is stored as copies
  unsigned parity() const { return shards - needed; }
};

// The failure domains of a list of drives. A holder is an index into that list, once for each shard or vote on the drive.
// Indexes beyond the list stand for drives of one further node, in domains of its own.
class Domains {
 public:
  using Holders = std::span<const DriveIndex>;
  // Lower is better: the levels whose loss a block would no longer survive, then its shards on the same drive, node, rack, ...
  using Crowding = std::array<unsigned, kHeightsMax + 1>;

  Domains() = default;
  explicit Domains(std::span<const Drive> drives);

  // A number for the drive's domain of that height.
  std::size_t of(std::size_t drive, Height height) const;
  Tolerance survived(Holders holders, unsigned needed) const;
  // Of one more shard on `drive`, for a block that survives `at_home` when all its shards are where they belong.
  Crowding crowding(Holders holders, std::size_t drive, unsigned parity, const Tolerance& at_home) const;

 private:
  Height heights_ = kDomainHeight;
  std::vector<std::array<DriveIndex, kHeightsMax>> numbers_;  // by drive
};

// A ring and its failed drives. The ring must outlive it.
class FailureModel {
 public:
  // `down` is indexed like Ring::drives(); empty: all drives are up.
  explicit FailureModel(const Ring& ring, std::vector<bool> down = {});

  // Bit i of `missing` is set when shard i is not on its drive.
  Tolerance of_partition(std::uint32_t partition, Spread spread, std::uint64_t missing = 0) const;
  Tolerance of_all_partitions(Spread spread) const;

 private:
  const Ring& ring_;
  std::vector<bool> down_;
  Domains domains_;
};

}  // namespace gabion::ring
