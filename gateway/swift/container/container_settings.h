// The settings of a container, as request headers change them and response headers show them. A storage policy is a storage
// class.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/swift/request.h"
#include "gateway/swift/user_metadata.h"

namespace gabion::gateway::swift {

// What a PUT or POST asks for. Absent members stay as they are, and empty text removes a setting.
struct ContainerChanges {
  ContainerChanges() = default;
  bool changes_document() const;

  MetadataChanges metadata;
  MetadataChanges secrets;  // TempURL keys
  std::optional<std::string> read_acl, write_acl;
  std::optional<std::string> quota_bytes, quota_objects;
  std::optional<std::string> archive;
  bool archive_history = false;
  std::optional<bool> versions_enabled;
};

Outcome<ContainerChanges> read_container_changes(const http::RequestHead& head);
// Applies them to Request::bucket. As in Swift, ACLs and TempURL keys are left out if the caller lacks s3:PutBucketAcl.
// They are refused if they would grant more than the caller has.
task<Outcome<>> change_container(const Service& service, Request& request, ContainerChanges changes);
// Shows Request::bucket's ACLs only to callers that may set them, and no TempURL key that has more rights than the caller.
task<Outcome<>> set_container_headers(const Service& service, Request& request);
// Without authorization.
task<Outcome<Pairs>> open_container_secrets(const Service& service, const objects::Call& call,
                                            const objects::KnownBucket& bucket);

// `settings` may be nullptr in these two.
WallMicros container_modified(const metadata::Bucket& bucket, const objects::Container* settings);
std::string storage_policy_of(const Service& service, const metadata::Bucket& bucket, const objects::Container* settings);
// STANDARD comes first.
std::vector<std::string_view> storage_policies(const Service& service);

}  // namespace gabion::gateway::swift
