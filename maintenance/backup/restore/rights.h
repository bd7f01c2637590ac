// Who may use a bucket that a restore creates. A backup has the rights of an earlier time, and none that was taken away since may
// come back. Buckets are those of snapshots, with the contents of their documents. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "gateway/iam/tenant_view.h"
#include "maintenance/backup/restore/job.pb.h"
#include "maintenance/backup/restore/snapshot.pb.h"

namespace gabion::backup::restore {

// The grants that two encoded ACLs of the same owner have in common. Empty is private.
std::string common_acl(std::string_view one, std::string_view other, std::string_view owner);

// Leaves `bucket` the grants that `later`, its own later state, has too, and the restrictions of both.
void keep_common_rights(metadata::Bucket& bucket, const metadata::Bucket& later);
// Leaves `snapshot` those share links of a disk that `later` has too, with their later counts.
void keep_common_links(Snapshot& snapshot, const Snapshot& later, std::uint64_t disk);
// Switches off the users, keys and passwords of one tenant that `later` lacks or has changed.
// Returns notes for the operator.
std::vector<std::string> keep_common_credentials(Snapshot& snapshot, const Snapshot& later);

// Makes `bucket` the model of a copy `name`. IAM policies that name the original miss a copy, and its files may have had other
// paths. So it grants nothing, and its policy denies everybody but the tenant's root and the members that it is given later.
void close_as_copy(metadata::Bucket& bucket, std::string_view name);
// Makes a user a reader of such a copy of a disk. The copy loses its title, so that the user can tell it from the original.
void add_reader(metadata::Bucket& copy, const std::string& user_id);

// For the operator: who can use the job's target, and how to change that. `saved` needs no documents.
std::string access_note(const Job& job, const metadata::Bucket& saved);
// What grants access to `bucket`, as a list. `tenant` has the names of members, and may be nullptr.
std::string describe_grants(const metadata::Bucket& bucket, const Snapshot& snapshot, const gateway::iam::TenantView* tenant);

}  // namespace gabion::backup::restore
