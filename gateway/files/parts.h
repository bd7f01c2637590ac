// Writes a large file in parts, so that it has the digest that every other writer of the same content computes.
#pragma once

#include <cstdint>
#include <functional>

#include "gateway/files/files.h"

namespace gabion::gateway::files {

// Stores one range of the file in the call of its step.
using PartWriter = std::function<task<Outcome<objects::StoredPart>>(const Call& step, const metadata::Upload& upload,
                                                                    objects::ByteRange range, const objects::PartOptions& part)>;

// `file.length` is set. The upload is aborted on failure. References must outlive the task.
task<Outcome<metadata::Version>> store_in_parts(const Layer& layer, const Call& call, const NewFile& file,
                                                const PartWriter& write);

Failure wrong_digest();

}  // namespace gabion::gateway::files
