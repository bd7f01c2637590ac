// The older kind of versioning: X-Versions-Location and X-History-Location name a container that receives replaced objects as
// "LENGTH NAME/TIMESTAMP". The caller needs no rights there: each step acts as the account's owner, and is audited by itself.
// An archived object still counts for the quota of the user who wrote it.
// All functions work on Call::bucket, which must have an archive, and to which the caller has been admitted.
// Source: https://docs.openstack.org/swift/latest/overview_object_versioning.html
#pragma once

#include <string>

#include "gateway/swift/request.h"

namespace gabion::gateway::swift {

bool has_archive(const objects::Call& call);
// The change that follows must have these conditions: otherwise it could replace a newer object that was never archived.
using Conditions = std::optional<metadata::Preconditions>;

// Copies the current object, if there is one, into the archive.
task<Outcome<>> archive_replaced(const Service& service, const objects::Call& call, const std::string& key,
                                 Conditions& conditions);
// Prepares a deletion. In history mode it archives the object and a delete marker. In stack mode it moves the newest archived
// version back and returns true: then nothing is left to delete.
task<Outcome<bool>> archive_deletion(const Service& service, const objects::Call& call, const std::string& key,
                                     Conditions& conditions);

// A source for copying an object with its link, if it is a symlink or a large object.
objects::Source stored_source(objects::BucketRef bucket, objects::ObjectRef object);

}  // namespace gabion::gateway::swift
