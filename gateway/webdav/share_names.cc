#include "gateway/webdav/share_names.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/text.h"
#include "common/typed.h"
#include "gateway/iam/directory.h"
#include "gateway/iam/people.h"
#include "gateway/objects/inner_call.h"

namespace gabion::gateway::webdav {
namespace {

constexpr Duration kShareNamesAgeMax = std::chrono::seconds(10);
constexpr std::size_t kListedTitleBytesMax = 160, kListedOwnerBytesMax = 80;

std::string listed_share_name(const iam::TenantView* tenant, const objects::VisibleDisk& share) {
  return fmt::format("{} ({})", name_part(share.title, kListedTitleBytesMax), share_label(tenant, share));
}

std::string listed_disk_name(const objects::VisibleDisk& disk) {
  if (disk.title.empty() || equals_ignoring_case(disk.title, disk.name)) return disk.name;
  return fmt::format("{} ({})", name_part(disk.title, kListedTitleBytesMax), disk.name);
}

}  // namespace

std::string name_part(std::string_view text, std::size_t most) {
  text = strip(text);
  while (most != 0 && most < text.size() && (static_cast<unsigned char>(text[most]) & 0xc0) == 0x80) --most;
  std::string out(text.substr(0, most));
  constexpr std::string_view kReserved = R"(/\:*?"<>|)";
  std::ranges::replace_if(
      out, [&](char c) { return static_cast<unsigned char>(c) < ' ' || kReserved.find(c) != kReserved.npos; }, '_');
  return out.empty() ? "_" : out;
}

std::string share_label(const iam::TenantView* tenant, const objects::VisibleDisk& share) {
  const std::string& home_of = share.record.home_of();
  const auto owner = tenant != nullptr && !home_of.empty() ? iam::find_person(*tenant, home_of) : std::nullopt;
  const std::string_view from = owner ? owner->shown() : objects::name_in_tenant(share.record.name());
  return fmt::format("{}, {}", name_part(from, kListedOwnerBytesMax), share.name.substr(share.name.rfind('-') + 1));
}

std::vector<std::string> ShareNames::assign(const objects::Call& call, const std::vector<objects::VisibleDisk>& disks) {
  const iam::TenantPtr tenant = directory_.tenant(call.identity->tenant);
  std::vector<std::string> names;
  names.reserve(disks.size());
  const TimePoint now = layer_.clock().now();
  Recent recent{now + kShareNamesAgeMax, {}};
  for (const objects::VisibleDisk& disk : disks) {
    names.push_back(disk.share ? listed_share_name(tenant.get(), disk) : listed_disk_name(disk));
    if (names.back() == disk.name) continue;
    Location& share = recent.shares[to_lower(names.back())];
    share.disk = disk.name;
    share.listed_as = names.back();
  }
  const std::lock_guard lock(mutex_);
  std::erase_if(recent_, [now](const auto& each) { return each.second.until <= now; });
  recent_[call.access_key] = std::move(recent);
  return names;
}

bool ShareNames::resolve_recent(const objects::Call& call, Location& location) {
  const std::lock_guard lock(mutex_);
  const auto recent = recent_.find(call.access_key);
  if (recent == recent_.end() || recent->second.until <= layer_.clock().now()) return false;
  const auto found = recent->second.shares.find(location.disk);
  if (found == recent->second.shares.end()) return false;
  location.disk = found->second.disk;
  location.listed_as = found->second.listed_as;
  return true;
}

task<Outcome<Location>> ShareNames::resolve(const objects::Call& call, Location location) {
  if (!location.disk.ends_with(')') || resolve_recent(call, location)) co_return location;
  // In a call of its own: the request must be admitted under the limits of the disk that it opens.
  objects::InnerCall listing(layer_, call, objects::Step("ListDisks", "GET", {}));
  const auto disks = co_await layer_.disks.sign_in(listing);
  co_await listing.finish(disks ? Outcome<>() : Outcome<>(disks.error()));
  if (!disks) co_return disks.error();
  assign(call, *disks);
  resolve_recent(call, location);
  co_return location;
}

}  // namespace gabion::gateway::webdav
