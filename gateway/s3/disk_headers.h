// The x-gabion-* headers with which S3 requests name the nodes and revisions of a disk. A request for another bucket that has
// one is refused, as its condition would be ignored.
#pragma once

#include <optional>

#include "gateway/objects/uploads.h"
#include "gateway/s3/request.h"

namespace gabion::gateway::s3 {

// From x-gabion-node, x-gabion-mtime and x-gabion-mode.
S3Result<> read_disk_entry(const Request& request, metadata::Version& attributes);
// Adds x-gabion-if-revision and x-gabion-if-parent.
S3Result<> read_disk_conditions(const Request& request, std::optional<metadata::Preconditions>& conditions);
// These, and x-gabion-target.
S3Result<> read_disk_completion(const Request& request, objects::CompleteOptions& options);

// Do nothing for a version of another bucket.
void set_node_headers(const Request& request, const metadata::Version& version);
void set_file_headers(const Request& request, const metadata::Version& version);  // of GET and HEAD, besides those

}  // namespace gabion::gateway::s3
