// The container image sets GABION_DRIVES and GABION_ADMIN_LISTEN, so they override a configuration file although the operator has
// not set them. The file cannot win instead, because existing containers would then start without their data.
#pragma once

#include "server/config/config.h"

namespace gabion::serve {

// In the image, refuses to create a node on its drive if the file names others, or if a mounted file would not be read. For any
// other conflict, adds a warning to `config`, which was loaded from the other arguments. Also moves ACME's state to the first
// drive.
Result<void> check_image_variables(Config& config, const std::string& file, const Flags& flags,
                                   const std::vector<Preset>& presets);

}  // namespace gabion::serve
