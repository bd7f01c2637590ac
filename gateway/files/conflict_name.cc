#include "gateway/files/conflict_name.h"

#include <fmt/format.h>

#include "common/labelled_name.h"
#include "common/text.h"

namespace gabion::gateway::files {

std::string conflict_name(const objects::Entry& file) {
  const WallMicros written = file.version().modified_us();
  const std::string label =
      fmt::format("conflict {} {}.{:06}", iso_date(written).substr(0, 10), amz_date(written).substr(9, 6), written % 1'000'000);
  return labelled_name(file.state().name(), false, label);
}

}  // namespace gabion::gateway::files
