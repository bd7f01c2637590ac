// What a new version gets from WriteOptions and from the defaults of Call::bucket. References must outlive the tasks.
#pragma once

#include "gateway/objects/rules/backend.h"

namespace gabion::gateway::objects {

// The checks of every write: a valid key, and s3:PutObject under the call's WritingFacts.
task<Outcome<>> require_write(const Backend& backend, const Call& call, const std::string& key);
// The same again before the commit of content that may have taken long to arrive, if the rights have changed meanwhile.
task<Outcome<>> confirm_write(const Backend& backend, const Call& call, const std::string& key);

Outcome<> check_new_key(std::string_view key);

// The class that the caller names, or the container's, or the tenant's; empty for STANDARD. InvalidStorageClass for a named one
// that the cluster does not have.
Outcome<std::string> choose_storage_class(const Backend& backend, const Call& call, const std::optional<std::string>& named);

// Gives an empty version the attributes that callers may set, and the lock, owner, ACL and writer, as far as the caller may set
// them. The tags are copied, and not authorized here.
Outcome<> fill_new_version(const Backend& backend, const Call& call, std::string_view key, const metadata::Version& attributes,
                           const WriteOptions& options, metadata::Version& out);
// Makes the caller the creator of the link of a version with these headers, and removes an earlier record: see creator.h.
void set_link_creator(const Call& call, bool has_link, TagSet& headers);
Outcome<> authorize_tags(const Backend& backend, const Call& call, std::string_view key, const TagSet& tags);

// Gives a version without a retention the bucket's default one. Only for buckets with object lock. Fails for a link
// that would be locked.
task<Outcome<>> retain_by_default(const Backend& backend, const Call& call, metadata::Version& version);

// Spares a client an upload that cannot succeed: PreconditionFailed or NoSuchKey. The metadata decides again at the commit.
task<Outcome<>> check_conditions_early(const Backend& backend, const Call& call, const std::string& key,
                                       const metadata::Preconditions& conditions);

// The user whose quota counts what the call writes: see Version.writer.
std::string writer_of(const Call& call);
// Whether the caller asks to bypass governance, and may for this key.
bool bypasses_governance(const Backend& backend, const Call& call, bool asked, std::string_view key);
// AccessDenied unless the root of the bucket's tenant sends the unused current code of a device, as "SERIAL CODE".
task<Outcome<>> check_second_factor(const Backend& backend, const Call& call, std::string_view proof);

}  // namespace gabion::gateway::objects
