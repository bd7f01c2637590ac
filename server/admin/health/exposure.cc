#include "server/admin/health/exposure.h"

#include <fmt/format.h>

#include <algorithm>

#include "common/bytes.h"

namespace gabion::serve {

std::string exposure_text(const ClusterView& view) {
  using Exposure = metadata::cluster::DriveExposure;
  const NodeView* worst = nullptr;
  std::uint64_t plaintext = 0;
  for (const NodeView& node : view.nodes) {
    if (!node.exposure) continue;
    plaintext += node.exposure->plaintext_bytes();
    if (worst == nullptr || node.exposure->cause() < worst->exposure.value_or(Exposure()).cause()) worst = &node;
  }
  if (worst == nullptr) return {};
  const Exposure exposure = worst->exposure.value_or(Exposure());
  const std::string drive = view.nodes.size() < 2 ? "a stolen drive" : "a stolen drive of " + to_string(worst->id);
  const char* const what = exposure.has_master_key() ? "names and keys" : "names";
  switch (exposure.cause()) {
    case Exposure::NOT_ENCRYPTED:
      return fmt::format("{} reveals {} until the upgrade is finished and all drives work", drive, what);
    case Exposure::CONVERTING:
      return fmt::format("{} reveals {} until {} MiB more are encrypted", drive, what,
                         std::max<std::uint64_t>(plaintext / MiB, 1));
    case Exposure::ONE_VOLUME: return drive + " reveals names and keys: no other device can keep its key";
    case Exposure::CODE_NOT_SAVED: return drive + " reveals names and keys until you save the code of: gabion recovery-code";
    case Exposure::SHARED_DEVICE: return drive + " reveals names and keys: one device has all that opens it";
    case Exposure::FREE_BLOCKS:
      return drive + " reveals only what was there before the upgrade, until its free blocks are trimmed or reused";
    default: return "a stolen drive reveals nothing";
  }
}

}  // namespace gabion::serve
