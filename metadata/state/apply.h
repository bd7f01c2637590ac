// What applying each command does: deterministic functions of the state and the command. An error means that the store
// failed or is damaged, never that the command is refused: that is an Outcome. Internal to the state machine.
#pragma once

#include <algorithm>
#include <unordered_map>
#include <unordered_set>

#include "metadata/state/transaction.h"
#include "metadata/state/tree_rows.h"

namespace gabion::metadata::apply {

inline constexpr std::uint32_t kShardsMax = 40;  // of any profile

struct Step {
  std::uint64_t index = 0;  // in the log
  WallMicros time_us = 0;   // of the proposer
  WallMicros lock_time_us = 0;  // by which locks end: earlier while the leader does not believe that time
  ManifestId made = 0;      // the id of the manifest that it makes, if any
  const Origin* origin = &Origin::default_instance();
};

// --- Commands ---
Result<CommandResult> create_bucket(Transaction& tx, const Step& step, CreateBucket& command);
Result<CommandResult> delete_bucket(Transaction& tx, const Step& step, DeleteBucket& command);
Result<CommandResult> put_object(Transaction& tx, const Step& step, PutObject& command);
Result<CommandResult> rename_object(Transaction& tx, const Step& step, RenameObject& command);
Result<CommandResult> move_node(Transaction& tx, const Step& step, const MoveNode& command);
Result<CommandResult> delete_object(Transaction& tx, const Step& step, DeleteObject& command);
Result<CommandResult> delete_objects(Transaction& tx, const Step& step, DeleteObjects& command);
Result<CommandResult> create_upload(Transaction& tx, const Step& step, CreateUpload& command);
Result<CommandResult> put_part(Transaction& tx, const Step& step, PutPart& command);
Result<CommandResult> complete_upload(Transaction& tx, const Step& step, CompleteUpload& command);
Result<CommandResult> abort_upload(Transaction& tx, const Step& step, AbortUpload& command);
Result<CommandResult> add_repairs(Transaction& tx, const Step& step, AddRepairs& command);
Result<CommandResult> finish_repair(Transaction& tx, const Step& step, FinishRepair& command);
Result<CommandResult> confirm_doomed(Transaction& tx, const Step& step, ConfirmDoomed& command);
Result<CommandResult> finish_doomed(Transaction& tx, const Step& step, FinishDoomed& command);
Result<CommandResult> replace_blocks(Transaction& tx, const Step& step, ReplaceBlocks& command);
Result<CommandResult> rewrap_keys(Transaction& tx, const Step& step, RewrapKeys& command);
Result<CommandResult> fence_keys(Transaction& tx, const Step& step, FenceKeys& command);
Result<CommandResult> trim_journal(Transaction& tx, const Step& step, TrimJournal& command);
Result<CommandResult> set_cluster_state(Transaction& tx, const Step& step, SetClusterState& command);
Result<CommandResult> change_records(Transaction& tx, const Step& step, ChangeRecords& command);
Result<CommandResult> set_document(Transaction& tx, const Step& step, SetDocument& command);
Result<CommandResult> set_versioning(Transaction& tx, const Step& step, SetVersioning& command);
Result<CommandResult> change_version(Transaction& tx, const Step& step, ChangeVersion& command);
Result<CommandResult> transition_version(Transaction& tx, const Step& step, TransitionVersion& command);
Result<CommandResult> close_bucket(Transaction& tx, const Step& step, CloseBucket& command);
Result<CommandResult> raise_bucket(Transaction& tx, const Step& step, RaiseBucket& command);
Result<CommandResult> open_bucket(Transaction& tx, const Step& step, OpenBucket& command);
Result<CommandResult> split_range(Transaction& tx, const Step& step, SplitRange& command);
Result<CommandResult> trim_range(Transaction& tx, const Step& step, TrimRange& command);
Result<CommandResult> set_rings(Transaction& tx, const Step& step, SetRings& command);
Result<CommandResult> lend_manifest(Transaction& tx, const Step& step, LendManifest& command);
Result<CommandResult> end_loan(Transaction& tx, const Step& step, EndLoan& command);
Result<CommandResult> refuse_copies(Transaction& tx, const Step& step, RefuseCopies& command);
Result<CommandResult> forget_buckets(Transaction& tx, const Step& step, ForgetBuckets& command);
Result<CommandResult> keep_block(Transaction& tx, const Step& step, KeepBlock& command);
Result<CommandResult> end_write(Transaction& tx, const Step& step, EndWrite& command);
Result<CommandResult> drop_slices(Transaction& tx, const Step& step, DropSlices& command);

// --- What they share ---
struct Predecessors;
// put_object() of bytes that go behind those that there are.
Result<CommandResult> append_object(Transaction& tx, const Step& step, PutObject& command, const Predecessors& before);
// Stores the command's manifest as the one that this step makes.
Result<void> add_manifest(Transaction& tx, const Step& step, PutObject& command);
inline CommandResult refuse(Outcome outcome, std::string_view detail = {}) {
  CommandResult result;
  result.set_outcome(outcome);
  if (!detail.empty()) result.set_detail(detail.data(), detail.size());
  return result;
}

// --- Ranges ---
// The command is another group's: it has a key that this group does not own, or is about what group 0 alone has.
bool belongs_elsewhere(const GroupRange& range, const Command& command);
// What becomes of a split: it is to be carried out, was carried out already, or is refused.
Result<CommandResult> decide_split(Transaction& tx, const SplitRange& command, bool& due);
// The state is to be rid of what the group does not own.
void begin_trimming(Transaction& tx);

// The bucket has this one from now on, which its record tells once that is written. Empty `content`: none of the kind any more.
void put_document(Transaction& tx, const Step& step, Bucket& bucket, DocumentKind kind, std::string content);
// The bucket is deleted, and they with it.
void erase_documents(Transaction& tx, const Bucket& bucket);
// The record of a bucket by its number; nullopt when there is none.
Result<std::optional<Bucket>> bucket_record(Transaction& tx, BucketId id);
// What keeps a version with this lock from being removed at this time, as LOCKED tells it; empty: nothing.
std::string_view held_by(const Lock& lock, WallMicros now, bool bypass_governance);
// False if the bucket was deleted, or is another group's as a whole.
Result<bool> may_be_followed(Transaction& tx, BucketId bucket);
// The group takes what is written to the bucket.
Result<bool> takes_bucket(Transaction& tx, BucketId id);
// The refusal, or nullopt when the conditions hold for what there is; nullptr: nothing.
std::optional<CommandResult> check_write(const Preconditions& conditions, const Version* current);

// --- Versions: how they are stored is in stored_versions.cc, and for disks in tree.h ---
struct StoredVersion {
  Version version;
  bool current = false;  // the newest of its key
  tree::Walk walk = {};  // on a disk: where it is
};
// What there is of a key before a command puts a version on top of it.
struct Predecessors {
  std::optional<Version> current;       // also a delete marker
  std::optional<Version> null_version;  // that is not the current one, and goes
  bool replaces_current = false;        // the current one is a null version, and goes
  Versioning versioning = VERSIONING_NEVER;  // that decides it

