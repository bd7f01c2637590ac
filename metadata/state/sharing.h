// The links between the groups that hold the same contents (sharing.proto). Below kLevelLinks nothing is written.
// For the thread that applies commands; the read is thread-safe.
#pragma once

#include "metadata/every_group.h"
#include "metadata/sharing.pb.h"
#include "metadata/state/apply.h"
#include "metadata/state/reads.h"

namespace gabion::metadata {

namespace apply {

// `other` may hold everything that is here before the current command.
Result<void> link_all_contents(Transaction& tx, GroupId other);
// False, and nothing has changed: some of the contents are not live here.
Result<bool> link_borrowers(Transaction& tx, const Step& step, const LendManifest& command);
// Before the manifest is stored.
Result<void> link_lender(Transaction& tx, const AdoptedManifest& adopted);
// The command is a copy whose source has no link to this group.
bool is_unlinked_copy(const Transaction& tx, const Command& command);

// The time of the group's fence: see RefuseCopies.
Result<std::uint64_t> copies_refused_before(Transaction& tx);
// For a new GC entry. If its command is older than the fence, a collector may have left the contents to this group meanwhile, and
// the entry is made to count as younger than that collector's.
Result<void> order_after_fence(Transaction& tx, const Doomed& entry);
// Updates the links for an entry that is to leave the queue without being erased. False: it stays, and is judged again.
Result<bool> release_links(Transaction& tx, const FinishDoomed::Release& release);
// For contents that are neither live nor queued here any more.
Result<void> erase_links(Transaction& tx, ManifestId contents);

// The parent of a split keeps its traces, so the child's trimming first removes their clones. Until that has ended, the child
// makes no trace of its own. Call this after begin_trimming().
Result<void> begin_trimming_traces(Transaction& tx);
Result<bool> is_trimming_traces(Transaction& tx);

// A merge passes every row of the other group under keys::all_links(), and then that group's last index.
Result<void> absorb_links(Transaction& tx, std::string_view key, std::string_view value);
Result<void> note_merge(Transaction& tx, const Step& step, std::uint64_t other_index);

}  // namespace apply

namespace reads {

Result<SharingPage> sharing(const State& state, const SharingRequest& request);

}  // namespace reads
}  // namespace gabion::metadata
