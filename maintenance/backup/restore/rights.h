// Who may use what a restore creates. A backup has the rights of an earlier time, and none that was taken away since may come
// back. Nor may one that was added since, as an intruder may have added it. Buckets are those of snapshots, with the contents of
// their documents. Pure.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "gateway/iam/tenant_view.h"
#include "maintenance/backup/restore/job.pb.h"
#include "maintenance/backup/restore/snapshot.pb.h"

namespace gabion::backup::restore {

class SavedAccounts;

// The grants that two encoded ACLs of the same owner have in common. Empty is private.
std::string common_acl(std::string_view one, std::string_view other, std::string_view owner);
// What either of two encoded public access blocks forbids. Empty forbids nothing.
std::string both_blocks(std::string_view one, std::string_view other);

// Leaves `bucket` the grants that `later`, its own later state, has too, and the restrictions of both.
void keep_common_rights(metadata::Bucket& bucket, const metadata::Bucket& later);
// For the operator: one sentence for each thing that keep_common_rights() has taken from `earlier`.
std::vector<std::string> describe_lost_rights(const metadata::Bucket& earlier, const metadata::Bucket& kept,
                                              const SavedAccounts& accounts);
// Leaves `snapshot` those share links of the disks that `later` has too. Returns a sentence for each other one.
std::vector<std::string> keep_common_links(Snapshot& snapshot, const Snapshot& later, const std::set<std::uint64_t>& disks);
inline void keep_common_links(Snapshot& snapshot, const Snapshot& later, std::uint64_t disk) {
  keep_common_links(snapshot, later, std::set{disk});
}
// The same for the accounts and encryption keys. Where it can, it switches off and does not delete, so that the operator can undo
// what an intruder did. Returns a sentence for each change. In account_rights.cc.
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
