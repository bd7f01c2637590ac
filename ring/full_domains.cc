#include "ring/full_domains.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <map>

namespace gabion::ring {
namespace {

std::string name_of_domain(const Drive& drive, Height height) {
  if (height == kDriveHeight || height > drive.domain.size()) return drive.id.to_hex();
  if (height == kNodeHeight) return drive.domain.back();
  return fmt::format("{}", fmt::join(std::span(drive.domain).first(drive.domain.size() + kNodeHeight - height), "/"));
}

}  // namespace

std::vector<std::string> full_domains(const Ring& ring, Height rule, Spread spread, std::span<const DriveSpace> spaces) {
  struct Domain {
    bool is_full = true, is_down = true;
  };
  std::map<std::string, Domain> domains;
  for (std::size_t drive = 0; drive < ring.drives().size(); ++drive) {
    if (ring.drives()[drive].weight <= 0) continue;
    Domain& domain = domains[name_of_domain(ring.drives()[drive], rule)];
    domain.is_full &= spaces[drive] != DriveSpace::free;
    domain.is_down &= spaces[drive] == DriveSpace::down;
  }
  std::vector<std::string> full;
  for (const auto& [name, domain] : domains) {
    if (domain.is_down) return {};
    if (domain.is_full) full.push_back(name);
  }
  if ((domains.size() - full.size()) * spread.parity() >= spread.shards) return {};
  return full;
}

}  // namespace gabion::ring
