// Finds the shards of an object by asking the drives. It reads no data and verifies no checksum.
#pragma once

#include "gateway/data/placement.h"
#include "metadata/metadata.h"
#include "server/admin/buckets/inspection_documents.h"

namespace gabion::serve {

// One page of blocks, from byte `offset` of the object. Leaves ObjectLocation::version empty. References outlive the task.
task<Result<doc::ObjectLocation>> locate_object(metadata::Metadata& metadata, const gateway::data::Placement& placement,
                                                Context ctx, const metadata::Object& object, std::uint64_t offset);

}  // namespace gabion::serve