  tree::Walk walk;                           // on a disk: where the key leads
  const Imported* imported = nullptr;        // of the command

  // nullptr: nothing goes.
  const Version* replaced() const { return replaces_current ? &*current : null_version ? &*null_version : nullptr; }
  // What clients see of the key: nullptr when there is nothing, or a delete marker.
  const Version* visible() const { return current && !current->delete_marker() ? &*current : nullptr; }
  // What keeps the one that goes, as LOCKED tells it; empty: nothing. Nobody bypasses governance by writing.
  std::string_view held(WallMicros now) const { return replaced() ? held_by(replaced()->lock(), now, false) : ""; }
};
Result<Predecessors> find_predecessors(Transaction& tx, BucketId bucket, const std::string& key, Versioning versioning);
// Makes `version` the current one: fills in its sequence, id and time, journals it, and removes what it takes the place of.
Result<void> add_version(Transaction& tx, const Step& step, BucketId bucket, const std::string& key, Version& version,
                         const Predecessors& before);
// On a disk, `key` is a stored key here and in remove_version(), and a path elsewhere.
Result<std::optional<Version>> current_version(Transaction& tx, BucketId bucket, std::string_view key);
Result<std::optional<StoredVersion>> find_current(Transaction& tx, BucketId bucket, const std::string& key);
// By its id, the empty one of the null version.
Result<std::optional<StoredVersion>> find_version(Transaction& tx, BucketId bucket, const std::string& key,
                                                  const std::string& id);
// It stays the version that it is, with other attributes.
void write_version(Transaction& tx, BucketId bucket, const std::string& key, const StoredVersion& stored);
// An entry with the sequence that was taken last, not yet written.
JournalEntry journal_entry(Transaction& tx, const Step& step, const std::string& key, JournalKind kind, const Version& version);
// Journals that a version has other attributes, where the command says how that came about.
void note_change(Transaction& tx, const Step& step, BucketId bucket, const std::string& key, const Version& version);
// It is gone for good, and `next` is the current one from here on, where it was that.
Result<void> delete_version(Transaction& tx, const Step& step, BucketId bucket, const std::string& key,
                            const StoredVersion& stored, const std::optional<Version>& next);
// It is not this group's any more. A part of delete_version(). Usage does not hear of it: see disown_version().
Result<void> remove_version(Transaction& tx, const Step& step, BucketId bucket, const std::string& key,
                            const StoredVersion& stored);

// A manifest's references: one when it is made, and then counted. The last one to go takes the manifest with it.
Result<void> add_reference(Transaction& tx, ManifestId manifest);
Result<void> drop_reference(Transaction& tx, const Step& step, ManifestId manifest);
// Of a manifest that is gone: more than one command may drop. DropSlices does it.
inline constexpr int kSlicesAtOnce = 1000;
void set_slices_aside(Transaction& tx, const Step& step, ManifestId manifest,
                      const google::protobuf::RepeatedPtrField<Slice>& slices);
Result<std::uint64_t> count_references(Transaction& tx, ManifestId manifest);
// More than one refers to it.
Result<bool> is_shared(Transaction& tx, ManifestId manifest);
// One reference to a manifest of slices goes, and the caller has one to each of what they refer to instead.
Result<void> take_slices(Transaction& tx, const Step& step, ManifestId id, const Manifest& manifest);
// What a command brings along from another group, for the manifests that it refers to and that are not here. Nothing when it was
// begun too long ago: see RefuseCopies.
class Adoptable {
 public:
  using Adopted = google::protobuf::RepeatedPtrField<AdoptedManifest>;
  static Result<Adoptable> of(Transaction& tx, const Step& step, const Adopted& adopted);
  const Manifest* find(ManifestId id) const;
  const AdoptedManifest& at(ManifestId id) const { return *manifests_.at(id); }

