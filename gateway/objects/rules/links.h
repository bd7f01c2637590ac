// Opens objects for reading, and resolves symlinks and large objects on the way. Every target and segment is authorized as if the
// caller had asked for it. References must outlive the tasks.
#pragma once

#include "gateway/objects/rules/access.h"

namespace gabion::gateway::objects {

// `found` is an authorized version of `bucket`, read With::manifest if the options ask for content.
task<Outcome<OpenObject>> open_found(const Backend& backend, const Call& call, const KnownBucket& bucket, metadata::Object found,
                                     const ReadOptions& options);
// The same for `object.stored`, whose link is not resolved.
Outcome<> open_in_place(const Backend& backend, const KnownBucket& bucket, const ReadOptions& options, OpenObject& object);
// Looks up and authorizes an object in any bucket. `bucket`, if given, receives the source's, also if the object is missing.
task<Outcome<OpenObject>> open_source(const Backend& backend, const Call& call, const Source& source,
                                      KnownBucket* bucket = nullptr);
// A range of the content. `object` must outlive the reader.
task<Outcome<std::unique_ptr<Reader>>> open_content(const Backend& backend, const Call& call, const OpenObject& object,
                                                    ByteRange range);

// Others read a link with their own rights, so the caller may store one in Call::bucket only if it may read the target itself.
// The segments of a static large object are authorized when its list is checked.
task<Outcome<>> authorize_link(const Backend& backend, const Call& call, const metadata::ObjectLink& link);

// Callers know a link by the ETag of its content, but the metadata compares that of the link's own bytes. Returns conditions that
// mean the same to the metadata, as long as the key's current version stays. A condition on the date is decided here.
task<Outcome<metadata::Preconditions>> stored_conditions(const Backend& backend, const Call& call, std::string_view key,
                                                         metadata::Preconditions conditions);

bool is_expired(const Backend& backend, const metadata::Version& version);

}  // namespace gabion::gateway::objects
