// How a new version gets its place, sequence and time, whether it is written here or imported: see Imported in records.proto.
// Internal to the state machine.
#pragma once

#include <optional>
#include <string>

#include "metadata/state/apply.h"

namespace gabion::metadata::apply {

inline bool is_original(const Predecessors& before) { return before.imported != nullptr && before.imported->original(); }

// Whether an original version has a sequence, and an id that names it. Only a flat bucket has null versions.
bool has_identity(BucketId bucket, const Version& version);
std::uint64_t size_of(const google::protobuf::RepeatedPtrField<PartSpan>& parts);

// find_predecessors() for a PutObject or CompleteUpload. An original version replaces nothing.
template <class Write>
Result<Predecessors> predecessors_of(Transaction& tx, const Write& command, const std::string& key) {
  const Versioning versioning = command.imported().original() ? VERSIONING_ENABLED : command.versioning();
  TRY(Predecessors before, find_predecessors(tx, command.bucket(), key, versioning));
  if (command.has_imported()) before.imported = &command.imported();
  return before;
}

// The refusal, or nullopt if `version` can be stored at the key as far as Imported and the names of a disk are concerned.
Result<std::optional<CommandResult>> check_place(Transaction& tx, const Step& step, BucketId bucket, const std::string& key,
                                                 const Version& version, const Predecessors& before,
                                                 const Preconditions& conditions);
// Stores it in a flat bucket or a disk. See PutObject.new_folder.
Result<void> place_version(Transaction& tx, const Step& step, BucketId bucket, const std::string& key, Version& version,
                           const Predecessors& before, const PutObject& put = PutObject::default_instance());

// Fills in the times of a new version, and drops what only an imported one keeps. `current` may be nullptr.
void set_times(const Step& step, const Imported* imported, const Version* current, Version& version);
// Takes the sequence of the journal entry for an original version. No later one is less than the version's own.
void take_sequence_after(Transaction& tx, const Version& version);
// add_version() of an original version that is older than the current one.
Result<void> add_older_version(Transaction& tx, const Step& step, BucketId bucket, const std::string& key, Version& version);

}  // namespace gabion::metadata::apply
