// Where the chunks of an upload wait: in a multipart upload that has a label for the device and the app's id. So they count
// toward quotas, are shown and expire as any unfinished upload does. The first two arguments of the request are the user and the
// id. References must outlive the tasks.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "gateway/nextcloud/routes.h"
#include "gateway/nextcloud/user_tree.h"

namespace gabion::gateway::nextcloud {

inline constexpr s3::ErrorCode kNoChunkedUpload{"NoSuchUpload", 404, "The upload does not exist. Start it again."};

struct StagedUpload {
  StagedUpload() = default;

  objects::UploadRef ref() const { return {upload.key(), upload.id()}; }
  // Whether it was begun for this file, or for none.
  bool suits(const Place& destination) const;

  DiskPtr disk;
  metadata::Upload upload;
};

// Searches the disks that the caller can write, and first that of the destination. The request need not be open.
task<Outcome<std::optional<StagedUpload>>> find_staged(const Service& service, const Request& request,
                                                       const std::optional<Place>& destination);
// Opens the request in the disk that gets the chunks. QuotaExceeded unless `expected_bytes` fit there.
task<Outcome<>> begin_staged(const Service& service, Request& request, const std::optional<Place>& destination,
                             std::uint64_t expected_bytes);
// As a step of its own.
task<Outcome<>> discard_staged(const Service& service, const Request& request, const StagedUpload& staged);
// See Chunks. `call` is open in the upload's disk.
task<Outcome<std::vector<metadata::Part>>> read_chunks(const Service& service, const objects::Call& call,
                                                       const StagedUpload& staged);

}  // namespace gabion::gateway::nextcloud
