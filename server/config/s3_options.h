// The settings of the S3 API. Pure.
#pragma once

#include "server/config/config.h"

namespace gabion::serve {

struct DefaultBucket {
  std::string name;
  bool downloads = false, uploads = false;  // without credentials
};

Result<std::vector<DefaultBucket>> default_buckets(const Config& config);
Result<void> check_s3(const Config& config);

}  // namespace gabion::serve
