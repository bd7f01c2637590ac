// Stores and reads the manifests of static large objects. The object layer joins their segments.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/swift/object/manifest.h"
#include "gateway/swift/request.h"

namespace gabion::gateway::swift {

// An object that S3 has assembled from parts. Swift shows it as a static large object without segments.
bool is_multipart(const metadata::Version& version);

// Checks each segment of the manifest, stores it as the request's object, and responds.
task<Outcome<>> store_manifest(const Service& service, Request& request, std::string_view manifest,
                               objects::WriteOptions& options);
// Of an object that was opened with its content and without joining its segments. Empty unless it is a static large object.
task<Outcome<std::vector<objects::Segment>>> read_segments(const Service& service, const objects::Call& call,
                                                           const objects::OpenObject& object);
task<Outcome<std::string>> read_to_end(objects::Reader& reader);

}  // namespace gabion::gateway::swift
