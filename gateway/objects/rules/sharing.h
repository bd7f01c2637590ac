// What the copies of objects and of parts have in common. References must outlive the tasks.
#pragma once

#include "gateway/objects/rules/encrypted_data.h"

namespace gabion::gateway::objects {

// How often a copy starts again because its source was replaced between reading and committing.
inline constexpr int kCopyAttempts = 4;

using WrappedKeys = google::protobuf::RepeatedPtrField<metadata::WrappedAnew>;

// InvalidRequest above the limit of one upload.
Outcome<> check_copied_size(const Call& call, std::uint64_t size);
// Whether the copy may refer to the source's blocks instead of writing them again.
bool can_share(const Call& call, const OpenObject& source, const Destination& to);
// Whether a copy that shares these bytes would be as safe as new data. During an outage it may have to be written instead.
task<bool> is_source_safe(const Backend& backend, const Call& call, const OpenObject& source, ByteRange range);
// For the command of a copy that shares these bytes of the source: without them it would be lost with the source bucket's key.
task<Outcome<WrappedKeys>> keys_for_copy(const Backend& backend, const Call& call, const OpenObject& source, ByteRange range);
// Before the commit of a copy that took long: whether the caller may still read the source and write the key.
task<Outcome<>> confirm_copy(const Backend& backend, const Call& call, const Source& source, const std::string& key);
// For the access logs, once the copy is made.
void note_copy(const Call& call, KnownBucket from, const Source& source, std::uint64_t size);

}  // namespace gabion::gateway::objects