 private:
  std::unordered_map<ManifestId, const AdoptedManifest*> manifests_;
};
// A manifest that is here, or can be adopted with all that it refers to; false when it is neither.
Result<bool> find_shared(Transaction& tx, const Adoptable& adoptable, ManifestId id, Manifest& manifest);
// Counts one more reference to it, and takes it in when it is not here yet. False, and nothing has changed, when it is neither
// here nor brought along.
Result<bool> refer_to(Transaction& tx, const Adoptable& adoptable, ManifestId id);
// What a command brings along may be here already, under the key of the bucket that it was first written to, while its other
// group shares it among buckets: it is wrapped as it is there from here on.
Result<void> wrap_as_adopted(Transaction& tx, const Step& step, const Adoptable::Adopted& adopted);
// What a command shares with another bucket is wrapped by other keys from here on. What is not here is left out.
Result<void> wrap_shared(Transaction& tx, const google::protobuf::RepeatedPtrField<WrappedAnew>& wrapped);
// Another group copies its bytes, or those of a manifest that refers to it. Scans.
Result<bool> is_lent(Transaction& tx, ManifestId manifest);

// --- Versions of keys: see FenceKeys ---
// The data key is wrapped by a version that is not taken any more. One lookup.
Result<bool> is_fenced(Transaction& tx, std::string_view wrapped);
// Knows every command that stores a wrapped data key, but for KeepBlock: that asks by itself, as it must not refuse a block that
// it has kept already.
Result<bool> brings_fenced_key(Transaction& tx, const Command& command);

// --- Deduplication: see KeepBlock ---
// Whether the manifest, as a command brings it, has slices of nothing but what is kept for its write. True for all others.
Result<bool> has_kept_blocks(Transaction& tx, const Manifest& manifest);
// They are kept no longer: their references are the manifest's now.
void take_kept_blocks(Transaction& tx, Manifest& manifest);
// A manifest comes, or goes: where it has a fingerprint, its block is found by that, and its domain knows what it saves.
// What it saves by compression is counted as well.
Result<void> enter_domain(Transaction& tx, ManifestId id, const Manifest& manifest);
Result<void> leave_domain(Transaction& tx, ManifestId id, const Manifest& manifest);
// References to it are counted with what they save, from its first one on: see references.cc.
void count_for_domain(Transaction& tx, ManifestId id, const Manifest& manifest);
// What a domain has changed by so much.
Result<void> count_in_domain(Transaction& tx, const std::string& domain, std::int64_t stored, std::int64_t saved);

// The name of the blocks that a manifest has: what is doomed, and asked for in other groups, is contents.
inline ManifestId contents_of(ManifestId id, const Manifest& manifest) {
  return manifest.contents() == 0 ? id : manifest.contents();
}
// The manifest has these contents from here on; they were named before.
void name_contents(Transaction& tx, ManifestId id, const Manifest& manifest);
// Some manifest has the contents of this name.
Result<bool> contents_live(Transaction& tx, ManifestId name);
// The manifest does not have these blocks any more, nor the name of its contents: they wait for the collector.
Result<void> doom_blocks(Transaction& tx, const Step& step, ManifestId id, Manifest& manifest,
                         const std::unordered_set<std::string_view>& live);

Result<void> add_intent(Transaction& tx, const RepairIntent& intent);
// The repairs that a copy brings from the group of its source, which forgets them when the source is deleted.
Result<void> adopt_repairs(Transaction& tx, const google::protobuf::RepeatedPtrField<RepairIntent>& intents);
template <class Intents>
Result<void> add_intents(Transaction& tx, ManifestId manifest, Intents& intents) {
  for (RepairIntent& intent : intents) {
    intent.set_manifest(manifest);
    TRY_OK(add_intent(tx, intent));
  }
  return {};
}

// Blocks placed by a ring that was dropped since: nothing brings their shards to where they are looked for, and drives that
// have them may be given up.
inline bool placed_by_dropped_ring(const Transaction& tx, const Manifest& manifest) {
  return manifest.ring_epoch() != 0 && manifest.ring_epoch() < tx.totals().oldest_ring;
}

// Of blocks that were placed by a ring which has been replaced since: a rebalance may have passed them by.
template <class Intents>
void add_stale_placements(const Transaction& tx, const Manifest& manifest, Intents& intents) {
  if (manifest.ring_epoch() == 0 || manifest.ring_epoch() >= tx.totals().ring_epoch) return;
  for (const Block& block : manifest.blocks()) {
    RepairIntent& intent = *intents.Add();
    intent.set_block(block.id());
    const std::uint32_t shards = manifest.parity_shards() + (block.copies() ? 1 : manifest.data_shards());
    for (std::uint32_t shard = 0; shard < std::min(shards, kShardsMax); ++shard) intent.add_shards(shard);
  }
}

// Commands with an id are remembered with their results, the last kRememberedMax of them: more than a group commits in the time
// in which a command may be sent again (ClusterMetadataOptions::patience, 10 s).
inline constexpr std::uint64_t kRememberedMax = 400'000;
Result<std::optional<std::string>> find_remembered(Transaction& tx, const std::string& command_id);
Result<void> remember(Transaction& tx, const std::string& command_id, std::string result);

// An upload as it is stored: its number names its parts, and the sequence tells what happened to the key since.
struct StoredUpload {
  std::uint64_t number = 0;
  std::uint64_t sequence = 0;
  Upload upload;
};
std::string encode_upload(const StoredUpload& stored);
Result<StoredUpload> decode_upload(std::string_view row);
Result<std::optional<StoredUpload>> find_upload(Transaction& tx, BucketId bucket, std::string_view key, std::string_view id);
// For the uploads of the key that are going on: the key was deleted meanwhile.
Result<void> note_deletion(Transaction& tx, BucketId bucket, const std::string& key);
Result<bool> key_deleted_since(Transaction& tx, BucketId bucket, std::string_view key, std::uint64_t sequence);

// An upload with all its parts, read before anything is changed.
struct WholeUpload {
  StoredUpload stored;
  std::vector<Part> parts;  // ascending by number
};
Result<WholeUpload> load_parts(Transaction& tx, StoredUpload stored);
// Removes the rows of the upload and its parts. What the parts refer to is the caller's matter.
Result<void> remove_upload(Transaction& tx, BucketId bucket, const WholeUpload& upload);
Result<void> discard_upload(Transaction& tx, const Step& step, BucketId bucket, const WholeUpload& upload);

// --- Usage: see stored_usage.h ---
// A version is there from its modification on, which must be filled in.
Result<void> count_version(Transaction& tx, BucketId bucket, const Version& version);
Result<void> discount_version(Transaction& tx, const Step& step, BucketId bucket, const Version& version);
Result<void> count_part(Transaction& tx, BucketId bucket, const Upload& upload, const Part& part);
Result<void> discount_part(Transaction& tx, const Step& step, BucketId bucket, const Upload& upload, const Part& part);
Result<void> discount_parts(Transaction& tx, const Step& step, BucketId bucket, const WholeUpload& upload);
// They are another group's since a split, with all their past.
Result<void> disown_version(Transaction& tx, BucketId bucket, const Version& version);
Result<void> disown_parts(Transaction& tx, BucketId bucket, const WholeUpload& upload);
// A bucket is deleted: its rows go some time later, with the deletion of another one. The first scans for those.
Result<std::vector<std::string>> find_expired_usage(Transaction& tx, const Step& step);
void retire_usage(Transaction& tx, const Step& step, BucketId bucket, std::vector<std::string> expired);
// This group was split off from another at a row key.
Result<void> leave_past_to_parent(Transaction& tx, std::string_view at);

std::string etag_of(const Version& version);

}  // namespace gabion::metadata::apply
