// Creates the buckets of s3.default_buckets and of a new drive's folders, before the node opens its ports.
#pragma once

#include "gateway/iam/directory.h"
#include "gateway/s3/service.h"
#include "server/config/config.h"

namespace gabion::serve {

// A bucket that exists keeps its policy. Failures are only logged, so that a full store still starts.
task<void> create_default_buckets(const Config& config, const gateway::iam::Directory& directory,
                                  const gateway::s3::Options& options, const gateway::objects::Layer& layer);

}  // namespace gabion::serve
