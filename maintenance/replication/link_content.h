// The content of a Swift symlink or large object, which is replicated as an ordinary object.
//
// It is read with the rights of the tenant's root, so a link must not lead further than its writer could read. The segments of a
// static large object were checked when it was written. A symlink is followed only within its bucket, and a dynamic large object
// also into BUCKET_segments and BUCKET+segments.
#pragma once

#include "maintenance/replication/source.h"

namespace gabion::gateway::objects {
class Layer;
}

namespace gabion::replication {

// As Source::open(). `layer` outlives the content; `bucket` and `item` outlive the task.
task<Result<std::unique_ptr<Content>>> open_link(const gateway::objects::Layer& layer, const metadata::Bucket& bucket,
                                                 const Item& item);

}  // namespace gabion::replication
