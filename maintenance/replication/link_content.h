// The content of a Swift symlink or large object, which is replicated as an ordinary object.
//
// It is read with the present rights of the link's creator. The rules must select whatever it reads in the link's own bucket.
// Only segments may be in another one: any of the tenant for a static large object, and BUCKET_segments or BUCKET+segments for a
// dynamic one.
#pragma once

#include "maintenance/replication/bucket_source.h"

namespace gabion::replication {

// As Source::open(). `cluster`, `route` and `bucket` outlive the content; `item` outlives the task.
task<Result<std::unique_ptr<Content>>> open_link(const Cluster& cluster, const Route& route, const metadata::Bucket& bucket,
                                                 const Item& item);

}  // namespace gabion::replication
