// What a restore of accounts does not bring back. A snapshot names it, so that the restore can tell the operator. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "maintenance/backup/backup.pb.h"
#include "maintenance/backup/restore/snapshot.pb.h"

namespace gabion::backup::restore {

// For any record of group 0. Notes edge caches, imports and repositories.
void note_service(std::string_view key, const std::string& value, Snapshot& out);
// For a record of the accounts, before these secrets are dropped from it.
void note_one_time_secrets(const metadata::Record& record, Snapshot& out);

// The part of a definition that receipts need.
Definition for_receipts(const Definition& definition);

// One sentence for each item. `then` is restored, and `newest` is the repository's last snapshot.
std::vector<std::string> describe_omissions(const Snapshot& then, const Snapshot& newest);
// The same for the folders of the cluster's remote classes.
std::vector<std::string> describe_tier_folders(const Snapshot& newest);

}  // namespace gabion::backup::restore
