#include "gateway/files/conflict_name.h"

#include <fmt/format.h>

#include "common/text.h"

namespace gabion::gateway::files {

std::string conflict_name(const objects::Entry& file) {
  constexpr std::size_t kExtensionBytesMax = 16;
  const std::string& name = file.state().name();
  const std::size_t dot = name.rfind('.');
  std::size_t stem = dot != 0 && dot != std::string::npos && name.size() - dot <= kExtensionBytesMax ? dot : name.size();
  const WallMicros written = file.version().modified_us();
  const std::string tail = fmt::format(" (conflict {} {}.{:06}){}", iso_date(written).substr(0, 10),
                                       amz_date(written).substr(9, 6), written % 1'000'000, name.substr(stem));
  stem = std::min(stem, objects::kNameBytesMax - tail.size());
  while (stem > 0 && (static_cast<unsigned char>(name[stem]) & 0xC0) == 0x80) --stem;
  return name.substr(0, stem) + tail;
}

}  // namespace gabion::gateway::files
