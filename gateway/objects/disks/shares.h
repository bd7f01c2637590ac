// A shared folder or file is a disk of its own for its members. KnownBucket::share says where it is. Dialects and operations use
// the paths that the member sees; they become those of the whole disk in authorization, and here on the way to the metadata.
// See docs/design/disks.md. References must outlive the tasks.
#pragma once

#include <string>
#include <string_view>

#include "gateway/objects/rules/access.h"

namespace gabion::gateway::objects {

// --- Finding shares: shares.cc ---

// The disk's part of a name that could be a share's; empty for any other name.
std::string_view disk_of_share(std::string_view name);
// Fills `out` if the name is that of a live share of which the caller is a member.
task<Outcome<bool>> find_share(const Backend& backend, const Call& call, const BucketName& name, KnownBucket& out);
// nullptr if the node is deleted.
task<Result<std::shared_ptr<const SharePlace>>> locate_share(const Backend& backend, const Call& call,
                                                             const metadata::Bucket& disk, std::string name, std::string node);
// Updates KnownBucket::share, and returns whether it may have moved since the last time. Fails if it is deleted.
task<Result<bool>> relocate_share(const Backend& backend, const Call& call, const KnownBucket& bucket);
// The caller sees no version that was replaced or deleted up to this time. 0 in a whole disk.
WallMicros history_start(const Call& call, const KnownBucket& bucket);
// A bucket with the name of a share would get the files of a member who is removed.
task<Outcome<>> refuse_name_of_share(const Backend& backend, const Call& call, const BucketName& name);

// --- Reads by key and commands in a share: share_view.cc. Reads by node are confined by the metadata. ---

task<Result<metadata::Object>> read_in_share(const Backend& backend, const Call& call, const KnownBucket& bucket, std::string key,
                                             VersionId version, With with);
task<Result<metadata::ObjectPage>> list_in_share(const Backend& backend, const Call& call, const KnownBucket& bucket,
                                                 metadata::ListRequest request);
task<Result<metadata::VersionPage>> list_in_share(const Backend& backend, const Call& call,
                                                  metadata::ListVersionsRequest request);
// Only the caller's own uploads: an upload stays at its path, so others may have been begun in another folder.
task<Result<metadata::UploadPage>> list_in_share(const Backend& backend, const Call& call, metadata::ListUploadsRequest request);
// Gives the command the paths of the whole disk, on the condition that the share stays where it is.
Outcome<> confine_command(const KnownBucket& bucket, metadata::Command& command);
void confine_result(const SharePlace& share, metadata::CommandResult& result);

}  // namespace gabion::gateway::objects
