// Makes repair intents durable in every group that has their manifests.
#pragma once

#include <functional>

#include "metadata/metadata.h"

namespace gabion::gateway::data {

// `context` is called for each request.
task<Result<void>> record_repairs(metadata::Metadata& metadata, std::function<Context()> context, metadata::AddRepairs repairs);

}  // namespace gabion::gateway::data
